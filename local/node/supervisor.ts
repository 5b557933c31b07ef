import { spawn, type ChildProcess } from 'node:child_process';
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { durationMs } from '../../core/safety/time.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { lowerPriority } from '../priority.ts';

/**
 * A fake systemd for one sandbox node: units with restart, BindsTo, mask, and kill by process
 * group. It exits with its parent.
 */

const unitSchema = z.strictObject({
  argv: z.array(z.string()).min(1),
  env: z.record(z.string(), z.string()).prefault({}),
  restart: z.enum(['no', 'always']).prefault('no'),
  bindsTo: z.string().optional(),
  skippedIfExists: z.string().optional(),
  stopMs: z.number().int().min(1).prefault(2_000),
  nice: z.number().int().min(1).max(19).optional(),
});
type UnitFile = z.infer<typeof unitSchema>;

interface Unit {
  readonly name: string;
  child: ChildProcess | null;
  active: 'active' | 'activating' | 'inactive' | 'failed';
  restarts: number;
  startedUs: number;
  condition: { readonly isMet: boolean; readonly atUs: number };
  wanted: boolean;
  pgid: number | null;
}

const { root = '' } = parseArgs({ options: { root: { type: 'string' } } }).values;
const folder = join(root, 'etc', 'systemd');
const logs = join(root, 'log');
const pidFile = join(root, 'run', 'pids.json');
const units = new Map<string, Unit>();
const restartMs = durationMs(300);
const pollMs = durationMs(20);

const getUnit = (name: string): Unit => {
  const unit = units.get(name) ?? {
    name,
    child: null,
    active: 'inactive' as const,
    restarts: 0,
    startedUs: 0,
    condition: { isMet: false, atUs: 0 },
    wanted: false,
    pgid: null,
  };
  units.set(name, unit);
  return unit;
};
const readUnitFile = (name: string): UnitFile | null => {
  const file = join(folder, `${name}.json`);
  return existsSync(file) ? unitSchema.parse(JSON.parse(readFileSync(file, 'utf8'))) : null;
};
const maskPath = (name: string): string => join(folder, `${name}.masked`);
const isMasked = (name: string): boolean => existsSync(maskPath(name));

const isGroupAlive = (pgid: number | null): boolean => {
  if (pgid === null) return false;
  try {
    process.kill(-pgid, 0);
    return true;
  } catch {
    return false;
  }
};
const killGroup = (unit: Unit, signal: NodeJS.Signals): void => {
  if (unit.pgid === null || !isGroupAlive(unit.pgid)) return;
  try {
    process.kill(-unit.pgid, signal);
  } catch {
    // The group exited in between.
  }
};
const savePids = (): void => {
  // Write atomically, because other processes may read it at any time.
  writeFileSync(
    `${pidFile}.new`,
    JSON.stringify([...units.values()].flatMap(({ pgid }) => (pgid === null ? [] : [pgid]))),
  );
  renameSync(`${pidFile}.new`, pidFile);
};

const getStateProperties = (unit: Unit): Record<string, string> => ({
  ActiveState: unit.active,
  SubState: subStates[unit.active],
  NRestarts: String(unit.restarts),
  InvocationID: unit.startedUs === 0 ? '' : String(unit.startedUs).padStart(32, '0'),
  InactiveExitTimestampMonotonic: String(unit.startedUs),
  ConditionResult: unit.condition.isMet ? 'yes' : 'no',
  ConditionTimestampMonotonic: String(unit.condition.atUs),
});

/** Also publishes the state as shell variables, for the sandbox's `systemctl`. */
const setState = (unit: Unit, state: Unit['active']): void => {
  unit.active = state;
  const file = join(root, 'run', 'units', unit.name);
  const assignments = Object.entries(getStateProperties(unit)).map((pair) => pair.join('='));
  writeFileSync(`${file}.new`, `${assignments.join(' ')}\n`);
  renameSync(`${file}.new`, file);
};

const onExit = async (unit: Unit, code: number | null): Promise<void> => {
  unit.child = null;
  const shouldRestart = (): boolean => unit.wanted && readUnitFile(unit.name)?.restart === 'always';
  const finalState = unit.wanted && code !== 0 ? 'failed' : 'inactive';
  setState(unit, shouldRestart() ? 'activating' : finalState);
  for (const other of units.values()) {
    if (other.wanted && readUnitFile(other.name)?.bindsTo === unit.name) await stop(other);
  }
  if (!shouldRestart()) return;
  await systemClock.sleep(restartMs);
  if (!unit.wanted || unit.child !== null) return;
  unit.restarts += 1;
  if (!launch(unit)) setState(unit, finalState);
};

const launch = (unit: Unit): boolean => {
  const file = readUnitFile(unit.name);
  if (!file || isMasked(unit.name)) return false;
  const isMet = file.skippedIfExists === undefined || !existsSync(file.skippedIfExists);
  unit.condition = { isMet, atUs: Math.ceil(systemClock.monotonicMs() * 1_000) };
  if (!isMet) {
    setState(unit, unit.active === 'failed' ? 'failed' : 'inactive');
    // A skipped start counts as a success.
    return true;
  }
  unit.startedUs = unit.condition.atUs;
  const log = openSync(join(logs, `${unit.name}.log`), 'a');
  const [program = '', ...args] = file.argv;
  const child = spawn(program, args, {
    cwd: root,
    env: { ...process.env, ...file.env },
    stdio: ['ignore', log, log],
    detached: true,
  });
  closeSync(log);
  if (child.pid !== undefined && file.nice !== undefined) lowerPriority(child.pid, file.nice);
  unit.child = child;
  unit.pgid = child.pid ?? null;
  setState(unit, 'active');
  savePids();
  child.once('error', () => {
    void onExit(unit, 127);
  });
  child.once('exit', (code) => {
    void onExit(unit, code);
  });
  return true;
};

