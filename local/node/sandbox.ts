import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  readdirSync,
  mkdirSync,
  readFileSync,
  writeFileSync,
  rmSync,
} from 'node:fs';
import { createConnection } from 'node:net';
import { delimiter, join } from 'node:path';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { loseContent } from './tmpfs.ts';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import { programFile } from '../../adapters/os/installation.ts';
import type { LocalMachine, ScriptResult } from '../machines.ts';
import { Link } from './link.ts';
import { overrideFolder, sendSignal, unitFolder } from './process-host.ts';
import type { SystemctlResult } from '../systemd/systemctl.ts';
import { formatUnit, type UnitSpec } from './units.ts';

/**
 * One node: a folder with its own processes under the model of systemd, and its own links to the cloud.
 */

export interface SandboxOptions {
  readonly root: string;
  readonly clock: Clock;
  /** The cloud's endpoints, keyed by the SDK's variable, such as AWS_ENDPOINT_URL_KMS. */
  readonly endpoints: Readonly<Record<string, string>>;
  readonly env: Readonly<Record<string, string>>;
}

const here = import.meta.dirname;
// Long enough for a busy machine.
const readyMs = durationMs(30_000);
const maxOutput = 100_000;

const callSupervisor = `exec "${process.execPath}" "${join(here, 'systemctl.mjs')}"`;

/**
 * Guards poll their units twice a second, and starting Node for that would take a core for every
 * dozen of them. So the shell answers `show` and `status` from what the supervisor publishes.
 */
const systemctlScript = `#!/bin/sh
property() {
  case ,$names, in *,"\${1%%=*}",*) printf '%s\\n' "\${1#$hidden}" ;; esac
}
status() {
  [ -n "$names" ] || { printf %s "$1"; exit "$2"; }
}
names= unit= hidden=
case "$# $*" in
  '4 show -p '*) names=$3 unit=$4 ;;
  "5 show -p $3 --value $5") names=$3 unit=$5 hidden='*=' ;;
  "5 status --full --no-pager --lines=0 $5") unit=$5 ;;
esac
[ -f "$BATON_ROOT/run/units/$unit" ] || ${callSupervisor} "$@"
. "$BATON_ROOT/run/units/$unit"
`;

const notifyScript = `#!/bin/sh
case " $* " in *' READY=1 '* | *' --ready '*) ${callSupervisor} notify-ready "$NOTIFY_SOCKET" ;; esac
`;

export class NodeSandbox implements LocalMachine {
  readonly root: string;
  readonly #options: SandboxOptions;
  readonly #links = new Map<string, Link>();
  #supervisor: ChildProcess | null = null;
  /** The units that were started from outside, which start at boot. */
  readonly #enabled = new Set<string>();
  #isPrepared = false;
  #powered = false;
  #destroyed = false;
  #frozen = false;
  #isCut = false;
  #scripts = 0;

  constructor(options: SandboxOptions) {
    this.#options = options;
    this.root = options.root;
  }

  /** Environment of everything that runs on the node. */
  get env(): Record<string, string> {
    const endpoints = Object.fromEntries([...this.#links].map(([name, link]) => [name, link.url]));
    return {
      ...this.#options.env,
      ...endpoints,
      BATON_ROOT: this.root,
      PATH: [join(this.root, 'bin'), process.env['PATH'] ?? ''].join(delimiter),
      HOME: this.root,
    };
  }

  /** Does nothing the second time, so each validator of a shared machine may call it. */
  async prepare(): Promise<void> {
    if (this.#isPrepared) return;
    this.#isPrepared = true;
    for (const folder of [
      'bin',
      'etc/baton',
      unitFolder,
      overrideFolder,
      'run/baton',
      'var/lib/baton',
      'log',
    ]) {
      mkdirSync(join(this.root, folder), { recursive: true, mode: 0o755 });
    }
    this.write('bin/systemctl', systemctlScript, 0o755);
    this.write('bin/systemd-notify', notifyScript, 0o755);
    for (const [name, target] of Object.entries(this.#options.endpoints)) {
      const link = new Link(target);
      await link.start();
      this.#links.set(name, link);
    }
  }

  write(path: string, content: string, mode = 0o644): string {
    const file = join(this.root, path);
    writeFileSync(file, content, { mode });
    chmodSync(file, mode);
    return file;
  }

  /** The end of what a unit has printed. */
  readLastLine(unit: string): string {
    const file = join(this.root, 'log', `${unit}.log`);
    const text = existsSync(file) ? readFileSync(file, 'utf8').trimEnd() : '';
    return text.slice(text.lastIndexOf('\n') + 1);
  }

  unit(name: string, spec: UnitSpec): void {
    this.write(join(unitFolder, name), formatUnit(spec));
  }

  dropIn(unit: string, text: string): void {
    const folder = join(overrideFolder, `${unit}.d`);
    mkdirSync(join(this.root, folder), { recursive: true });
    this.write(join(folder, 'baton.conf'), text);
  }

  async powerOn(): Promise<void> {
    // Remove what a power cut left of the previous supervisor.
    for (const file of ['s', 'pids.json']) rmSync(join(this.root, 'run', file), { force: true });
    // The SDK prefers a profile to keys, and a node must not act as the user who started it.
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('AWS_'));
    const child = spawn(
      process.execPath,
      [programFile('local/node/supervisor.ts'), '--root', this.root],
      {
        env: { ...Object.fromEntries(inherited), ...this.env },
        stdio: ['pipe', 'pipe', 'inherit'],
      },
    );
    this.#supervisor = child;
    child.stdin.on('error', () => undefined);
    await Promise.race([
      once(child.stdout, 'data'),
      this.#options.clock.sleep(readyMs).then(() => {
        throw new Error('the supervisor does not start');
      }),
    ]);
    this.#powered = true;
  }

  /** Powers the machine on after a power cut. As with systemd, a masked unit stays down. */
  async boot(): Promise<void> {
    // On a real machine /run is in memory.
    const keys = join(this.root, 'run', 'baton');
    for (const folder of existsSync(keys) ? readdirSync(keys) : []) loseContent(join(keys, folder));
    await this.powerOn();
    for (const unit of this.#enabled) {
      await this.systemctl('start', unit).catch(logAndReturn(`Starting ${unit}`, undefined));
    }
  }

  systemctl(verb: 'start' | 'stop' | 'mask' | 'unmask', unit: string): Promise<void> {
    if (verb === 'start') this.#enabled.add(unit);
    return this.#request(verb, unit);
  }

  #request(...args: readonly string[]): Promise<void> {
    return new Promise((resolve, reject) => {
      const socket = createConnection(join(this.root, 'run', 's'));
      socket.once('error', reject);
      socket.once('connect', () => socket.write(`${JSON.stringify(args)}\n`));
      socket.once('data', (data: Buffer) => {
        const { exitCode, stderr } = JSON.parse(data.toString('utf8')) as SystemctlResult;
        if (exitCode === 0) resolve();
        else reject(new Error(`systemctl ${args.join(' ')}: exit ${exitCode} ${stderr.trim()}`));
      });
    });
  }

