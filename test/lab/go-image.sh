# shellcheck shell=bash disable=SC2034 # used by the script that sources this file
# A stand-in for the public Go image that builds this source tree offline and with a warm cache. Source engine.sh
# first.

GO_IMAGE_ENV='PATH=/go/root/bin:/bin GOPATH=/go GOCACHE=/go/cache GOPROXY=file:///go/proxy GOSUMDB=off'

# go_image_files DIRECTORY prints the image's files as a tar archive. It uses the directory as scratch space.
go_image_files() {
  busybox_root "$1"
  mkdir -p "$1"/go/{root,proxy,cache}
  tar -c -h -C "$(go env GOROOT)" --exclude testdata --exclude '*_test.go' --exclude src/cmd \
    VERSION go.env bin lib pkg src | tar -x -C "$1/go/root"
  copy_modules "$1/go/proxy"
  copy_compiled_packages "$1/go/cache"
  tar -c -C "$1" .
  rm -rf "$1"
}

# copy_modules DIRECTORY creates a module proxy with only the modules that "go mod download" needs, in this release and
# in the previous one.
copy_modules() {
  local previous source
  previous=$(sed -n 's/.*PreviousCommit *= "\(.*\)"/\1/p' test/system/harness/release.go)
  mkdir "$1.previous"
  git archive "$previous" go.mod go.sum | tar -x -C "$1.previous"
  for source in . "$1.previous"; do
    go mod download -C "$source"
    GOPROXY=file://$(go env GOMODCACHE)/cache/download GOMODCACHE=$1.all GOSUMDB=off \
      go mod download -C "$source" -modcacherw
  done
  mv "$1.all"/cache/download/* "$1"
  rm -rf "$1.all" "$1.previous"
}

# copy_compiled_packages DIRECTORY copies the binary's packages from this machine's build cache, with the index entries
# that refer to them. With the Dockerfile's -trimpath, cache keys do not depend on the location of the source.
copy_compiled_packages() (
  packages=$(CGO_ENABLED=0 go list -trimpath -buildvcs=false -export -deps -f '{{.Export}}' ./cmd/namesrv)
  cd "$(go env GOCACHE)" || return
  {
    grep -o '../[^/]*$' <<<"$packages"
    grep -rlF --include '*-a' -f <(grep -oE '[0-9a-f]{64}' <<<"$packages")
  } | xargs cp --parents -t "$1"
)
