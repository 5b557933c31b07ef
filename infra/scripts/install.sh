#!/bin/sh
set -eu
# An agent that does not know ENV_VAR leaves these unset: then nothing is done.
: "${SSM_Validator:?}" "${SSM_Nonce:?}" "${SSM_Job:?}"
refuse() { # REASON [CODE]
  printf '{"baton":"install","ok":false,"code":"%s","reason":"%s"}\n' "${2:-Refused}" "$(printf '%s' "$1" | tr '\n"\134' '   ' | tr -cd ' -~' | tail -c 900)"
  exit 1
}
[ -z "${BATON_ROOT:-}" ] || refuse "this is a practice node, and no machine of its own"
job() { printf '%s' "$SSM_Job" | tr '_-' '/+' | base64 -d | sed -n "s/^$1=//p" | head -n 1; }
sum_of() { [ ! -f "$1" ] || sha256sum <"$1" | cut -d ' ' -f 1; }
state_of() { systemctl show -p ActiveState --value "$1" 2>/dev/null | tr -cd '[:lower:]'; }
fact() { sed -n "s/^$1=//p" "/etc/baton/$SSM_Validator.env" 2>/dev/null | head -n 1; }

umask 022
warning=''
home="/opt/baton/$SSM_Validator"
config="/etc/baton/$SSM_Validator.json"
work=/opt/baton/.job
runtime="/opt/baton/.$(job runtime)"
client=$(job clientPath)
PATH="$runtime:$PATH:/usr/local/bin:/usr/sbin:/sbin"
install -d -m 0755 /opt/baton
(umask 077 && : >>/opt/baton/.lock)
exec 9>>/opt/baton/.lock
flock -w 600 9 || refuse "an earlier job still runs on this machine"
rm -rf "$work"
install -d -m 0700 "$work"
trap 'rm -rf "$work"' EXIT
unit=$(job unit)
[ -n "$unit" ] || unit=$(fact VALIDATOR_UNIT)

try() { "$@" >"$work/said" 2>&1 9>&- || refuse "$(tail -n 4 "$work/said")"; }
read_warning() { warning=$(sed -n 's/^Warning: //p' "$work/said" | tr '\n"\134' '   ' | tr -cd ' -~' | head -c 900); }
# The link goes by standard input: other users could read a command line.
fetch() { # NAME
  if command -v curl >/dev/null; then
    printf 'url = "%s"\n' "$(job "$1Url")" | curl -fsS --retry 3 --connect-timeout 20 -K - -o "$work/$1" 2>"$work/said" || refuse "the $1 cannot be fetched from S3: $(tail -n 1 "$work/said")"
  else
    job "$1Url" | wget -q -t 3 -T 60 -i - -O "$work/$1" || refuse "the $1 cannot be fetched: the machine needs curl or wget, and a way to S3"
  fi
  [ "$(sum_of "$work/$1")" = "$(job "$1Sum")" ] || refuse "the $1 that arrived has another checksum than the one that was sent"
}
# The lease may have moved here since the command line looked.
spare_holder() {
  [ "$(job stop)" = yes ] || [ "$("$home/current/run" --held-here "$config" 2>/dev/null)" != yes ] || refuse "the lease names this node" HolderSigns
}

install_guard() {
  if [ -n "$(job nodeUrl)" ]; then
    fetch node
    try tar -xzf "$work/node" -C "$work" --no-same-owner package/bin/node
    try install -D -m 0755 "$work/package/bin/node" "$runtime/node.new"
    mv -f "$runtime/node.new" "$runtime/node"
  fi
  fetch guard
  mkdir "$work/release"
  try tar -xzf "$work/guard" -C "$work/release" --no-same-owner --no-same-permissions
  if [ -n "$(job configUrl)" ]; then
    fetch config
  else
    sed -E "s|(\"build\"[[:space:]]*:[[:space:]]*\")[^\"]*|\\1$(job build)|" "$config" >"$work/config"
  fi
  spare_holder
  # An older release's installer does not know what its guard cannot open.
  if grep -qs act=check-release "$home/current/install.sh" && ! grep -q act=check-release "$work/release/install.sh"; then
    try sh "$home/current/install.sh" --validator "$SSM_Validator" --unit "$unit" --check-release "$work/release" --config "$work/config"
  fi
  if [ "$(job bind)" = yes ]; then set -- --stop; else set --; fi
  try sh "$work/release/install.sh" --validator "$SSM_Validator" --config "$work/config" --unit "$unit" "$@"
  read_warning
  # A guard has its own link to its Node, but one of an earlier release runs it from here.
  for entry in /opt/baton/.node-v[0-9]*; do
    [ "$entry" = "$runtime" ] || grep -qsF "$entry/" /opt/baton/*/*/run || rm -rf "$entry"
  done
}

