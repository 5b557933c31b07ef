# Baton · inspect
# Looks at a node without changing anything and prints one JSON line: is the validator running, is it masked, is the guard alive, is a key there,
# and what would keep the document `fence` from proving a stop, as far as that can be told before.
# Runs as root on: Linux with systemd 239 or later. Least agent version: 3.3.2746.0 (interpolationType ENV_VAR).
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
          obstacle=null
          words=$(systemctl show -p ExecStart --value "$unit" 2>/dev/null | sed -n '1s/^{ path=[^ ;]* ; argv\[\]=\(.*\) ; ignore_errors=.*/\1/p' | tr -d "\"'\\\\")
          # A document cannot include another, so this reads the command with a copy of the lines in `fence`. A test keeps them equal.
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
                if [ "$hidden" = no ] || starts_one "$@"; then tool=${1##*/}; fi
                ;;
              # Behind these, the runtime talks to the daemon that the fence asks.
              sh | bash | dash | env | exec | sudo | nice | ionice | timeout | taskset | chrt | numactl | stdbuf | setsid | nohup) ;;
              *) hidden=yes ;;
            esac
            shift
          done
          case "$tool: $* " in
            :* | systemd-nspawn:*' --keep-unit '*) ;;
            systemd-nspawn:*) obstacle='"its unit has its container in another unit: add --keep-unit to systemd-nspawn"' ;;
            docker:* | podman:* | nerdctl:*)
              container=$(name_in "$@")
              case "$container" in '' | *[!A-Za-z0-9_.-]*) obstacle='"its unit starts a container that has no name: start it with --name NAME"' ;; esac
              [ "$hidden" = no ] || obstacle='"its unit starts a container behind another program: let ExecStart begin with the runtime"'
              ;;
            *) obstacle='"its unit starts a container whose end cannot be asked for: start it with docker run --name NAME"' ;;
          esac
          command -v flock >/dev/null || obstacle='"flock (util-linux) is not there"'
          left=$(find "$root$keys" -type f 2>/dev/null | wc -l | tr -d ' ')
          printf '{"baton":"inspect","validator":"%s","nonce":"%s","unit":"%s","unitActive":"%s","unitLoad":"%s","guardActive":"%s","keyFiles":%s,"obstacle":%s,"ok":true}\n' \
            "$SSM_Validator" "$SSM_Nonce" "$unit" "$(property "$unit" ActiveState)" "$(property "$unit" LoadState)" "$(property "$guard" ActiveState)" "$left" "$obstacle"
