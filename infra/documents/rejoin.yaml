# Baton · rejoin
# Makes a fenced node a standby again. It unmasks the units, starts the guard, and verifies that the guard runs.
# The node gets no key until the lease names it.
# It is idempotent. It refuses a command from an older term, and a node whose watermark is lost, behind or ahead.
# Runs as root on: Linux with systemd 239 or later, and flock (util-linux).
# Minimum agent version: 3.3.2746.0 (interpolationType ENV_VAR).
schemaVersion: '2.2'
description: 'Baton: make a fenced node a standby again, without a key, and verify it.'
parameters:
  Validator:
    type: String
    description: Validator id.
    allowedPattern: '^[a-z0-9][a-z0-9-]{0,39}$'
    interpolationType: ENV_VAR
  Term:
    type: String
    description: Term of the lease in which the node rejoins.
    allowedPattern: '^[1-9][0-9]{0,15}$'
    interpolationType: ENV_VAR
  Nonce:
    type: String
    description: Ties the answer to one execution.
    allowedPattern: '^[a-f0-9]{32}$'
    interpolationType: ENV_VAR
  Least:
    type: String
    description: Watermark that this node proved when it was fenced; none when the proof carried none.
    allowedPattern: '^[a-z0-9]{4,9}(-[0-9]{1,15}){0,3}$'
    interpolationType: ENV_VAR
  Most:
    type: String
    description: Floor of the term, above which this node cannot have signed; none when it is not known.
    allowedPattern: '^[a-z0-9]{4,9}(-[0-9]{1,15}){0,3}$'
    interpolationType: ENV_VAR
