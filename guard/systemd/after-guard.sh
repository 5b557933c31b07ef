#!/bin/sh
# Usage: after-guard.sh VALIDATOR UNIT [wait]
# Runs after every end of a guard, and stops a client that may have the key. It is a script, so that
# it also works when the guard's program does not. guard/machine/succession.ts writes the files.
set -u
validator=$1 unit=$2
guard="baton-guard@$validator.service"
folder="/run/baton-guard/$validator"
max_wait_seconds=30

has_no_key() { [ -e "$folder/keyless" ] || [ -e "/var/lib/baton/$validator/own-key" ]; }

# A guard is active only once it has adopted or demoted the client.
wait_for_guard() {
  for _ in $(seq "$max_wait_seconds"); do
    sleep 1
    state=$(systemctl show -p ActiveState,Job "$guard")
    case "$state" in
      *ActiveState=active*) return 0 ;;
      '' | *activating* | *Job=[1-9]*) ;;
      *) return 1 ;;
    esac
  done
  return 1
}

if [ "${3:-}" = wait ]; then
  if wait_for_guard; then exit 0; fi
else
  rm -f "$folder/ready"
  # The wait needs a unit of its own, because the next guard starts only after this script.
  if [ -e "$folder/signing" ] && systemd-run --quiet --no-block --collect /bin/sh "$0" "$validator" "$unit" wait; then exit 0; fi
fi
if has_no_key; then exit 0; fi

echo "Stopping $unit, because it may have the key and its guard has ended."
rm -f "$folder/signing"
# A guard that is still adopting the client would take this stop for an operator's.
[ "${3:-}" != wait ] || systemctl kill --kill-who=main --signal=SIGKILL "$guard" 2>/dev/null
systemctl stop --no-block "$unit"
# This also stops its container, and wipes the key.
"/opt/baton/$validator/current/run" --stop-unit "/etc/baton/$validator.json" &
# A copy of the machine may rely on this limit, however slowly that program starts.
for _ in $(seq 10); do
  [ "$(systemctl show -p ActiveState --value "$unit")" = deactivating ] || break
  sleep 0.2
done
systemctl kill --signal=SIGKILL "$unit" 2>/dev/null
wait
