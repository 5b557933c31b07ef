#!/bin/sh
# Runs the script of the SSM document `fence` for an operator, without AWS. The guard's installer
# puts it at /opt/baton/fence.sh.
set -eu

usage() {
  cat <<'TEXT'
Usage: fence.sh --validator ID --node NODE-ID --term N [--correct-term]

Stops and masks the validator and its guard on this machine, wipes the key, and verifies all that.
Copy the command from Baton's request for an attestation: baton status ID
--correct-term also replaces a higher term that was typed here by mistake.

Exit code: 0 fenced, 1 the fence failed, 2 wrong options or user, 4 wrong machine or old request.
TEXT
}
fail() { # EXIT-CODE CAUSE NEXT
  printf 'FAILED: %s.\nDo not attest yet. %s\n' "$2" "$3" >&2
  exit "$1"
}
copy_again="Copy the command from Baton's request (baton status). Nothing was changed."
require_value() { # OPTION VALUE PATTERN
  printf '%s' "$2" | grep -Eqxz "$3" || fail 2 "$1 is '$2': expected $3" "$copy_again"
}

SSM_Validator='' SSM_Term='' SSM_Nonce=by-hand wanted_node='' by_hand=yes
while [ $# -gt 0 ]; do
  case "$1" in
    --validator) SSM_Validator=${2:-} ;;
    --node) wanted_node=${2:-} ;;
    --term) SSM_Term=${2:-} ;;
    --correct-term) by_hand=correct; shift; continue ;;
    --help) usage; exit 0 ;;
    *) usage >&2; fail 2 "unknown option $1" "$copy_again" ;;
  esac
  [ $# -gt 1 ] || fail 2 "$1 needs a value" "$copy_again"
  shift 2
done
require_value --validator "$SSM_Validator" '[a-z0-9][a-z0-9-]{0,39}'
require_value --node "$wanted_node" 'm?i-[0-9a-f]+'
require_value --term "$SSM_Term" '[1-9][0-9]{0,15}'
[ "$(id -u)" = 0 ] || fail 2 'only root can fence a node' 'Run it with sudo. Nothing was changed.'

# SSM finds the machine by its id. An operator may be logged in to the standby instead.
# The uninstaller keeps the guard's file beside the watermark. Entries with an address are peers.
this_node=$({ cat "${BATON_ROOT:-}/etc/baton/$SSM_Validator.json" || cat "${BATON_ROOT:-}/var/lib/baton/$SSM_Validator/guard.json"; } 2>/dev/null |
  tr -d ' \t\r\n' | sed -n 's/{[^{}]*"address":[^{}]*}//g; s/.*"node":"\(m\{0,1\}i-[0-9a-f]*\)".*/\1/p')
elsewhere="Run it on $wanted_node, or power that machine off. Nothing was changed."
[ -n "$this_node" ] || fail 4 "this machine has no guard of $SSM_Validator (/etc/baton/$SSM_Validator.json)" "$elsewhere"
[ "$this_node" = "$wanted_node" ] || fail 4 "this machine is $this_node, not $wanted_node" "$elsewhere"

run_fence() {
. infra/scripts/fence.sh
[ "$highest_term" = "$SSM_Term" ] || cat >&2 <<TEXT
WARNING: an earlier command here named term $highest_term, so this node cannot rejoin before that term.
If baton status $SSM_Validator shows term $SSM_Term, that was a mistake: run this again with --correct-term.
TEXT
}

printf 'Fencing %s on %s. This can take a minute.\n' "$SSM_Validator" "$this_node"
# A lost SSH connection must not leave the fence halfway.
trap '' HUP
cd /
export LC_ALL=C
# Not in a condition, where the shell would ignore the fence's own `set -e`.
set +e
fence_output=$(run_fence)
fence_status=$?
cause=$(printf '%s\n' "$fence_output" | sed -n '$s/.*"reason":"\(.*\)"}$/\1/p')
case "$fence_status:$fence_output" in
  0:*'"ok":true}') ;;
  *'"code":"OldTerm"'*) fail 4 "$cause" "That request is out of date, and nothing was changed. See: baton status $SSM_Validator" ;;
  *) fail 1 "${cause:-the fence ended with status $fence_status}" 'Remove the cause and run this again, or power the machine off.' ;;
esac
cat <<TEXT
SUCCEEDED: $this_node cannot sign for $SSM_Validator, even after a reboot. No other validator was stopped.
Leave its units masked: Baton starts them again through SSM when that is safe.
Next: attest that the fence command succeeded.
TEXT
