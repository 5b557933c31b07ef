import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FakeNode } from './fake-node.ts';

/** docker and podman on a `FakeNode`. test/system/rig/containers.rig.test.ts runs the real ones. */

export interface FakeContainer {
  readonly name: string;
  /** `lost` is reported as running, with a process that this machine does not have. */
  readonly status?: string;
  readonly policy?: string;
  /** `PROJECT/SERVICE` */
  readonly compose?: string;
  /** Each user, and each DOCKER_HOST, has containers of its own. */
  readonly store?: string;
}

export type RuntimeFault = 'daemon-down' | 'inspect-fails' | 'cannot-kill' | 'cannot-update';

/**
 * The container ignores SIGTERM, so `stop` works only with a grace time of 0. A paused container
 * dies when it is thawed.
 */
const runtimeScript = String.raw`state="$BATON_ROOT/state"
store="$state/containers/$(printenv DOCKER_HOST || printenv FAKE_USER || echo root)"
fail() { echo "Error: $1" >&2; exit 1; }
[ ! -e "$state/slow" ] || /bin/sleep 2
[ ! -e "$state/daemon-down" ] || fail 'cannot connect'
load() { read -r name status policy project service <"$store/$1" || fail "no such container $1"; }
save() { echo "$name $status $policy $project $service" >"$store/.$$" && mv "$store/.$$" "$store/$1"; }
for id; do :; done
case "$*" in
  'ps --all --quiet --filter '*)
    for id in $(ls "$store" 2>/dev/null); do
      load "$id"
      for filter; do
        case "$filter" in
          name=*) echo "/$name" | grep -Eq "$(echo "$filter" | cut -c 6-)" || continue 2 ;;
          label=*) [ "$filter" = "label=com.docker.compose.project=$project" ] || [ "$filter" = "label=com.docker.compose.service=$service" ] || continue 2 ;;
        esac
      done
      echo "$id"
    done ;;
  'container inspect --format {{.Id}} {{.State.Status}} {{.State.Pid}} {{.HostConfig.RestartPolicy.Name}} '*)
    [ ! -e "$state/inspect-fails" ] || fail 'storage is locked'
    shift 4
    for id; do
      load "$id"
      case "$status" in exited | created | restarting) pid=0 ;; *) pid=1 ;; esac
      if [ "$status" = lost ]; then status=running pid=9999999; fi
      echo "$id $status $pid $policy"
    done ;;
  'update --restart=no '*) [ ! -e "$state/cannot-update" ] || fail 'unknown flag: --restart'; load "$id"; policy=no; save "$id" ;;
  'kill '* | 'stop -t 0 '*)
    [ ! -e "$state/cannot-kill" ] || fail 'did not receive an exit event'
    load "$id"
    case "$1:$status" in *:lost) ;; *:paused) touch "$state/killed-$id" ;; kill:restarting) fail 'is restarting' ;; *) status=exited; save "$id" ;; esac ;;
  'unpause '*) load "$id"; if [ -e "$state/killed-$id" ]; then status=exited; else status=running; fi; save "$id" ;;
  'rm --force '*) load "$id"; rm "$store/$id" ;;
  'info --format {{.Host.ServiceIsRemote}}') if [ "$(basename "$0")" = podman ]; then echo false; else fail 'no field Host'; fi ;;
  *) fail "unknown command: $*" ;;
esac`;

const systemdRunScript = String.raw`while [ "$1" != -- ]; do
  case "$1" in
    --property=User=*) export "FAKE_USER=$(echo "$1" | cut -d = -f 3)" ;;
    --property=Environment=*) export $(echo "$1" | cut -d = -f 3-) ;;
  esac
  shift
done
shift
exec "$@"`;

export const installRuntimes = (node: FakeNode, containers: readonly FakeContainer[]): void => {
  for (const name of ['docker', 'podman']) node.program(name, runtimeScript);
  node.inProc('1', { exe: '/sbin/init' });
  node.program('systemd-run', systemdRunScript);
  mkdirSync(join(node.root, 'state/containers'), { recursive: true });
  containers.forEach((container, index) => {
    const { name, status = 'running', policy = 'no', compose = '', store = 'root' } = container;
    const folder = join(node.root, 'state/containers', store);
    mkdirSync(folder, { recursive: true });
    writeFileSync(
      join(folder, `c0ffee${index}`),
      `${name} ${status} ${policy} ${compose.replace('/', ' ')}\n`,
    );
  });
};

/** The names of the containers that can sign now, or after a reboot. */
export const listSigners = (node: FakeNode): string[] =>
  readdirSync(join(node.root, 'state/containers'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'utf8').split(' '))
    .filter(([, status = '', policy]) => !['exited', 'created'].includes(status) || policy !== 'no')
    .map(([name = '']) => name);
