#!/bin/sh
set -eu
# An agent that does not know ENV_VAR leaves these unset: then nothing is done.
: "${SSM_Validator:?}" "${SSM_Nonce:?}"
root="${BATON_ROOT:-}"
facts="$root/etc/baton/$SSM_Validator.env"
refuse() { printf '{"baton":"inspect","ok":false,"reason":"%s"}\n' "$1"; exit 1; }
fact() { sed -n "s/^$1=\([A-Za-z0-9@._/-]\{1,200\}\)\$/\1/p" "$facts" | head -n 1; }
[ -r "$facts" ] || refuse "no facts about this validator on this node"
unit=$(fact VALIDATOR_UNIT)
guard=$(fact GUARD_UNIT)
keys=$(fact KEY_DIR)
for value in "$unit" "$guard" "$keys"; do [ -n "$value" ] || refuse "the facts are not complete"; done
property() { systemctl show -p "$2" --value "$1" 2>/dev/null | tr -cd '[:lower:]' || true; }
mark=$(fact WATERMARK_FILE)
state="$root${mark%/*}"

. infra/scripts/workload.sh

if [ -z "$obstacle" ] && [ -n "$selector" ]; then
  if ! containers=$(list_containers); then obstacle=$runtime_fails; elif has_policy "$containers"; then obstacle=$policy_remains; fi
fi
[ "$guard_signs" = no ] || obstacle=''
command -v flock >/dev/null || obstacle='flock (util-linux) is not there'
if [ -n "$obstacle" ]; then obstacle="\"$(printable "$obstacle")\""; else obstacle=null; fi
left=$(find "$root$keys" -type f 2>/dev/null | wc -l | tr -d ' ')
boot=$(head -n 1 /proc/sys/kernel/random/boot_id 2>/dev/null | tr -cd '0-9a-f-')
printf '{"baton":"inspect","validator":"%s","nonce":"%s","unit":"%s","unitActive":"%s","unitLoad":"%s","guardActive":"%s","keyFiles":%s,"obstacle":%s,"bootId":"%s","ok":true}\n' \
  "$SSM_Validator" "$SSM_Nonce" "$unit" "$(property "$unit" ActiveState)" "$(property "$unit" LoadState)" "$(property "$guard" ActiveState)" "$left" "$obstacle" "$boot"