# The mark has the checksum of the installed client. Before 0.6.0 it had no prefix, and such a file
# looks like a raw key. So it is neither changed nor reported, and the new mark goes beside it.
has_only() { [ -f "$1" ] && [ "$(grep -acvxE "$2" "$1")" = 0 ]; } # FILE PATTERN
mark_file="$home/client"
if [ -e "$mark_file.mark" ] || has_only "$mark_file" '[0-9a-f]{64}'; then mark_file="$mark_file.mark"; fi
has_client_mark() { has_only "$mark_file" 'baton-client=[0-9a-f]*'; }
write_client_mark() { printf 'baton-client=%s\n' "$1" >"$mark_file"; } # CHECKSUM
read_client_mark() {
  if has_client_mark; then
    sed -n '1s/^baton-client=//p' "$mark_file"
  elif grep -qsxF -e "$(job clientMark)" "$home/client"; then
    job clientMark
  fi
}

install_client() {
  [ ! -e "$mark_file" ] || has_client_mark || refuse "Baton did not create $mark_file, and needs that name: move it elsewhere"
  package=$(job clientPackage)
  [ -n "$package" ] || fetch client
  spare_holder
  write_client_mark ''
  if [ -z "$package" ]; then
    # As the owner of its folder: root must not write through a link that a user has put there.
    # shellcheck disable=SC2016
    try runuser -u "$(stat -c %U "$(dirname "$client")")" -- sh -ec \
      'rm -f "$1.new"; cat >"$1.new"; chmod 0755 "$1.new"; cmp -s "$1" "$1.new" || cp -P "$1" "$1.before"; mv -f "$1.new" "$1"' sh "$client" <"$work/client"
  elif command -v apt-get >/dev/null; then
    apt-get update -qq >/dev/null 2>&1 || true
    try env DEBIAN_FRONTEND=noninteractive apt-get install -y -o DPkg::Lock::Timeout=120 -o Dpkg::Options::=--force-confold --allow-downgrades "$package"
  else
    try dnf install -y "$(printf '%s' "$package" | tr '=' '-')"
  fi
  try systemctl daemon-reload
  # Only a unit that runs: starting one is the guard's decision.
  try systemctl try-restart "$unit"
  write_client_mark "$(job clientMark)"
}

# The client is its user's program, so root does not run it.
client_version() {
  user=$(systemctl show -p User --value "$unit")
  for word in --version version; do
    told=$(cd / && timeout 20 runuser -u "${user:-root}" -- "$client" "$word" 2>&1 9>&- </dev/null) || continue
    printf '%s\n' "$told" | grep -Eo '[0-9]+(\.[0-9]+)+(-(alpha|beta|rc)\.?[0-9]*)?' | head -n 1 | grep . && return 0
  done
  return 0
}

[ -z "$client" ] || [ -x "$client" ] || refuse "there is no program $client"
case "$(job act)" in
  look) ;;
  guard) install_guard ;;
  client) install_client ;;
  uninstall)
    if [ -e "$home/current/install.sh" ]; then
      spare_holder
      try sh "$home/current/install.sh" --validator "$SSM_Validator" --unit "$unit" --uninstall
      read_warning
    fi
    ;;
  *) refuse "this document does not know the job" ;;
esac
sync

case "$(node --version 2>/dev/null)" in v2[2-9].* | v[3-9][0-9].*) has_node=true ;; *) has_node=false ;; esac
# The guard's installer cannot copy such a Node (guard/install.sh).
if ldd "$(command -v node)" 2>/dev/null | grep -Eq 'lib(node|uv|ssl|icu)'; then is_shared=true; else is_shared=false; fi
# The command line skips a node that has its release. Installers before 0.5.0 cannot verify themselves.
release=$(sum_of "$home/current/SHA256SUMS")
if grep -qs act=verify "$home/current/install.sh"; then
  sh "$home/current/install.sh" --validator "$SSM_Validator" --unit "$unit" --verify >/dev/null 2>&1 || release=incomplete
fi
version='' settings=''
[ "$(job settings)" != yes ] || settings=$("$home/current/run" --config "$config" --hash-settings 2>/dev/null | tr -cd '[:alnum:].:,')
[ -z "$client" ] || version=$(client_version)
mark=$(read_client_mark)
printf '{"baton":"install","nonce":"%s","arch":"%s","hasNode":%s,"isNodeShared":%s,"release":"%s","config":"%s","settings":"%s","guard":"%s","unit":"%s","clientVersion":"%s","clientMark":"%s","warning":"%s","ok":true}\n' \
  "$SSM_Nonce" "$(uname -m)" "$has_node" "$is_shared" "$release" "$(sum_of "$config")" "$settings" \
  "$(state_of "baton-guard@$SSM_Validator.service")" "$(state_of "$unit")" "$version" "$mark" "$warning"