  /** Sends SIGKILL to all processes of one unit, like a crash. */
  killUnit(unit: string): Promise<void> {
    return this.#request('kill', '--signal=SIGKILL', unit);
  }

  #groups(): number[] {
    const file = join(this.root, 'run', 'pids.json');
    return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as number[]) : [];
  }

  #signalAll(signal: NodeJS.Signals): void {
    // Signal the supervisor first, or it would restart what is killed.
    this.#supervisor?.kill(signal);
    for (const group of this.#groups()) sendSignal(-group, signal);
  }

  freeze(): void {
    this.#frozen = true;
    this.#signalAll('SIGSTOP');
  }

  thaw(): void {
    this.#frozen = false;
    this.#signalAll('SIGCONT');
  }

  /** Cuts the node off from the cloud. It keeps working on its chain. */
  cut(): void {
    this.#isCut = true;
    for (const link of this.#links.values()) link.cut();
  }

  heal(): void {
    this.#isCut = false;
    for (const link of this.#links.values()) link.heal();
  }

  reachable(): boolean {
    return this.#powered && !this.#frozen && !this.#isCut;
  }

  state(): 'running' | 'stopped' | 'terminated' {
    if (this.#destroyed) return 'terminated';
    return this.#powered ? 'running' : 'stopped';
  }

  /** Loses the machine permanently. Its folder stays, so that its signatures can be inspected. */
  async destroy(): Promise<void> {
    this.#destroyed = true;
    await this.powerOff();
  }

  async powerOff(): Promise<void> {
    const child = this.#supervisor;
    if (child === null) return;
    this.#signalAll('SIGKILL');
    if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
    rmSync(join(this.root, 'run', 'units'), { recursive: true, force: true });
    this.#supervisor = null;
    this.#powered = false;
    this.#frozen = false;
  }

  run(
    script: string,
    env: Readonly<Record<string, string>>,
    timeoutMs: number,
  ): Promise<ScriptResult> {
    const child = spawn('/bin/sh', ['-c', script], {
      cwd: this.root,
      env: { ...this.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    });
    this.#scripts += 1;
    child.once('close', () => (this.#scripts -= 1));
    const texts = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const) {
      child[name].setEncoding('utf8').on('data', (chunk: string) => {
        texts[name] = (texts[name] + chunk).slice(-maxOutput);
      });
    }
    const finished = new AbortController();
    this.#options.clock
      .sleep(durationMs(timeoutMs), finished.signal)
      .then(() => {
        if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
      })
      .catch(() => undefined);
    return new Promise((resolve) => {
      child.once('error', () => {
        resolve({ exitCode: 127, ...texts });
      });
      child.once('close', (code) => {
        finished.abort();
        resolve({ exitCode: code ?? 137, ...texts });
      });
    });
  }

  /** Resolves when the agent has run the commands that were queued for this machine. */
  async caughtUp(): Promise<void> {
    do await this.#options.clock.sleep(durationMs(1_000));
    while (this.#scripts > 0);
  }

  /** Stops all of this node's processes and links. */
  async close(): Promise<void> {
    await this.powerOff();
    await Promise.all([...this.#links.values()].map((link) => link.close()));
  }
}
