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

/**
 * One node: a folder with its own processes under a fake systemd, and its own links to the cloud.
 */

export interface UnitSpec {
  readonly argv: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly restart?: 'no' | 'always';
  readonly bindsTo?: string;
  /** Like `ConditionPathExists=!FILE`. */
  readonly skippedIfExists?: string;
  readonly stopMs?: number;
  /** As in systemd's `Nice=`. */
  readonly nice?: number | undefined;
}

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

/**
 * Guards poll their units twice a second, and starting Node for that would take a core for every
 * dozen of them. So the shell answers `show` if the supervisor has published all its properties.
 */
const systemctlScript = `#!/bin/sh
show_published() {
  . "$BATON_ROOT/run/units/$2"
  if [ -e "$BATON_ROOT/etc/systemd/$2.masked" ]; then LoadState=masked
  elif [ -e "$BATON_ROOT/etc/systemd/$2.json" ]; then LoadState=loaded
  else LoadState=not-found; fi
  IFS=, lines=
  for name in $1; do
    case $name in
      ActiveState | SubState | NRestarts | LoadState) eval "value=\\$$name" ;;
      InvocationID | Condition* | InactiveExitTimestampMonotonic) eval "value=\\$$name" ;;
      Job | Result | ExecMain* | ActiveExitTimestampMonotonic | RemainAfterExit) value= ;;
      *) return 1 ;;
    esac
    lines="$lines$name=$value,"
  done
  printf '%s\\n' $lines
}
if [ "$# $1 $2" = '4 show -p' ] && [ -f "$BATON_ROOT/run/units/$4" ] && show_published "$3" "$4"; then
  exit 0
fi
exec "${process.execPath}" "${join(here, 'systemctl.mjs')}" "$@"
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
    for (const folder of ['bin', 'etc/baton', 'etc/systemd', 'run/baton', 'var/lib/baton', 'log']) {
      mkdirSync(join(this.root, folder), { recursive: true, mode: 0o755 });
    }
    const shim = join(this.root, 'bin', 'systemctl');
    writeFileSync(shim, systemctlScript);
    chmodSync(shim, 0o755);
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

  unit(name: string, spec: UnitSpec): void {
    this.write(`etc/systemd/${name}.json`, JSON.stringify(spec));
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
    return this.#request(verb, unit, '');
  }

  #request(verb: string, unit: string, signal: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const socket = createConnection(join(this.root, 'run', 's'));
      socket.once('error', reject);
      socket.once('connect', () =>
        socket.write(`${JSON.stringify({ verb, unit, properties: [], signal })}\n`),
      );
      socket.once('data', (data: Buffer) => {
        const { code, out } = JSON.parse(data.toString('utf8')) as { code: number; out: string };
        if (code === 0) resolve();
        else reject(new Error(`systemctl ${verb} ${unit}: exit ${code} ${out}`));
      });
    });
  }

  /** Sends SIGKILL to all processes of one unit, like a crash. */
  killUnit(unit: string): Promise<void> {
    return this.#request('kill', unit, 'SIGKILL');
  }

  #groups(): number[] {
    const file = join(this.root, 'run', 'pids.json');
    return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as number[]) : [];
  }

  #signalAll(signal: NodeJS.Signals): void {
    // Signal the supervisor first, or it would restart what is killed.
    this.#supervisor?.kill(signal);
    for (const group of this.#groups()) {
      try {
        process.kill(-group, signal);
      } catch {
        // The group has already exited.
      }
    }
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
