import { appendFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { protect } from '../../../cli/commands/protect/protect.ts';
import { formatError, listLines } from '../../../cli/io/output.ts';
import type { Context } from '../../../cli/operations/context.ts';
import type { SshHost } from '../../../cli/operations/ssh/host.ts';
import { BatonError } from '../../../core/errors.ts';
import { Random } from '../../safety/fuzz/random.ts';
import * as cli from '../../support/cli/cli-harness.ts';
import { path, toHeight, world } from '../../support/cli/hand-over-world.ts';
import {
  connect,
  createProtectContext,
  editFile,
  getKeptFile,
  getKeyFile,
  inFolder,
  installer,
  openRecoveryCopy,
  useProtectWorld,
} from '../../support/cli/protect-world.ts';
import { amber, hubKey, makeKeyFromSeed } from '../../support/core.ts';

/**
 * Disturbs `baton protect` at random, from the preparation of a single node to the shred. The
 * operator does only what the screen says. BATON_SEEDS=FROM-TO selects other seeds.
 */

cli.useCli({ inMemory: true });
useProtectWorld();

const [firstSeed = 1, lastSeed = 24] = process.env['BATON_SEEDS']?.split('-').map(Number) ?? [];
const seeds = Array.from({ length: lastSeed - firstSeed + 1 }, (_, index) => firstSeed + index);
const disturbedRuns = 8;
const maxRuns = disturbedRuns + 3;
const maxSilentMs = 121_000;
const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const never = new Promise<never>(() => undefined);
const saysDown = /NOT signing.*\n.*baton protect hub-1.*\n.*--hand-back/;
const isDown = (): boolean => world.stoppedMs < Infinity && toHeight(world.nowMs) < world.resumesAt;

class Run {
  readonly screen: string[] = [];
  readonly killed = Promise.withResolvers<'killed'>();
  isOver = false;
  isExpired = false;
  lostConnections = 0;
  saysNo = false;
  printedMs = world.nowMs;

  print(line: string): void {
    if (this.isOver) return;
    this.screen.push(line);
    this.printedMs = world.nowMs;
  }

  kill(): void {
    this.isOver = true;
    this.killed.resolve('killed');
  }
}

const watchAnother = async (number: number): Promise<void> => {
  const { publicKey } = makeKeyFromSeed(Buffer.alloc(32, number));
  const chain = { kind: 'cometbft', chainId: 'other-1', publicKey };
  const validators = [
    { id: `other-${number}`, chain, vantages: [{ name: 'rpc', url: 'http://127.0.0.1:1' }] },
  ];
  await cli.baton('apply', cli.file('other.yaml', stringify({ version: 1, validators })), '--yes');
};

const disturbances: Record<string, (run: Run, random: Random) => unknown> = {
  kill: (run) => run.kill(),
  'Ctrl-C': (run) => {
    const kill = vi.spyOn(process, 'kill').mockReturnValue(true);
    process.listeners('SIGINT').at(-1)?.('SIGINT');
    kill.mockRestore();
    run.kill();
  },
  'expired sign-in': (run) => (run.isExpired = true),
  'lost connection': (run, random) => (run.lostConnections = random.pick([1, 2, 5])),
  'failed installer': () => (installer.failsHalfway = true),
  'edited file': () => appendFileSync(path, '# A note\n'),
  'broken file': () => appendFileSync(path, '[\n'),
  'lost identity': () => rmSync(inFolder('hub-1.identity.txt'), { force: true }),
  'changed fleet': (_, random) => watchAnother(random.pick([20, 21, 22, 23])),
  'wrong answer': (run) => (run.saysNo = true),
};
/** None of these may end a run that has stopped the validator. */
const harmless = ['edited file', 'broken file', 'lost identity', 'changed fleet', 'none'];

/** Calls `step` before and after each method of the object, and of the objects in it. */
const intercept = <T extends object>(target: T, step: () => Promise<void>): T =>
  new Proxy(target, {
    get: (_, name) => {
      const value: unknown = Reflect.get(target, name);
      if (typeof value === 'object' && value !== null) return intercept(value, step);
      if (typeof value !== 'function') return value;
      return async (...args: unknown[]) => {
        await step();
        const result: unknown = await value.apply(target, args);
        await step();
        return result;
      };
    },
  });

/** @returns the exit code, which is 1 for any error. */
const runProtect = async (run: Run, onStep: () => unknown, onShred: () => Promise<void>) => {
  const step = async (): Promise<void> => {
    if (!run.isOver) await onStep();
    if (run.isOver) await never;
  };
  const callAws = async (): Promise<void> => {
    await step();
    if (!run.isExpired) return;
    const cause = Object.assign(new Error('expired'), { name: 'ExpiredTokenException' });
    throw new BatonError('LeaseUnreachable', 'the table refused', { cause, fix: 'Sign in again.' });
  };
  const callSsh = async (): Promise<void> => {
    await step();
    if (run.lostConnections === 0) return;
    run.lostConnections -= 1;
    throw new BatonError('SetupFailed', 'the connection is lost', {
      fix: 'Run the command again.',
    });
  };
  const base = createProtectContext();
  const context: Context = {
    ...base,
    records: intercept(base.records, callAws),
    lease: intercept(base.lease, callAws),
    keys: intercept(base.keys, callAws),
    output: { ...base.output, progress: (line) => run.print(line) },
    confirm: async (question) => {
      run.print(question);
      if (question.includes('shred') && !run.saysNo)
        return onShred().then(
          () => true,
          () => false,
        );
      return !run.saysNo;
    },
  };
  const openHost = (destination: string): SshHost => intercept(connect(destination), callSsh);
  const ended = protect(context, cli.hub, { file: path }, openHost).then(
    (result) => ({ text: listLines(result).join('\n'), exitCode: result.exitCode }),
    (error: BatonError) => ({ text: formatError(error.toJSON()), exitCode: 1 }),
  );
  const end = await Promise.race([ended, run.killed.promise]);
  if (end === 'killed') return end;
  run.print(end.text);
  run.isOver = true;
  return end.exitCode;
};

/** A killed run never removes its listeners. */
const restoreListenersAfterTest = (): void => {
  for (const signal of signals) {
    const before = process.listeners(signal);
    onTestFinished(() => {
      for (const listener of process.listeners(signal)) {
        if (!before.includes(listener)) process.off(signal, listener);
      }
    });
  }
};

test.each(seeds)(
  'seed %i ends with one signer and a recovery copy',
  { timeout: 120_000 },
  async (seed) => {
    const random = new Random(seed, 'protect', 0);
    restoreListenersAfterTest();
    editFile(([{ nodes }]) => nodes?.pop());
    const validFile = readFileSync(path, 'utf8');
    let story = '';
    let offline: string | undefined;
    const storeOffline = async (): Promise<void> => {
      offline = await openRecoveryCopy();
    };
    let silentMs = 0;

    for (let count = 0; ; count += 1) {
      expect(count, story).toBeLessThan(maxRuns);
      const run = new Run();
      const name = count < disturbedRuns ? random.pick(Object.keys(disturbances)) : 'none';
      let stepsLeft = random.between(1, random.pick([100, 400, 800]));
      const onStep = (): unknown => {
        if (isDown()) silentMs = Math.max(silentMs, world.nowMs - run.printedMs);
        stepsLeft -= 1;
        return stepsLeft === 0 && disturbances[name]?.(run, random);
      };
      const wasPending = installer.failsHalfway;
      const end = await runProtect(run, onStep, storeOffline);
      const screen = run.screen.join('\n');
      story += `\n$ baton protect   (${name}: ${end})\n${screen}`;
      if (end === 0) break;

      if (isDown()) {
        // A run that ends before it has read the stack leaves the earlier notice standing.
        const hasBegun = screen.includes('/9]');
        const lastWords = name === 'kill' ? screen : screen.split('\n').slice(-3).join('\n');
        expect(hasBegun ? lastWords : story, story).toMatch(saysDown);
        if (!wasPending) expect(harmless, story).not.toContain(name);
      }
      if (end !== 'killed') expect(screen, story).toContain('next:');
      if (screen.includes('ConfigInvalid')) writeFileSync(path, validFile);
    }

    expect(silentMs, story).toBeLessThanOrEqual(maxSilentMs);
    expect(await cli.leases().read(cli.hub), story).toMatchObject({ holder: amber, term: 1 });
    expect(isDown(), story).toBe(false);
    expect(world.resumesAt).toBeGreaterThan(toHeight(world.stoppedMs));
    expect([getKeyFile(), getKeptFile()].filter(existsSync)).toEqual([]);
    expect(offline, story).toBe(hubKey.file);
  },
);