const start = async (unit: Unit): Promise<boolean> => {
  if (unit.active === 'active') return true;
  const dependency = readUnitFile(unit.name)?.bindsTo;
  if (dependency !== undefined && !(await start(getUnit(dependency)))) return false;
  unit.wanted = true;
  return launch(unit);
};

const stop = async (unit: Unit): Promise<void> => {
  unit.wanted = false;
  const limit = Math.ceil((readUnitFile(unit.name)?.stopMs ?? 2_000) / pollMs);
  killGroup(unit, 'SIGTERM');
  for (let poll = 0; poll < limit && isGroupAlive(unit.pgid); poll += 1) {
    await systemClock.sleep(pollMs);
  }
  killGroup(unit, 'SIGKILL');
  for (let poll = 0; poll < 100 && isGroupAlive(unit.pgid); poll += 1) {
    await systemClock.sleep(pollMs);
  }
  setState(unit, 'inactive');
};

/** Like `try-restart`: a stopped unit stays down, and a masked one is refused. */
const restartRunning = async (unit: Unit): Promise<boolean> => {
  if (isMasked(unit.name)) return false;
  if (unit.active !== 'active') return true;
  await stop(unit);
  for (let poll = 0; poll < 100 && unit.child !== null; poll += 1) await systemClock.sleep(pollMs);
  return start(unit);
};

/** A masked unit has no command, as with systemd. */
const formatExecStart = ({ name }: Unit): string => {
  const argv = isMasked(name) ? undefined : readUnitFile(name)?.argv;
  return argv === undefined
    ? ''
    : `{ path=${argv[0] ?? ''} ; argv[]=${argv.join(' ')} ; ignore_errors=no ; pid=0 }`;
};

const subStates = {
  active: 'running',
  activating: 'auto-restart',
  inactive: 'dead',
  failed: 'failed',
};

const getLoadState = (name: string): string => {
  if (isMasked(name)) return 'masked';
  return readUnitFile(name) ? 'loaded' : 'not-found';
};

const show = (
  unit: Unit,
  { properties, named }: { properties: readonly string[]; named: boolean },
): string => {
  const values: Record<string, string> = {
    ...getStateProperties(unit),
    LoadState: getLoadState(unit.name),
    TasksCurrent: isGroupAlive(unit.pgid) ? '1' : '0',
    MainPID: String(unit.child?.pid ?? 0),
    ControlGroup: '',
    ExecStart: formatExecStart(unit),
  };
  return properties.map((name) => `${named ? `${name}=` : ''}${values[name] ?? ''}`).join('\n');
};

const request = z.strictObject({
  verb: z.string(),
  unit: z.string().regex(/^[A-Za-z0-9@._-]{1,120}$/),
  properties: z.array(z.string()),
  signal: z.string(),
  named: z.boolean().prefault(false),
});

/** Returns the exit code and output that systemctl would. */
const serve = async (command: z.infer<typeof request>): Promise<{ code: number; out: string }> => {
  const unit = getUnit(command.unit);
  // Publishes a unit that has never run, too.
  setState(unit, unit.active);
  switch (command.verb) {
    case 'start':
      return { code: (await start(unit)) ? 0 : 1, out: '' };
    case 'stop':
      await stop(unit);
      return { code: 0, out: '' };
    case 'try-restart':
      return { code: (await restartRunning(unit)) ? 0 : 1, out: '' };
    case 'mask':
      writeFileSync(maskPath(unit.name), '');
      return { code: 0, out: '' };
    case 'unmask':
      rmSync(maskPath(unit.name), { force: true });
      return { code: 0, out: '' };
    case 'kill':
      killGroup(unit, (command.signal || 'SIGTERM') as NodeJS.Signals);
      return { code: 0, out: '' };
    case 'is-active':
      return { code: unit.active === 'active' ? 0 : 3, out: unit.active };
    case 'show':
      return { code: 0, out: show(unit, command) };
    default:
      return { code: 1, out: `Unknown command verb ${command.verb}` };
  }
};

const endAll = async (): Promise<void> => {
  for (const unit of units.values()) unit.wanted = false;
  await Promise.all([...units.values()].map(stop));
  process.exit(0);
};

for (const name of ['etc/systemd', 'log', 'run/units'])
  mkdirSync(join(root, name), { recursive: true });
savePids();
createServer((socket) => {
  let text = '';
  socket.setEncoding('utf8');
  socket.on('error', () => undefined);
  socket.on('data', (chunk: string) => {
    text += chunk;
    if (!text.includes('\n')) return;
    const parsed = request.safeParse(JSON.parse(text));
    const pending = parsed.success
      ? serve(parsed.data)
      : Promise.resolve({ code: 1, out: 'bad request' });
    pending.then(
      (result) => socket.end(JSON.stringify(result)),
      (error: unknown) => socket.end(JSON.stringify({ code: 1, out: `failed: ${String(error)}` })),
    );
  });
}).listen(join(root, 'run', 's'), () => {
  process.stdout.write('ready\n');
});
// The parent holds the other end of stdin. However the parent exits, everything here stops too.
process.stdin.resume();
process.stdin.once('end', () => {
  void endAll();
});
// Each unit has its own process group, so a terminal's signals reach only this process.
for (const name of ['SIGINT', 'SIGHUP', 'SIGTERM']) process.on(name, () => void endAll());
