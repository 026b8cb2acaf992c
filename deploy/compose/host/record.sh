# shellcheck shell=bash
# Reads the peer's volume of secrets, and keeps a record of the last deployment in it:
#
#   cluster ID        from cluster.id
#   release VERSION   of the scripts
#   revision LINE     the last line of the history
#
# In the volume, the record is the same for all users, survives copying a directory over the peer's, and disappears
# when the host is retired. The image has no shell, but "docker cp" needs none: a container of any image will do.

secrets_volume=namesrv-peer_secrets

has_volume() { docker volume inspect "$1" >/dev/null 2>&1; }

any_image() { docker images -q | sed -n 1p; }

# copy_volume copies the volume's files to .volume, once. It does nothing if this host has no volume, or no image yet.
copy_volume() {
  local reader
  if [[ -d .volume ]] || ! has_volume $secrets_volume || [[ -z $(any_image) ]]; then
    return
  fi
  reader=$(docker create -v $secrets_volume:/secrets:ro "$(any_image)" unused)
  docker cp "$reader:/secrets" .volume >/dev/null
  docker rm -v "$reader" >/dev/null # -v deletes only its anonymous volumes
}

# recorded KEY prints a value of the record, or nothing if there is none.
recorded() { contents .volume/deployment | sed -n "s/^$1 //p"; }

stored_secret() { contents .volume/peer.secret | tr -d '[:space:]'; }

# has_new_keys succeeds if access.keys may have a key that the volume lacks.
has_new_keys() { [[ -e access.keys ]] && ! cmp -s access.keys .volume/access.keys; }

cluster_id() { contents cluster.id | sed -n 's/^cluster //p'; }

write_record() {
  local id writer
  id=$(cluster_id)
  {
    echo "cluster ${id:-$(recorded cluster)}" # a directory from --prepare may have no ID
    echo "release $(release)"
    echo "revision $(contents history | tail -n 1)"
  } | sed '/ $/d' >.record
  if cmp -s .record .volume/deployment; then
    return
  fi
  writer=$(docker create -v $secrets_volume:/secrets "$(any_image)" unused)
  docker cp .record "$writer:/secrets/deployment" >/dev/null
  docker rm -v "$writer" >/dev/null
}
