# Baton · inspect
# Inspects a node without changing anything. It prints one JSON line: whether the validator is running or masked, whether the guard is alive,
# whether a key is present, and any foreseeable reason why the document `fence` could not prove a stop.
# Runs as root on: Linux with systemd 239 or later.
# Minimum agent version: 3.3.2746.0 (interpolationType ENV_VAR).
schemaVersion: '2.2'
description: 'Baton: tell the state of one validator on this node. Changes nothing.'
parameters:
  Validator:
    type: String
    description: Validator id.
    allowedPattern: '^[a-z0-9][a-z0-9-]{0,39}$'
    interpolationType: ENV_VAR
  Nonce:
    type: String
    description: Ties the answer to one question.
    allowedPattern: '^[a-f0-9]{32}$'
    interpolationType: ENV_VAR
mainSteps:
  - name: inspect
    action: aws:runShellScript
    precondition:
      StringEquals: [platformType, Linux]
    inputs:
      timeoutSeconds: 30
      runCommand:
        - |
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

          # --- What the unit launches. guard/unit/validator-unit.ts applies the same rule, and a test keeps this block equal in `fence` and `inspect`.
          # A masked unit shows nothing, so a fence and the uninstaller keep what it showed before.
          shown=$(systemctl show -p Type,RemainAfterExit,PAMName,EnvironmentFiles,User,Group,SupplementaryGroups,Environment,ExecCondition,ExecStartPre,ExecStartPost,ExecStop,ExecStopPost,ExecStart "$unit" 2>/dev/null) || shown=''
          values() { printf '%s\n' "$shown" | sed -n "s/^$1=\(..*\)/\1/p"; }
          [ -n "$(values ExecStart)" ] || shown=$(cat "$state/unit" 2>/dev/null || sed -n '1{N;s/\(.*\)\n\(.*\)/ExecStart={ path=\1 ; argv[]=\2 ; ignore_errors=no }/p;}' "$state/program" 2>/dev/null) || shown=''
          guard_file=$({ cat "$root/etc/baton/$SSM_Validator.json" || cat "$state/guard.json"; } 2>/dev/null | tr -d ' \t\r\n')
          field() { printf '%s\n' "$1" | sed -n "s/.*\"$2\":\"\([^\"]*\)\".*/\1/p"; } # JSON NAME
          observed=$(cat "$state/launch" 2>/dev/null) || observed=''
          # Quotes are no part of the words, and systemd may show them.
          unquoted() { tr -d "\"'\\\\"; }
          is_name() { case "$1" in '' | [!A-Za-z0-9]* | *[!A-Za-z0-9_.-]*) return 1 ;; esac; }
          is_container_tool() { case "${1##*/}" in docker | podman | nerdctl | docker-compose | podman-compose | conmon | ctr | crictl | kubectl | lxc | lxc-start | incus | machinectl) ;; *) return 1 ;; esac; }
          is_passive() { case "$1" in pull | build | create | stop | kill | rm | down | wait | logs | ps | inspect | network | volume | image | login) ;; *) return 1 ;; esac; }
          is_switch() {
            case "$1" in
              --rm | --init | --detach | --interactive | --tty | --privileged | --read-only | --replace | --no-healthcheck | --attach) ;;
              --build | --remove-orphans | --force-recreate | --no-color | --abort-on-container-exit | --wait) ;;
              - | -*[!aditPq]* | [!-]*) return 1 ;;
            esac
          }
          is_shell_script() { head -c 200 "$1" 2>/dev/null | head -n 1 | grep -Eaq '^#! ?[^ ]*/(env +)?(sh|bash|dash)([[:space:]]|$)'; }
          read_option() { # WORD NEXT; sets option and value, and fails if it took NEXT for the value
            case "$1" in
              --*=*) option=${1%%=*} value=${1#*=} ;;
              -[!-]?*) value=${1#-?} && option=${1%"$value"} value=${value#=} ;;
              *) option=$1 value=$2 && return 1 ;;
            esac
          }
          # These two print NAME or PROJECT/ for what a command starts, nothing if it starts nothing, and fail if that cannot be known.
          parse_compose() {
            project='' readable=yes
            while case "${1:-}" in -*) ;; *) false ;; esac do
              if ! is_switch "$1"; then
                read_option "$1" "${2:-}" || [ $# = 1 ] || shift
                case "$option" in -p | --project-name) project=$value ;; -f | --file | --env-file | --project-directory) ;; *) readable=no ;; esac
              fi
              shift
            done
            if is_passive "${1:-}"; then return 0; fi
            [ "${1:-}:$readable" = up:yes ] || return 1
            shift
            for word; do is_switch "$word" || return 1; done
            is_name "$project" && echo "$project/"
          }
          parse_runtime() {
            [ "${1:-}" != container ] || shift
            [ $# -gt 0 ] || return 1
            verb=$1 name=''
            shift
            if [ "$verb" = compose ]; then parse_compose "$@"; return; fi
            if is_passive "$verb"; then return 0; fi
            while case "${1:-}" in -*) ;; *) false ;; esac do
              if ! is_switch "$1"; then
                read_option "$1" "${2:-}" || [ $# = 1 ] || shift
                [ "$verb:$option" != run:--name ] || name=$value
              fi
              shift
            done
            [ "$verb:$#" != start:1 ] || name=$1
            is_name "$name" && echo "$name"
          }
          # The scan_ functions print one line for each finding. They see $role (main, helper or stop) and $depth.
          scan_runtime() { # WORD...
            runtime=$1 parse=false disposable=no
            shift
            case "${runtime##*/}" in
              docker | podman | nerdctl) parse=parse_runtime ;;
              *-compose) parse=parse_compose runtime=${tool%-compose} ;;
            esac
            case "${1:-}:${2:-}" in run:* | *:run) disposable=yes ;; esac
            if ! selector=$("$parse" "$@"); then echo "unnamed runs $tool without a container name that Baton can read"
            elif [ -n "$selector" ]; then echo "target $selector $runtime $disposable $user"
            elif [ "$role" = main ]; then echo 'attaches yes'
            fi
          }
          scan_script() { # TEXT
            code=$(printf '%s\n' "$1" | sed '/^[[:blank:]]*#/d' | sed -e ':a' -e '/\\$/{N;s/\\\n/ /;ba' -e '}')
            case "$depth:$code" in 3:* | *[\`\(\)]*) echo 'opaque runs a script that Baton cannot follow' ;; esac
            [ "$depth" -lt 3 ] || return 0
            commands=$(printf '%s\n' "$code" | sed 's/>&[0-9-]/>/g; s/&>/>/g' | tr ';&|`()' '[\n*]' | unquoted | grep '[^[:space:]]') || return 0
            left=$(printf '%s\n' "$commands" | wc -l)
            printf '%s\n' "$commands" | while read -r line; do
              left=$((left - 1))
              if [ "$role" = main ] && [ "$left" -gt 0 ]; then scan_command helper $((depth + 1)) "$line"; else scan_command "$role" $((depth + 1)) "$line"; fi
            done
          }
          scan_file() { # FILE [script]
            case "$1" in
              /*) file=$1 ;;
              */*) file='' ;;
              *) file=$(IFS=:; for folder in $search_path; do case "$folder" in /*) if [ -f "$folder/$1" ]; then echo "$folder/$1"; break; fi ;; esac; done) ;;
            esac
            if [ ! -f "$file" ]; then echo "unreadable runs $1, which Baton cannot read"
            elif [ "$(head -c 4 "$file" | tr -d '\0')" = "$(printf '\177ELF')" ]; then
              [ "$role" != helper ] || [ "$1" = "$main_program" ] || echo "opaque runs $1 beside its main program"
            elif { [ $# = 2 ] || is_shell_script "$file"; } && [ "$(wc -c <"$file")" -lt 8192 ]; then scan_script "$(cat "$file")"
            else echo "opaque runs $1, which is not a short shell script"
            fi
          }
          scan_program() { # WORD...
            program=$1 operand=${2:-} previous='' wraps=no hides=no
            shift
            for word; do
              case "$word" in
                run | start | up | compose | container) if is_container_tool "$previous"; then hides=yes; fi ;;
                *docker.sock* | *podman.sock*) hides=yes ;;
                *=*) ;;
                /*.sh) wraps=yes ;;
              esac
              [ "$previous" != -- ] || operand=$word
              previous=$word
            done
            if [ "$hides" = yes ]; then echo "unnamed runs a container through $tool"; return; fi
            case "$tool" in
              : | '[' | test | true | false | set | unset | cd | ulimit | umask | echo | printf | trap | wait | exit | fi | done) return ;;
              mkdir | rm | cp | mv | ln | chown | chmod | touch | install | cat | sleep | sysctl | kill | logger) return ;;
              systemd-run | systemctl | service | sudo | su | runuser | setpriv | doas | gosu | ssh | at | make | xargs | find | flock | chroot | nsenter | unshare) wraps=yes ;;
              cgexec | screen | tmux | tini | dumb-init | daemonize | start-stop-daemon | supervisorctl | busybox | eval | source | . | perl | ruby | python | python[0-9]* | *\$*) wraps=yes ;;
            esac
            case "$operand" in /*) if [ -f "$operand" ] && is_shell_script "$operand"; then wraps=yes; fi ;; esac
            if [ "$wraps" = yes ]; then echo "opaque runs $tool, which may start anything"; else scan_file "$program"; fi
          }
          scan_command() ( # ROLE DEPTH LINE
            role=$1 depth=$2 user=''
            set -f
            # Split into words on purpose.
            # shellcheck disable=SC2086
            set -- $3
            while [ $# -gt 0 ]; do
              case "$1" in DOCKER_*=* | CONTAINER_*=* | CONTAINERS_*=* | XDG_*=*) echo 'redirects yes' ;; esac
              case "${1##*/}" in
                env | exec | export | nice | ionice | timeout | taskset | chrt | numactl | stdbuf | setsid | nohup | if | then | elif | else | while | until | do | !) ;;
                *) printf '%s\n' "$1" | grep -Eq '^(-|[A-Za-z0-9_]+=|[0-9][0-9.,-]*[smhd]?$|0x[0-9a-f]+$)' || break ;;
              esac
              shift
            done
            [ $# -gt 0 ] || exit 0
            if [ "${1##*/}" = sudo ] && is_container_tool "${2:-}"; then user=root && shift; fi
            tool=${1##*/}
            if is_container_tool "$tool"; then scan_runtime "$@"; exit; fi
            case "$tool" in
              systemd-nspawn) case " $* " in *' --keep-unit '*) ;; *) echo 'unnamed runs systemd-nspawn without --keep-unit' ;; esac ;;
              sh | bash | dash)
                inline=no
                while shift; do case "${1:-}" in --*) ;; -*c) inline=yes ;; -*) ;; *) break ;; esac done
                if [ $# = 0 ]; then echo 'opaque runs a shell'; elif [ "$inline" = yes ]; then scan_script "$*"; else scan_file "$1" script; fi
                ;;
              *) scan_program "$@" ;;
            esac
          )
          command_lines() { values "$1" | sed 's/^{ path=\([^ ]*\) ; argv\[\]=[^ ]*\(.*\) ; ignore_errors=.*/\1\2/; t; s/.*/?/' | unquoted; }
          main_program=$(command_lines ExecStart | sed -n '$s/ .*//; $p')
          search_path=$(values Environment | sed -n 's/^\(.* \)\{0,1\}PATH=\([^ ]*\).*/\2/p')
          : "${search_path:=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin}"
          findings=$(
            [ -n "$main_program" ] || echo 'opaque has no command that systemd reports'
            for kind in ExecCondition ExecStartPre ExecStartPost ExecStop ExecStopPost ExecStart; do
              case "$shown" in *"$kind="*) ;; *) continue ;; esac
              case "$kind:$(values "$kind" | wc -l)" in ExecStop*) role=stop ;; ExecStart:1) role=main ;; *) role=helper ;; esac
              command_lines "$kind" | while read -r line; do
                if [ "$line" = '?' ]; then echo 'opaque has a command that Baton cannot parse'; else scan_command "$role" 0 "$line" || echo 'opaque has a command that Baton cannot parse'; fi
              done
            done
            [ -z "$(values PAMName)" ] || echo 'opaque moves its processes into a login session'
          )
          finding() { [ -z "$findings" ] || printf '%s\n' "$findings" | sed -n "/^$1 /{s///p;q;}"; }
          targets=$(printf '%s\n' "$findings" | sed -n 's/^target \([^ ]*\).*/\1/p' | sort -u | wc -l)
          unnamed=$(finding unnamed) opaque=$(finding opaque)
          case "$targets:$(values Type):$(values RemainAfterExit)" in 0:oneshot:* | 0:*:yes) : "${opaque:=stays active without a process}" ;; esac
          case "$targets:$(finding attaches):$(finding redirects)" in
            0:yes:*) : "${unnamed:=attaches to a container that it does not start}" ;;
            0:* | 1:*:) ;;
            1:*) : "${unnamed:=selects the runtime with a variable outside Environment=}" ;;
            *) : "${unnamed:=starts several containers}" ;;
          esac
          [ "$observed" = "right :$main_program" ] || : "${opaque:=$(finding unreadable)}"
          read -r selector runtime disposable user <<TARGET
          $(finding target)
          TARGET
          # From here on $selector is the container, if there is one, and $obstacle is why no stop can be proven.
          declare_container="name its container in launches in the guard's file"
          declared=$(printf '%s\n' "$guard_file" | sed -n 's/.*"launches":\({[^}]*}\).*/\1/p')
          obstacle=''
          if [ -n "$declared" ]; then
            derived=$selector
            runtime=$(field "$declared" runtime) user=$(field "$declared" user) selector=$(field "$declared" container)
            : "${selector:=$(field "$declared" composeProject)/$(field "$declared" composeService)}"
            [ "$derived" = "$selector" ] || disposable=no
            case "$targets:$selector/" in "1:${derived%/}/"*) ;; 1:*) obstacle="$unit starts $derived, not $selector: $declare_container" ;; esac
            case "$runtime" in docker | podman | nerdctl) ;; *) obstacle="launches in the guard's file is not valid: restart the guard to see why" ;; esac
          elif [ -n "$unnamed" ]; then obstacle="$unit $unnamed: $declare_container"
          elif [ -n "$opaque" ] && [ -n "$selector" ]; then obstacle="$unit $opaque: $declare_container"
          elif [ -n "$opaque" ] && [ "$(field "$guard_file" launches)" != processes ]; then
            obstacle="$unit $opaque: set launches in the guard's file to its container, or to processes"
          fi
          [ -z "$obstacle" ] || selector=''
          # Where the guard is the signer, the key never reaches the unit.
          case "$guard_file" in *'"kind":"cometbft"'* | *'"mode":"signer"'*) guard_signs=yes ;; *) guard_signs=no ;; esac

          # The runtime is called with the unit's user and environment, which decide what containers it sees.
          case "$user" in
            '') settings=$(printf '%s\n' "$shown" | sed -n '/^\(User\|Group\|SupplementaryGroups\|Environment\)=./p; s/^EnvironmentFiles=\(.*\) (ignore_errors=.*/EnvironmentFile=-\1/p') ;;
            root) settings='' ;;
            *) settings="User=$user" ;;
          esac
          call_runtime() (
            if [ -z "$settings" ]; then exec timeout 5 "$runtime" "$@"; fi
            set -- -- /usr/bin/env "$runtime" "$@"
            set -f
            IFS='
          '
            for setting in RuntimeMaxSec=5 KillMode=process $settings; do set -- "--property=$setting" "$@"; done
            exec timeout 5 systemd-run --quiet --wait --pipe --collect "$@"
          ) </dev/null 2>/dev/null 9>&-
          # Prints "ID STATUS PID POLICY" for each container. `inspect` fails alike for a missing container and a dead daemon, so only a listing shows that none exists.
          list_once() {
            case "$selector" in
              */) set -- --filter "label=com.docker.compose.project=${selector%/}" ;;
              */*) set -- --filter "label=com.docker.compose.project=${selector%/*}" --filter "label=com.docker.compose.service=${selector#*/}" ;;
              *) set -- --filter "name=^/?$(printf '%s' "$selector" | sed 's/\./[.]/g')\$" ;;
            esac
            ids=$(call_runtime ps --all --quiet "$@") || return 1
            [ -n "$ids" ] || return 0
            # Built apart, for two braces in a row would be a parameter to SSM.
            format=$(printf '{%s} ' '{.Id}' '{.State.Status}' '{.State.Pid}' '{.HostConfig.RestartPolicy.Name}')
            # shellcheck disable=SC2086
            states=$(call_runtime container inspect --format "${format% }" $ids) || return 1
            [ "$(printf '%s\n' "$states" | grep -Ecx '[0-9a-f]+ [a-z]+ [0-9]+ ?[^ ]*')" = "$(printf '%s\n' "$ids" | wc -l)" ] && printf '%s\n' "$states"
          }
          list_containers() { list_once || list_once; }
          # Podman learns of an exit only from conmon, which dies with the unit.
          is_orphan() { [ "$1" != 0 ] && [ ! -e "$root/proc/$1" ] && [ "$(call_runtime info --format "$(printf '{%s}' '{.Host.ServiceIsRemote}')")" = false ]; } # PID
          # Paused, stopping, restarting or of a new status, a container may sign again.
          is_stopped() { case "$1:$2" in exited:0 | stopped:0 | created:0 | configured:0 | dead:0) ;; *) is_orphan "$2" ;; esac; } # STATUS PID
          has_policy() { printf '%s\n' "$1" | grep -Evxq '|[^ ]+ [^ ]+ [0-9]+ ?(no|never)?'; }
          runtime_fails="${runtime##*/} does not report the state of container $selector: check that it works for the unit's user"
          policy_remains="container $selector has a restart policy, which may start it after a reboot: create it without one"

          # Processes in the unit's cgroup and below it: systemd counts tasks only where the kernel's controller for them is in use.
          processes() {
            for tree in "$root/sys/fs/cgroup/systemd" "$root/sys/fs/cgroup/unified" "$root/sys/fs/cgroup"; do
              [ -d "$tree" ] || continue
              find "$tree" -mindepth 1 -maxdepth 6 -type d ! -name '*.slice' ! -name "$1" -prune -o -type d -name "$1" -print 2>/dev/null
            done | while read -r group; do find "$group" -name cgroup.procs -exec cat {} +; done
          }
          # A client may sign long before its unit is active.
          may_have_launched() {
            case "$(systemctl show -p ActiveState --value "$unit" 2>/dev/null)" in
              active | '') ;;
              activating) case "$(systemctl show -p SubState --value "$unit" 2>/dev/null)" in condition | start-pre | auto-restart*) return 1 ;; esac ;;
              *) return 1 ;;
            esac
          }
          # The unit may have been edited, and then have ended without its container.
          former_may_run() {
            case "$observed" in 'right '[!:]*) ;; *) return 1 ;; esac
            former=$(selector=${observed#right } list_containers) || return 0
            while read -r id status pid _; do
              [ -z "$id" ] || is_stopped "$status" "$pid" || return 0
            done <<FORMER
          $former
          FORMER
            return 1
          }
          # After the stop, a misspelled name would look like a removed container, and a hidden runtime like no container at all.
          if [ -n "$selector" ]; then
            unseen="$unit was active without a container $selector: $declare_container"
            if [ "$observed" != "right $selector" ]; then
              containers=$(list_containers) || containers='' unseen=$runtime_fails
              if [ -n "$containers" ]; then observed="right $selector"
              elif may_have_launched; then observed="wrong $selector"
              elif former_may_run; then obstacle="container ${observed#right }, which $unit launched before, may still run: stop it"
              fi
            fi
            [ "$observed" != "wrong $selector" ] || obstacle=$unseen
          elif [ -z "$obstacle" ]; then
            for process in $(processes "$unit" 2>/dev/null); do
              if is_container_tool "$(readlink "$root/proc/$process/exe" 2>/dev/null | sed 's/ (deleted)$//')"; then observed='wrong :processes'; fi
            done
            [ "$observed" != 'wrong :processes' ] || obstacle="$unit ran a container runtime: $declare_container"
          fi
          printable() { printf '%s' "$1" | tr -cd "][A-Za-z0-9 .,:=@_/()'\$-" | head -c 300; }
          # --- End of the shared block.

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
