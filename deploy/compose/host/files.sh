# shellcheck shell=bash
# Moves files between the staging directory and the peer's directory.

# The files that a run replaces, besides those in config/ and host/. All others belong to the operator.
managed_files=(compose.yaml namesrv up image.tar image.source cluster.id history
  cluster.env peer.secret keepalived.conf access.keys .env .env.shared)

# add_own_files completes the staging directory with the files that only this host has, so that Compose and the server
# see there what they will see after the update.
add_own_files() {
  local path name
  mkdir -p config
  for path in "$live"/*; do # such as a Compose override, and whatever that refers to
    name=${path##*/}
    if [[ -e $path && ! -e $name && $name != keepalived.conf && $name != image.tar ]]; then
      ln -s "$path" "$name"
    fi
  done
  for path in "$live"/.[!.]*; do
    name=${path##*/}
    if [[ -e $path && ! -e $name && $name != .env && $name != .env.shared ]]; then
      ln -s "$path" "$name"
    fi
  done
  if [[ -d $live/config ]]; then
    add_own_config
  fi
  chmod -R a+rX config # for the container's user; the mode of the directory above protects the files
}

# add_own_config copies the files, because a container cannot follow links to them. A symbolic link on this host, for
# example to a certificate that is renewed here, takes precedence over the workstation's file.
add_own_config() {
  local name
  (cd "$live" && find config/ -type l -o -type f) | while IFS= read -r name; do
    if [[ -L $live/$name ]]; then
      rm -rf "$name"
    fi
    if [[ ! -e $name ]]; then
      mkdir -p "${name%/*}"
      cp -P "$live/$name" "$name"
    fi
  done
}

# changed_files prints the files in which the staging directory differs from the peer's.
changed_files() {
  local name
  { printf '%s\n' "${managed_files[@]}" && find config host -type f; } | while IFS= read -r name; do
    if [[ -e $name ]] && ! cmp -s "$name" "$live/$name"; then
      echo "$name"
    fi
  done
}

# replace_file SOURCE TARGET never leaves a partly written file.
replace_file() {
  mkdir -p "${2%/*}"
  cp -p "$1" "$2.new"
  mv "$2.new" "$2"
}

# install_files keeps a copy of what it replaces for restore_files. It never replaces a directory, because the running
# peer has mounted config/.
install_files() {
  local name
  mkdir -p "$live/config"
  chmod 700 "$live"
  changed_files >.changed
  while IFS= read -r name; do
    if [[ -e $live/$name ]]; then
      replace_file "$live/$name" ".previous/$name"
    fi
    replace_file "$name" "$live/$name"
    echo "$name" >>.installed
  done <.changed
  chmod -R a+rX "$live/config" 2>/dev/null || true # another user's files are that user's business
}

restore_files() {
  local name
  contents .installed | while IFS= read -r name; do
    if [[ -e .previous/$name ]]; then
      replace_file ".previous/$name" "$live/$name"
    else
      rm "$live/$name"
    fi
  done
}
