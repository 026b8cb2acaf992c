# shellcheck shell=bash
# Provides a current Docker Engine for tests. The engine in Debian stable has neither buildx nor the containerd image
# store, so it hides failures that most users would see. Source this file after scripts/lib.sh.

min_engine_version=28

# current_engine_programs makes dockerd, containerd and docker, with the buildx and compose plugins, available through
# PATH and DOCKER_CONFIG. It uses the system's programs if they are recent enough. Otherwise, it unpacks them once into
# the user's cache directory, without changing any installed package. It does not start an engine.
current_engine_programs() {
  have_current_engine && return
  local cache=${XDG_CACHE_HOME:-$HOME/.cache}/namesrv/current-engine
  have apt-get || {
    say "install Docker Engine $min_engine_version or later, with the buildx and compose plugins"
    return 1
  }
  { have runc && have iptables; } || apt_install runc iptables || return 1
  mkdir -p "${cache%/*}"
  (flock 9 && { [[ -e $cache/complete ]] || unpack_current_engine "$cache"; }) 9>"$cache.lock" || return 1
  export PATH=$cache/usr/bin:$cache/usr/sbin:$PATH DOCKER_CONFIG=$cache/config
  have_current_engine || {
    say "the programs in $cache do not run: delete that directory, or install Docker Engine $min_engine_version or later"
    return 1
  }
}

have_current_engine() {
  [[ $(dockerd --version 2>/dev/null) =~ version\ ([0-9]+) ]] && ((BASH_REMATCH[1] >= min_engine_version)) &&
    { containerd --version && docker buildx version && docker compose version; } >/dev/null 2>&1
}

# unpack_current_engine fills a directory with the programs. It prefers conda-forge's Compose, which is more recent than
# Debian's.
unpack_current_engine() {
  local into=$1 plugins=$1/config/cli-plugins
  say "unpacking a current Docker Engine into $into"
  rm -rf "$into"
  mkdir -p "$plugins"
  unpack_from_sid "$into" docker.io docker-cli containerd docker-buildx docker-compose tini-static || return 1
  ln -sf tini-static "$into/usr/bin/docker-init"
  ln -s "$into"/usr/libexec/docker/cli-plugins/* "$plugins/"
  if have micromamba; then
    retry micromamba create -q -y -p "$into/conda" -c conda-forge --no-deps docker-compose >&2 || return 1
    ln -sf "$(find "$into/conda" -type f -name docker-compose -print -quit)" "$plugins/docker-compose" || return 1
  fi
  touch "$into/complete"
}

# unpack_from_sid DIRECTORY PACKAGE... extracts packages from Debian unstable, using private package lists.
unpack_from_sid() {
  local into=$1 apt=$1/apt keyring=/usr/share/keyrings/debian-archive-keyring.gpg package mirror
  shift
  local options=(-qq -o "Dir::Etc::SourceList=$apt/sources.list" -o "Dir::Etc::SourceParts=$apt/empty"
    -o "Dir::State::Lists=$apt/lists" -o "Dir::Cache=$apt" -o Acquire::Languages=none -o APT::Sandbox::User=root)
  mkdir -p "$apt"/{empty,lists/partial}
  # shellcheck disable=SC2016 # apt expands the placeholder
  mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | sed -n '\|/debian/$|p' | sed -n 1p)
  [[ -n $mirror ]] || die "apt has no Debian mirror: install Docker Engine $min_engine_version or later instead"
  echo "deb [signed-by=$keyring target=Packages] $mirror sid main" >"$apt/sources.list"
  retry apt-get "${options[@]}" update >&2 || return 1
  (cd "$apt" && retry apt-get "${options[@]}" download "$@" >&2) || return 1
  for package in "$apt"/*.deb; do
    dpkg-deb -x "$package" "$into" || return 1
  done
  rm -rf "$apt"
}