mainSteps:
  - name: rejoin
    action: aws:runShellScript
    precondition:
      StringEquals: [platformType, Linux]
    inputs:
      timeoutSeconds: 60
      runCommand:
        - |
          #!/bin/sh
          set -eu
          # An agent that does not know ENV_VAR leaves these unset: then nothing is done.
          : "${SSM_Validator:?}" "${SSM_Term:?}" "${SSM_Nonce:?}" "${SSM_Least:?}" "${SSM_Most:?}"
          root="${BATON_ROOT:-}"
          facts="$root/etc/baton/$SSM_Validator.env"
          refuse() { printf '{"baton":"rejoin","ok":false,"code":"%s","reason":"%s"}\n' "${2:-Refused}" "$1"; exit 1; }
          fact() { sed -n "s/^$1=\([A-Za-z0-9@._/-]\{1,200\}\)\$/\1/p" "$facts" | head -n 1; }
          [ -r "$facts" ] || refuse "no facts about this validator on this node"
          unit=$(fact VALIDATOR_UNIT)
          guard=$(fact GUARD_UNIT)
          keys=$(fact KEY_DIR)
          mark=$(fact WATERMARK_FILE)
          for value in "$unit" "$guard" "$keys" "$mark"; do [ -n "$value" ] || refuse "the facts are not complete"; done
          left=$(find "$root$keys" -type f 2>/dev/null | wc -l | tr -d ' ')
          [ "$left" = 0 ] || systemctl is-active "$guard" >/dev/null 2>&1 || refuse "a key file is left on a node without a guard"

          # Commands of this validator run one after the other: a fence that comes between would be undone.
          state="$root${mark%/*}"
          (umask 077 && mkdir -p "$state" && touch "$state/lock" && chmod 600 "$state/lock") 2>/dev/null || refuse "the lock of this validator cannot be taken"
          exec 9>>"$state/lock"
          flock -w 10 9 || refuse "another command of this validator is at work"
          require_keyless() { [ ! -e "$state/own-key" ] || refuse "its validator has its own key: see docs/guides/protect.md"; }
          require_keyless
          # The highest term that a command or the guard saw here. A command that comes late must not unmask what a newer term has fenced.
          if [ -e "$state/term" ]; then
            before=$(sed -n '1s/^\([1-9][0-9]\{0,15\}\) \(fenced\|rejoined\|held\)$/\1/p' "$state/term")
            [ -n "$before" ] || refuse "the highest term seen here cannot be read" OldTerm
            if [ "$before" -gt "$SSM_Term" ] && grep -q '^confirmed ' "$state/term"; then
              refuse "it was fenced by hand with --term $before, above term $SSM_Term. If that was a mistake, run /opt/baton/fence.sh there again with --correct-term and the term that baton status shows. If it stays in quarantine, run baton readmit" OldTerm
            fi
            [ "$before" -le "$SSM_Term" ] || refuse "this node has seen term $before: term $SSM_Term is over" OldTerm
          fi

          # Its own record must be what its fence proved: less is a disk from a snapshot, more is a signature after the fence.
          parts() { sed -n '1{s/^{"kind":"consensus","height":\([0-9]\{1,15\}\),"round":\([0-9]\{1,10\}\),"step":\([0-3]\)}$/consensus \1 \2 \3/p;s/^{"kind":"slot","slot":\([0-9]\{1,15\}\)}$/slot \1 0 0/p;s/^{"kind":"eip3076","slot":\([0-9]\{1,15\}\),"source":\([0-9]\{1,15\}\),"target":\([0-9]\{1,15\}\)}$/eip3076 \1 \2 \3/p;}'; }
          wanted() { printf '%s\n' "$1" | sed -n 's/^\(consensus\)-\([0-9]*\)-\([0-9]*\)-\([0-3]\)$/\1 \2 \3 \4/p;s/^\(slot\)-\([0-9]*\)$/\1 \2 0 0/p;s/^\(eip3076\)-\([0-9]*\)-\([0-9]*\)-\([0-9]*\)$/\1 \2 \3 \4/p'; }
          for value in "$SSM_Least" "$SSM_Most"; do
            [ "$value" = none ] || [ -n "$(wanted "$value")" ] || refuse "$value is no watermark"
          done
          # True when the first of two watermarks of one kind is below the second; of eip3076, in any part.
          below() {
            [ "$1" = "$5" ] || refuse "its watermark is a $1, not a $5" WatermarkUnknown
            if [ "$1" = eip3076 ]; then [ "$2" -lt "$6" ] || [ "$3" -lt "$7" ] || [ "$4" -lt "$8" ]; return; fi
            [ "$2" -lt "$6" ] || { [ "$2" -eq "$6" ] && { [ "$3" -lt "$7" ] || { [ "$3" -eq "$7" ] && [ "$4" -lt "$8" ]; }; }; }
          }
          own=''
          if [ -e "$root$mark" ]; then
            own=$(parts <"$root$mark")
            [ -n "$own" ] || refuse "its watermark cannot be read" WatermarkUnknown
          elif { [ "$(fact STANDBY_RUNS)" = yes ] && [ "${SSM_Most%%-*}" != slot ]; } || [ "$SSM_Least" != none ]; then
            # A daemon that signs by itself, as on every chain that counts slots, keeps its own record; a guard that signs has held, and has one.
            refuse "its watermark is gone" WatermarkUnknown
          fi
          if [ -n "$own" ]; then
            # Split into words on purpose.
            # shellcheck disable=SC2046,SC2086
            if [ "$SSM_Least" != none ] && below $own $(wanted "$SSM_Least"); then refuse "its watermark is $own, below $SSM_Least of its fence" WatermarkBehind; fi
            # shellcheck disable=SC2046,SC2086
            if [ "$SSM_Most" != none ] && below $(wanted "$SSM_Most") $own; then refuse "its watermark is $own, above the starting watermark $SSM_Most" WatermarkAhead; fi
          fi
          { printf '%s rejoined\n' "$SSM_Term" >"$state/term.new" && sync "$state/term.new" && mv -f "$state/term.new" "$state/term"; } 2>/dev/null ||
            refuse "the term cannot be kept on this node"

          systemctl unmask "$guard" >/dev/null
          systemctl unmask "$unit" >/dev/null
          file="$root/etc/systemd/system/$unit"
          if [ -e "$file.fenced" ]; then
            [ -e "$file" ] || mv "$file.fenced" "$file"
            systemctl daemon-reload
          fi
          timeout 20 systemctl start "$guard" >/dev/null || refuse "the guard does not start"
          tries=0
          while [ "$tries" -lt 50 ]; do
            active=$(systemctl show -p ActiveState --value "$guard" 2>/dev/null || printf 'unknown')
            if [ "$active" = active ]; then break; fi
            tries=$((tries + 1))
            sleep 0.1
          done
          [ "$active" = active ] || refuse "the guard is $active"
          # The guard may have found a key as it started.
          require_keyless
          # Guards before 0.5.0 have neither check-upgrade nor check-start.
          release="$root/opt/baton/$SSM_Validator/current"
          if [ "$(fact STANDBY_RUNS)" = yes ] && grep -qs check-upgrade "$release/install.sh"; then
            timeout 20 "$release/run" --config "$root/etc/baton/$SSM_Validator.json" --hand check-start >&2 ||
              refuse "its validator may load a key of its own. To see which, run there: sudo $release/run --config /etc/baton/$SSM_Validator.json --hand check-start"
          fi
          # Where the guard is the signer, the validator runs on a standby too and asks it in vain.
          # A slow start goes on after the timeout, and the guard reports how it ends.
          if [ "$(fact STANDBY_RUNS)" = yes ]; then timeout 5 systemctl start "$unit" >/dev/null || [ $? = 124 ] || refuse "the validator does not start"; fi
          printf '{"baton":"rejoin","validator":"%s","term":%s,"nonce":"%s","guardActive":"%s","ok":true}\n' "$SSM_Validator" "$SSM_Term" "$SSM_Nonce" "$active"
