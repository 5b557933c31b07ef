import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { writeStoppedSystemctl } from '../../test/support/systemd/stopped-unit.ts';
import type { Client } from './clients.ts';
import type { Stack } from './stack.ts';

interface Usage {
  /** Since the process started. */
  readonly cpuMs: number;
  readonly residentBytes: number;
  /** After a garbage collection. */
  readonly heapBytes: number;
}

interface GuardOptions {
  /** The bundled guard.mjs. */
  readonly program: string;
  readonly folder: string;
  readonly client: Client;
  readonly stack: Stack;
  /** Added to each of its syncs. */
  readonly syncMs?: number;
}

/** Fast polls, so that 300 moves take little time. */
const timing = { pollMs: 100, movingPollMs: 50 };

/** A real guard, with all its files in one folder. */
export class GuardProcess {
  readonly #options: GuardOptions;
  readonly #paths: { readonly keyDir: string; readonly stateDir: string };
  #child: ChildProcess;

  constructor(options: GuardOptions) {
    const { folder, client, stack } = options;
    this.#options = options;
    this.#paths = { keyDir: join(folder, 'keys'), stateDir: join(folder, 'state') };
    for (const path of Object.values(this.#paths)) mkdirSync(path, { mode: 0o700 });
    const config = {
      ...stack.settings,
      chain: { ...client.chain, ...client.settings },
      unit: 'client.service',
      paths: this.#paths,
      timing,
      onControlPlaneLoss: 'hold',
      build: 'bench',
    };
    writeFileSync(join(folder, 'guard.json'), JSON.stringify(config), { mode: 0o600 });
    writeStoppedSystemctl(folder);
    this.#child = this.#spawn();
  }

  #spawn(): ChildProcess {
    const { program, folder, stack, syncMs = 0 } = this.#options;
    const log = openSync(join(folder, 'guard.log'), 'a');
    const PATH = [folder, process.env['PATH']].join(delimiter);
    const child = fork(program, ['--config', join(folder, 'guard.json')], {
      execArgv: ['--expose-gc', '--import', join(import.meta.dirname, 'usage.mjs')],
      env: { ...stack.environment, PATH, BATON_ROOT: folder, BENCH_SYNC_MS: String(syncMs) },
      stdio: ['ignore', log, log, 'ipc'],
    });
    closeSync(log);
    return child;
  }

  /** With SIGKILL, so that the guard cannot tidy up for its successor. */
  async kill(): Promise<void> {
    if (this.#child.kill('SIGKILL')) await once(this.#child, 'exit');
  }

  async restart(): Promise<void> {
    await this.kill();
    this.#child = this.#spawn();
  }

  async readUsage(): Promise<Usage> {
    this.#child.send('usage');
    const [usage] = (await once(this.#child, 'message')) as [Usage];
    return usage;
  }

  /** Counts allocated blocks, so that many small files show. */
  readDisk(): { readonly diskBytes: number; readonly files: number } {
    const files = Object.values(this.#paths)
      .flatMap((path) => readdirSync(path, { recursive: true, withFileTypes: true }))
      .flatMap(
        ({ parentPath, name }) => statSync(join(parentPath, name), { throwIfNoEntry: false }) ?? [],
      );
    return {
      diskBytes: files.reduce((sum, { blocks }) => sum + blocks * 512, 0),
      files: files.length,
    };
  }
}
