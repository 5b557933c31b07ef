import {
  appendFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { parentPort } from 'node:worker_threads';
import { UnitDefinition } from '../../../local/systemd/definition.ts';
import { runSystemctl, type SystemctlResult } from '../../../local/systemd/systemctl.ts';
import { Systemd } from '../../../local/systemd/systemd.ts';

/**
 * The model of systemd for each `FakeNode`. It has its own thread, because a test blocks while its
 * script runs. A test arranges a unit through files named state/UNIT.TRAIT:
 *
 * - `unit`, `masked`, `transient`: its definition. It runs from the first call of `systemctl`.
 * - `stubborn`, `immortal`: its process ignores SIGTERM, or SIGKILL.
 * - `nomask`, `unkillable`: that command fails.
 * - `unready`: its process never tells systemd that it is ready.
 * - `stateless`: a query of its ActiveState times out.
 * - `tasks`, `sub`, `pid`, `status`: what systemd shows instead.
 */

type Systemctl = (args: readonly string[]) => SystemctlResult;

/** Time stands still, so a caller that has to wait gives up. */
const timedOut: SystemctlResult = { exitCode: 124, stdout: '', stderr: '' };

const boot = (root: string, version: number): Systemctl => {
  const getPath = (unit: string, trait: string): string => join(root, 'state', `${unit}.${trait}`);
  const has = (unit: string, trait: string): boolean => existsSync(getPath(unit, trait));
  const read = (unit: string, trait: string): string | undefined =>
    has(unit, trait) ? readFileSync(getPath(unit, trait), 'utf8').trimEnd() : undefined;
  const readUnit = (unit: string): UnitDefinition => {
    if (has(unit, 'masked')) return UnitDefinition.masked;
    const text = read(unit, 'unit');
    const path = `/run/systemd/${has(unit, 'transient') ? 'transient' : 'system'}/${unit}`;
    return text === undefined ? UnitDefinition.missing : new UnitDefinition([{ path, text }]);
  };
  const systemd: Systemd = new Systemd({
    version,
    boot: 1,
    after: () => undefined,
    nowMs: () => 0,
    exists: (path) => existsSync(join(root, path)),
    readUnit,
    setMask: (unit, isMasked) => {
      const isBlocked = has(unit, 'nomask') || existsSync(join(root, 'etc/systemd/system', unit));
      if (!isMasked) rmSync(getPath(unit, 'masked'), { force: true });
      else if (!isBlocked) writeFileSync(getPath(unit, 'masked'), '');
      return has(unit, 'masked') === isMasked;
    },
    spawn: ({ unit, isMain, onExit, onReady }) => {
      if (!isMain || readUnit(unit).get('Type') === 'oneshot') onExit(0);
      else if (!has(unit, 'unready')) onReady();
      return {
        pid: Number(read(unit, 'pid') ?? 7),
        signal: (name) => {
          if (!has(unit, name === 'SIGKILL' ? 'immortal' : 'stubborn')) onExit(name);
        },
      };
    },
    getProperties: (unit) => ({
      ...(has(unit, 'tasks') && { TasksCurrent: read(unit, 'tasks') ?? '' }),
      ...(has(unit, 'sub') && { SubState: read(unit, 'sub') ?? '' }),
    }),
  });
  for (const file of readdirSync(join(root, 'state'))) {
    if (file.endsWith('.unit')) systemd.enqueue('start', file.replace(/\.unit$/, ''));
  }
  return (args) => {
    const [verb = ''] = args;
    const unit = args.at(-1) ?? '';
    if (['start', 'stop', 'kill'].includes(verb)) {
      appendFileSync(join(root, 'state/log'), `${verb} ${unit}\n`);
    }
    if (verb === 'kill' && has(unit, 'unkillable')) {
      return {
        exitCode: 1,
        stdout: '',
        stderr: `Failed to kill unit ${unit}: Connection timed out\n`,
      };
    }
    if (has(unit, 'stateless') && args.some((arg) => arg.includes('ActiveState'))) return timedOut;
    let result = timedOut;
    runSystemctl(systemd, args, (reply) => (result = reply));
    return verb === 'status'
      ? { ...result, stdout: read(unit, 'status') ?? result.stdout }
      : result;
  };
};

const nodes = new Map<string, Systemctl>();
const server = createServer((socket) => {
  let text = '';
  socket.on('error', () => undefined);
  socket.setEncoding('utf8').on('data', (chunk: string) => {
    text += chunk;
    if (!text.endsWith('\n')) return;
    const [root = '', version, ...args] = text.trimEnd().split('\t');
    if (!existsSync(root)) return void socket.destroy();
    const systemctl = nodes.get(root) ?? boot(root, Number(version));
    nodes.set(root, systemctl);
    const { exitCode, stdout, stderr } = systemctl(args);
    socket.end(`${stdout}\0${stderr}\0${exitCode}\0`);
  });
}).listen(0, '127.0.0.1', () => parentPort?.postMessage((server.address() as AddressInfo).port));
