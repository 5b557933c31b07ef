#!/bin/sh
# baton protect runs this as root through SSH. RUNTIME is a version such as node-v24.21.0.
#   run RUNTIME QUERY   runs the gzipped guard on standard input from memory, with --discover
#   add-node RUNTIME    unpacks npm's archive of Node from standard input
set -eu
umask 022
cd /
unset NODE_OPTIONS NODE_PATH
PATH="$PATH:/usr/local/bin:/usr/sbin:/sbin"
root=${BATON_ROOT:-}
home="$root/opt/baton"
# The document "install" looks here too, so Node is sent only once. /tmp may be mounted noexec.
runtime="$home/.$2"

fail() {
  echo "$1" >&2
  exit 1
}

is_root_only() { # PATH
  part=$1
  while [ -n "${part#"$root"}" ]; do
    [ ! -e "$part" ] || [ -n "$(find -H "$part" -maxdepth 0 -user "$(id -u)" ! -perm /022)" ] || return 1
    part=${part%/*}
  done
}

find_node() {
  for candidate in "$runtime/node" "$(command -v node || true)"; do
    node=$(readlink -e "$candidate") || continue
    is_root_only "$node" || continue
    case "$("$node" --version 2>/dev/null </dev/null)" in v2[2-9].* | v[3-9][0-9].*) return 0 ;; esac
  done
  return 1
}

add_node() {
  for path in "$runtime" "$(readlink -m "$runtime")"; do
    is_root_only "$path" || fail "another user may change $path or a folder above it. Give them to root alone (chown root:root, chmod go-w)"
  done
  mkdir -p "$home"
  # The lock and the folder of the document "install". Each job removes what a killed one has left.
  (umask 077 && : >>"$home/.lock")
  exec 9>>"$home/.lock"
  flock -w 600 9 || fail "an earlier job still runs on this machine"
  work="$home/.job"
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT PIPE TERM
  rm -rf "$work"
  mkdir -m 0700 "$work"
  tar -xzf - -C "$work" --no-same-owner package/bin/node
  node="$work/package/bin/node"
  chmod 0755 "$node"
  "$node" --version >/dev/null || fail "Baton's Node does not run in $home. Install Node 22 or later"
  sync "$node"
  mkdir -p "$runtime"
  mv -f "$node" "$runtime/node"
}

if [ "$1" = add-node ]; then
  add_node
elif find_node; then
  # A parser's warning may quote a file.
  gzip -dc | "$node" --no-warnings --input-type=module - --discover "$3"
else
  printf '{"needsNode":"%s"}\n' "$(uname -m)"
fi
