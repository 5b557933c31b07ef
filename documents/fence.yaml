# Baton · fence
# Brings this node to where it provably cannot sign: stops and masks the validator, stops its guard, kills what is left, wipes the key,
# verifies each of these, and prints one JSON line. It is evidence only when every verification held.
# Refuses when anything else on this machine may still sign with the key, and says what it is.
# Runs as root on: Linux with systemd 239 or later. Least agent version: 3.3.2746.0 (interpolationType ENV_VAR).
# Safe to run twice; a command of an older term is refused. Needs flock (util-linux). Reads its facts from /etc/baton/<validator>.env, which the guard's installer wrote.
schemaVersion: '2.2'
description: 'Baton: stop this node from signing for one validator, verify it, and print the proof.'
parameters:
  Validator:
    type: String
    description: Validator id.
    allowedPattern: '^[a-z0-9][a-z0-9-]{0,39}$'
    interpolationType: ENV_VAR
  Term:
    type: String
    description: Term of the lease in which the node is fenced.
    allowedPattern: '^[1-9][0-9]{0,15}$'
    interpolationType: ENV_VAR
  Nonce:
    type: String
    description: Ties the proof to one execution.
    allowedPattern: '^[a-f0-9]{32}$'
    interpolationType: ENV_VAR
mainSteps:
  - name: fence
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
          : "${SSM_Validator:?}" "${SSM_Term:?}" "${SSM_Nonce:?}"
          root="${BATON_ROOT:-}"
          facts="$root/etc/baton/$SSM_Validator.env"
          refuse() { printf '{"baton":"fence","ok":false,"reason":"%s"}\n' "$1"; exit 1; }
          fact() { sed -n "s/^$1=\([A-Za-z0-9@._/-]\{1,200\}\)\$/\1/p" "$facts" | head -n 1; }

          [ -r "$facts" ] || refuse "no facts about this validator on this node"
          unit=$(fact VALIDATOR_UNIT)
          guard=$(fact GUARD_UNIT)
          keys=$(fact KEY_DIR)
          mark=$(fact WATERMARK_FILE)
          for value in "$unit" "$guard" "$keys" "$mark"; do [ -n "$value" ] || refuse "the facts are not complete"; done
          case "$keys" in */baton/*) ;; *) refuse "KEY_DIR is not a folder of Baton" ;; esac

          # Commands of this validator run one after the other. Who does not get the lock in time stops everything all the same, and proves nothing.
          state="$root${mark%/*}"
          locked=no
          if (umask 077 && mkdir -p "$state" && touch "$state/lock" && chmod 600 "$state/lock") 2>/dev/null; then
            exec 9>>"$state/lock"
            if flock -w 15 9; then locked=yes; fi
          fi
          # The highest term that a command or the guard saw here, and what became of it. A command that comes late must not stop who holds a newer
          # term, nor who has rejoined in its own.
          seen=$(head -n 1 "$state/term" 2>/dev/null | grep -Ex '[1-9][0-9]{0,15} (fenced|rejoined|held)' || printf '0 fenced')
          before=${seen% *}
          if [ "$before" -gt "$SSM_Term" ] || { [ "$before" -eq "$SSM_Term" ] && [ "$seen" != "$before fenced" ]; }; then
            printf '{"baton":"fence","ok":false,"code":"OldTerm","reason":"this node has seen term %s: term %s is over"}\n' "$seen" "$SSM_Term"
            exit 1
          fi
          keep_term() { { printf '%s fenced\n' "$SSM_Term" >"$state/term.new" && sync "$state/term.new" && mv -f "$state/term.new" "$state/term"; } 2>/dev/null; }
          keep_term || true

          # Processes in the unit's cgroup and below it: systemd counts tasks only where the kernel's controller for them is in use.
          processes() {
            for tree in "$root/sys/fs/cgroup/systemd" "$root/sys/fs/cgroup/unified" "$root/sys/fs/cgroup"; do
              [ -d "$tree" ] || continue
              find "$tree" -mindepth 1 -maxdepth 6 -type d ! -name '*.slice' ! -name "$1" -prune -o -type d -name "$1" -print 2>/dev/null
            done | while read -r group; do find "$group" -name cgroup.procs -exec cat {} +; done
          }

          # What the unit runs, asked while systemd still knows it and kept beside the watermark: a masked unit tells nothing. Below it the programs that
          # a start script has started; the tools of the system, and interpreters, are no validators.
          known="$root${mark%/*}/program"
          told=$(systemctl show -p ExecStart --value "$unit" 2>/dev/null | sed -n '1s/^{ path=\([^ ;]*\) ; argv\[\]=\(.*\) ; ignore_errors=.*/\1\n\2/p')
          started=$(for process in $(processes "$unit"); do readlink "$root/proc/$process/exe" || true; done 2>/dev/null | sed 's/ (deleted)$//' | grep -Ev '^/(usr/)?(s?bin|lib)/|/(sh|bash|dash|busybox|env|node|java|perl|python[0-9.]*|ruby)$' | sort -u || true)
          [ -n "$started" ] || started=$(sed 1,2d "$known" 2>/dev/null || true)
          # A full disk is no reason not to stop it.
          if [ -n "$told" ]; then { mkdir -p "${known%/*}" && printf '%s\n' "$told" "$started" >"$known.new" && mv -f "$known.new" "$known"; } 2>/dev/null || true; fi

          # By force if it must: a frozen guard cannot stop itself, and not every validator heeds SIGTERM. Without --kill-who it is all of a unit's processes;
          # that option has another name from systemd 252 on. What systemd does not kill is killed here.
          trouble=''
          force() {
            said=$(systemctl kill --signal=SIGKILL "$1" 2>&1) && return 0
            trouble=$(printf ' (systemctl kill: %s)' "$said" | tr '\n' ' ' | tr -cd "A-Za-z0-9 .,:=@_/()'-" | head -c 120)
            for process in $(processes "$1"); do kill -9 "$process" 2>/dev/null || true; done
          }
          end() { timeout 10 systemctl stop "$1" >/dev/null 2>&1 || force "$1"; }
          # The guard goes first, for it would start the validator again.
          systemctl mask "$guard" >/dev/null 2>&1 || true
          end "$guard"
          end "$unit"
          # systemd masks by a link of this name and lets a file that stands there win; rejoin moves it back.
          file="$root/etc/systemd/system/$unit"
          if [ -e "$file" ] && [ "$(readlink "$file" || true)" != /dev/null ]; then mv -f "$file" "$file.fenced" || true; fi
          systemctl mask "$unit" >/dev/null 2>&1 || true
          end "$unit"
          force "$unit"
          force "$guard"

          if [ -d "$root$keys" ]; then
            find "$root$keys" -type f -exec sh -c 'for f do size=$(wc -c <"$f"); dd if=/dev/zero of="$f" bs=1 count="$size" conv=notrunc 2>/dev/null; rm -f "$f"; done' sh {} +
          fi

          # Quotes are no part of the words, and systemd may show them.
          unquoted() { tr -d "\"'\\\\"; }
          property() { systemctl show -p "$2" --value "$1" 2>/dev/null || printf 'unknown'; }
          counted() { [ -e "$root/sys/fs/cgroup/systemd/cgroup.procs" ] || [ -e "$root/sys/fs/cgroup/cgroup.procs" ]; }
          wait_stopped() {
            tries=0
            while [ "$tries" -lt 20 ]; do
              active=$(property "$1" ActiveState)
              tasks=$(property "$1" TasksCurrent)
              case "$tasks" in '[not set]' | 18446744073709551615)
                tasks=unknown
                if counted; then
                  tasks=0
                  for process in $(processes "$1" || printf 'unread'); do
                    tasks=$((tasks + 1))
                    kill -9 "$process" 2>/dev/null || true
                  done
                fi
                ;;
              esac
              # Between two tries of Restart= newer versions call a unit inactive too.
              case "$active:$tasks:$(property "$1" SubState)" in inactive:0:dead | failed:0:failed | inactive:0:dead-resources-pinned) return 0 ;; esac
              tries=$((tries + 1))
              sleep 0.1
            done
            return 1
          }
          wait_stopped "$unit" || refuse "the validator still runs: $active, tasks $tasks$trouble"
          unit_active=$active
          wait_stopped "$guard" || refuse "the guard still runs: $active, tasks $tasks$trouble"
          guard_active=$active
          [ "$(property "$unit" LoadState)" = masked ] || refuse "the validator is not masked"

          # --- Nothing else on this machine may sign with this key. The key is wiped by now: what starts from here on does not have it.
          [ -n "$told" ] || told=$(sed -n 1,2p "$known" 2>/dev/null) || true
          [ -n "$told" ] || refuse "systemd does not tell what the unit runs"
          program=$(printf '%s\n' "$told" | sed -n 1p)
          words=$(printf '%s\n' "$told" | sed -n 2p | unquoted)
          resolved=$(readlink -f "$program" || printf '%s' "$program")

          # A unit that only starts a container: what signs is a process of the runtime, and the runtime alone ends it.
          name_in() { # WORD... of `docker run` or `docker start`; prints the name that it gives, if any
            verb='' skip=no
            for word; do
              if [ "$skip" = name ]; then printf '%s' "$word"; return; fi
              if [ "$skip" = yes ]; then skip=no; continue; fi
              case "$verb:$word" in
                # Of another daemon than the one that is asked here.
                :-*) return ;;
                run:--name) skip=name ;;
                run:--name=*) printf '%s' "${word#*=}"; return ;;
                start:-* | *:--*=* | *:--rm | *:--init | *:--detach | *:--interactive | *:--tty | *:--privileged | *:--read-only | *:--replace) ;;
                *:--*) skip=yes ;;
                *:-[ditPq] | *:-??*) ;;
                *:-?) skip=yes ;;
                :container) ;;
                :run | :start) verb=$word ;;
                start:*) printf '%s' "$word"; return ;;
                # The image: what follows is for the program in it.
                *) return ;;
              esac
            done
          }
          starts_one() { # WORD... from a runtime's name on, behind another program; the name may also be a folder or a value there
            [ ! -d "$root$1" ] || return 1
            case " $* " in *' run '* | *' start '* | *' up '*) return 0 ;; esac
            case "${1##*/}" in lxc-start | systemd-nspawn) return 0 ;; *) return 1 ;; esac
          }
          tool='' hidden=no
          set -f
          # Split into words on purpose.
          # shellcheck disable=SC2086
          set -- $words
          set +f
          while [ $# -gt 0 ] && [ -z "$tool" ]; do
            case "$1" in -* | *=* | [0-9]*) shift; continue ;; esac
            case "${1##*/}" in
              docker | podman | nerdctl | docker-compose | podman-compose | ctr | crictl | lxc | lxc-start | incus | machinectl | systemd-nspawn)
                if [ "$hidden" = no ] || starts_one "$@"; then tool=${1##*/} runtime=$1; fi
                ;;
              # Behind these, the runtime talks to the daemon that the fence asks.
              sh | bash | dash | env | exec | sudo | nice | ionice | timeout | taskset | chrt | numactl | stdbuf | setsid | nohup) ;;
              *) hidden=yes ;;
            esac
            shift
          done
          case "$tool: $* " in
            :* | systemd-nspawn:*' --keep-unit '*) ;;
            systemd-nspawn:*) refuse "$unit has its container in another unit: add --keep-unit to systemd-nspawn" ;;
            docker:* | podman:* | nerdctl:*)
              [ "$hidden" = no ] || refuse "$unit starts a container behind another program, which may use another daemon: let ExecStart begin with $tool"
              container=$(name_in "$@")
              # A variable is no name either.
              case "$container" in '' | *[!A-Za-z0-9_.-]*) container='' ;; esac
              [ -n "$container" ] || refuse "$unit starts a container whose name its command does not give: start it with $tool run --name NAME"
              # Apart, for two braces in a row would be a parameter to SSM.
              brace='{'
              tries=0
              while :; do
                names=$(timeout 10 "$runtime" ps --format "$brace$brace.Names}}" 2>/dev/null) || refuse "$tool does not tell whether container $container still runs"
                printf '%s\n' "$names" | tr ',' '\n' | grep -Fqx -e "$container" || break
                [ "$tries" -lt 5 ] || refuse "container $container still runs: $tool kill $container"
                timeout 10 "$runtime" kill "$container" >/dev/null 2>&1 || true
                tries=$((tries + 1))
                sleep 0.2
              done
              ;;
            *) refuse "$unit starts a container with $tool, whose end cannot be asked for here: start it with docker run --name NAME" ;;
          esac

          # Each of these prints a line for a process that may still sign: its number, and why.
          proc="$root/proc"
          base_of() { ran=$(readlink "$proc/$1/exe" 2>/dev/null) || ran=''; ran=${ran% (deleted)}; printf '%s' "${ran##*/}"; }
          # Whether a process has the folder of the key as a mount of its own (0), or the folder above it, which is Baton's alone. A copy of the whole tree,
          # as each service with a sandbox has it, does not count (1). Of a process that has ended nothing is known (2).
          mounts_keys() { # NUMBER
            awk -v keys="$keys" '
              NR == FNR {
                point = $5 == "/" ? "" : $5
                if (index(keys "/", point "/") == 1 && length(point) >= longest) {
                  longest = length(point); device = $3; top = $4; above = own[$2]
                  path = (top == "/" ? "" : top) substr(keys, longest + 1)
                }
                own[$1] = $3
                next
              }
              {
                known = 1
                theirs[$1] = $3
                at = $4
                sub("//deleted$", "", at)
                folder = path
                sub("/[^/]*$", "", folder)
                if (folder == "") folder = "/"
                if ($3 == device && (at == path || at == folder || index(at, path "/") == 1) && !(at == top && theirs[$2] == above)) found = 1
              }
              END { exit found ? 0 : known ? 1 : 2 }' "$proc/self/mountinfo" "$proc/$1/mountinfo" 2>/dev/null
          }
          have_key() {
            # All processes of a mount namespace have the same mounts: one is asked, and each is told.
            find "$proc"/[0-9]*/ns/mnt -maxdepth 0 -printf '%l %p\n' 2>/dev/null | sort | {
              last='' has=2
              while read -r space process; do
                process=${process%/ns/mnt}
                process=${process##*/}
                if [ "$space" != "$last" ] || [ "$has" = 2 ]; then
                  last=$space has=0
                  mounts_keys "$process" || has=$?
                fi
                if [ "$has" = 0 ]; then printf '%s has the folder of the key mounted\n' "$process"; fi
              done
            }
            {
              find "$proc"/[0-9]*/fd "$proc"/[0-9]*/root "$proc"/[0-9]*/cwd -maxdepth 1 \( -lname "$keys" -o -lname "$keys/*" -o -lname "$keys (deleted)" \) -printf '%p\n' 2>/dev/null |
                sed 's|.*/\([0-9]*\)/cwd$|\1 works in the folder of the key|; s|.*/\([0-9]*\)/root$|\1 has the folder of the key open|; s|.*/\([0-9]*\)/fd/.*|\1 has the folder of the key open|'
              # The pattern comes by standard input: on its own command line grep would find itself.
              # shellcheck disable=SC2062
              printf '%s([^A-Za-z0-9._-]|$)\n' "$keys" | sed 's/\./\\./g' | grep -Elsz -f - "$proc"/[0-9]*/cmdline | sed 's|.*/\([0-9]*\)/cmdline$|\1 was given the folder of the key|'
            } | while read -r process why; do
              # A person who looks around there does not sign.
              case "$why:$(base_of "$process")" in
                *:ls | *:cat | *:tail | *:less | *:more | *:vi | *:vim* | *:nano | *:watch | *:stat | *:find | works*:sh | works*:bash | works*:dash | works*:zsh | works*:fish) ;;
                *) printf '%s %s\n' "$process" "$why" ;;
              esac
            done
          }
          second_guard() {
            # Each guard locks these folders for as long as it lives (guard/lock.ts). A lock that cannot be tried counts as taken.
            for folder in "$state" "$root/var/lib/baton/$SSM_Validator"; do
              if [ ! -d "$folder" ] || flock --shared --nonblock "$folder" true 2>/dev/null; then continue; fi
              holder=$(find "$proc"/[0-9]*/fd -lname "$folder" 2>/dev/null | sed -n '1s|.*/\([0-9]*\)/fd/.*|\1|p')
              printf '%s is a second guard of this validator\n' "${holder:-0}"
            done
            # A guard of the first release holds a socket's name instead.
            sed -n "s|.* \([0-9]*\) @baton-guard/$SSM_Validator/.*|\1|p" "$proc/net/unix" 2>/dev/null | while read -r socket; do
              holder=$(find "$proc"/[0-9]*/fd -lname "socket:\[$socket\]" 2>/dev/null | sed -n '1s|.*/\([0-9]*\)/fd/.*|\1|p')
              printf '%s is a second guard of this validator\n' "${holder:-0}"
            done
          }
          config="$root/etc/baton/$SSM_Validator.json"
          told_by_config() { tr -d ' \t\r\n' <"$config" 2>/dev/null | sed -n "s/.*\"$1\":\"\([^\"]*\)\".*/\1/p"; }
          # Beside a guard that signs itself: a signer that was there before it.
          second_signer() {
            chain=$(told_by_config chainId)
            find "$proc"/[0-9]*/exe -maxdepth 0 -lname '*/tmkms*' 2>/dev/null | sed 's|.*/\([0-9]*\)/exe$|\1|' | while read -r process; do
              texts=$(tr '\0' '\n' <"$proc/$process/cmdline" | while read -r word; do
                case "$word" in /*) cat "$proc/$process/root$word" ;; *.toml) cat "$proc/$process/cwd/$word" ;; esac
              done 2>/dev/null; cat "$proc/$process/cwd/tmkms.toml" 2>/dev/null) || true
              case "$texts" in
                '') printf '%s is a signer whose chain cannot be told\n' "$process" ;;
                *"\"$chain\""*) printf '%s signs for %s too\n' "$process" "$chain" ;;
              esac
            done
          }
          # What runs the program of the unit by hand, or in a unit that somebody made for the moment.
          second_program() {
            case "${resolved##*/}" in sh | bash | dash | busybox | env | node | java | perl | python* | ruby | docker | podman | nerdctl | systemd-nspawn) shared=yes ;; *) shared=no ;; esac
            ours=":$(printf '%s\n' "$started" | tr '\n' ':')"
            [ "$shared" = yes ] || ours=":$resolved$ours"
            find "$proc"/[0-9]*/exe -maxdepth 0 -printf '%h %l\n' 2>/dev/null | while read -r process ran; do
              ran=${ran% (deleted)}
              case "$ours" in
                *"/${ran##*/}:"*) [ -n "$ran" ] || continue ;;
                *)
                  [ "$shared:$ran" = "yes:$resolved" ] || continue
                  [ "$(tr '\0' ' ' <"$process/cmdline" 2>/dev/null | unquoted)" = "$words " ] || continue
                  ;;
              esac
              # What runs in a container has the key only if it was given its folder, which is told above.
              if [ -n "$(container_of "$process")" ]; then continue; fi
              is_anothers "$(service_of "$process")" "$ran" || printf '%s runs the program of the validator outside its unit\n' "${process##*/}"
            done
          }
          container_of() { sed -n 's/.*[-/]\([0-9a-f]\{12\}\)[0-9a-f]\{52\}\(\.scope\)\{0,1\}$/\1/p' "$1/cgroup" 2>/dev/null | head -n 1; }
          service_of() { sed -n 's|.*/\([^/]*\.service\)$|\1|p' "$1/cgroup" 2>/dev/null | head -n 1; }
          # Another validator of this host: in a unit of its own that starts this program, or a script.
          is_anothers() { # UNIT PROGRAM
            if [ -z "$1" ] || [ "$1" = "$unit" ] || [ "$(property "$1" Transient)" = yes ]; then return 1; fi
            starts=$(systemctl show -p ExecStart --value "$1" 2>/dev/null | sed -n '1s/^{ path=\([^ ;]*\) ;.*/\1/p')
            case "$starts" in '') return 1 ;; "$program" | */"${2##*/}") return 0 ;; esac
            [ "$(head -c 2 "$root$starts" 2>/dev/null)" = '#!' ]
          }

          others() {
            have_key
            second_guard
            # Where the guard signs, a node that runs beside it asks for signatures in vain.
            if [ "$(told_by_config kind)" = cometbft ]; then second_signer; else second_program; fi
          }
          [ "$locked" = yes ] || refuse "another command of this validator is at work, or its lock cannot be taken"
          # Who had the key when it was wiped, and lives, is there at each look. What somebody runs for a moment is not, nor what is just ending.
          stays=$(others)
          for _ in 1 2 3; do
            [ -n "$stays" ] || break
            sleep 1
            stays=$(others | grep -Fx -e "$stays" || true)
          done
          if [ -n "$stays" ]; then
            stays=$(printf '%s\n' "$stays" | head -n 1)
            process=${stays%% *}
            [ "$process" != 0 ] || refuse "a second guard of this validator runs, and cannot be seen from here: end it"
            box=$(container_of "$proc/$process")
            service=$(service_of "$proc/$process" | tr -cd 'A-Za-z0-9@._-')
            next="kill $process"
            if [ -n "$service" ] && [ "$(property "$service" MainPID)" = "$process" ]; then next="systemctl stop $service"; fi
            if [ -n "$box" ]; then next="end its container $box"; fi
            refuse "process $process ($(base_of "$process" | tr -cd 'A-Za-z0-9._-')) ${stays#* }: $next"
          fi

          left=$(find "$root$keys" -type f 2>/dev/null | wc -l | tr -d ' ')
          [ "$left" = 0 ] || refuse "a key file is left"

          # Again: until it was stopped the guard may have written too.
          keep_term || refuse "the term cannot be kept on this node"

          # Spliced into JSON, so only the exact shapes pass.
          watermark=null
          if [ -r "$root$mark" ]; then
            found=$(head -n 1 "$root$mark" | head -c 400 | tr -d ' \n')
            if printf '%s' "$found" | grep -Eqx '\{"kind":"consensus","height":[0-9]{1,15},"round":[0-9]{1,10},"step":[0-3]\}|\{"kind":"slot","slot":[0-9]{1,15}\}|\{"kind":"eip3076","slot":[0-9]{1,15},"source":[0-9]{1,15},"target":[0-9]{1,15}\}'; then watermark=$found; fi
          fi
          # Beside the file stands an empty folder whose name tells the last duty too: MARK@WORD.HASH@BIRTH. A file that was put back from a copy is behind
          # it, and one that says in line 3 that it is tagged has lost it: neither tells the last duty.
          parts() { sed -n 's/^{"kind":"consensus","height":\([0-9]*\),"round":\([0-9]*\),"step":\([0-3]\)}$/consensus \1 \2 \3/p;s/^{"kind":"slot","slot":\([0-9]*\)}$/slot \1 0 0/p;s/^{"kind":"eip3076","slot":\([0-9]*\),"source":\([0-9]*\),"target":\([0-9]*\)}$/eip3076 \1 \2 \3/p'; }
          word() { sed -n 's/^\(consensus\|eip3076\)-\([0-9]*\)-\([0-9]*\)-\([0-9]*\)\..*$/\1 \2 \3 \4/p;s/^slot-\([0-9]*\)\..*$/slot \1 0 0/p'; }
          behind() {
            [ "$1" = "$5" ] || return 0
            if [ "$1" = eip3076 ]; then [ "$2" -lt "$6" ] || [ "$3" -lt "$7" ] || [ "$4" -lt "$8" ]; return; fi
            [ "$2" -lt "$6" ] || { [ "$2" -eq "$6" ] && { [ "$3" -lt "$7" ] || { [ "$3" -eq "$7" ] && [ "$4" -lt "$8" ]; }; }; }
          }
          if [ "$watermark" != null ]; then
            tags=0
            for tag in "$root$mark"@*@*; do
              told=$(printf '%s\n' "${tag#"$root$mark"@}" | word)
              [ -n "$told" ] || continue
              tags=$((tags + 1))
              # Split into words on purpose.
              # shellcheck disable=SC2046,SC2086
              if behind $(printf '%s\n' "$found" | parts) $told; then watermark=null; fi
            done
            if [ "$tags" = 0 ] && [ "$(sed -n 3p "$root$mark")" = tagged ]; then watermark=null; fi
          fi
          # Which guard reported from this disk last: a copied machine that answers in this node's name is told apart by it.
          writer=$(head -c 1000 "$state/writer.json" 2>/dev/null | sed -n 's/.*"writer":"\([0-9a-f]\{32\}\)".*/"\1"/p' | head -n 1)
          printf '{"baton":"fence","validator":"%s","term":%s,"nonce":"%s","unit":"%s","unitActive":"%s","unitMasked":true,"guardActive":"%s","tasks":0,"keyFiles":0,"watermark":%s,"writer":%s,"ok":true}\n' \
            "$SSM_Validator" "$SSM_Term" "$SSM_Nonce" "$unit" "$unit_active" "$guard_active" "$watermark" "${writer:-null}"
