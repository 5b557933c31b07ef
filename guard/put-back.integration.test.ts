import { cpSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { parseNode } from '../chains/cometbft/config.ts';
import { CometbftDriver } from '../chains/cometbft/driver.ts';
import { Signer, type SignOutcome } from '../chains/cometbft/privval/signer.ts';
import { StateFile } from '../chains/watermark-file.ts';
import type { Lease } from '../core/safety/lease.ts';
import type { NodeReport } from '../core/safety/report.ts';
import { meetsReportCondition } from '../core/safety/sole-writer.ts';
import { durationMs } from '../core/safety/time.ts';
import { amber, leaseOf, v } from '../test/support/core.ts';
import { block, dir, publicKey, seed, useFolder, vote } from '../test/support/privval.ts';
import { VirtualClock } from '../test/support/virtual-clock.ts';
import { guardConfig } from './config.ts';
import { Guard } from './guard.ts';
import { Reporter } from './report.ts';
import { keepTerm } from './term-file.ts';
import { WriterFile } from './writer-file.ts';

/**
 * Files of the guard's folder are put back from a copy of some seconds ago, and it starts again in
 * the same term: nothing is signed twice.
 */

useFolder();

const copyOf = (): string => `${dir}-copy`;
let table: NodeReport | undefined;
let lives = 0;

/**
 * One life of the real guard, killed at its end: it holds the term, and its node asks for these
 * votes, height and block.
 */
const live = async (
  heights: readonly (readonly [number, number])[],
  afterFirst: () => void = () => undefined,
): Promise<SignOutcome[]> => {
  const clock = new VirtualClock();
  const publicText = Buffer.from(publicKey).toString('base64');
  const config = guardConfig.parse({
    validator: v,
    node: amber,
    table: 'baton',
    keyId: 'k',
    unit: 'x.service',
    paths: { keyDir: '/run/baton/x', stateDir: dir },
    build: 'b1',
    chain: {
      kind: 'cometbft',
      chainId: 'c',
      publicKey: publicText,
      socket: 'unix:///s',
      rpc: 'http://127.0.0.1:1',
    },
  });
  const state = new StateFile(join(dir, 'watermark.json'));
  lives += 1;
  const reporter = new Reporter({
    config,
    clock,
    writer: String(lives).padStart(32, '0'),
    memory: new WriterFile({ stateDir: dir, place: 'this boot' }),
    forget: () => {
      state.remove();
    },
    mark: async () => undefined,
    diskFreeBytes: () => 1,
    pause: (signal) => clock.sleep(durationMs(500), signal),
    timeout: () => clock.timeout(config.timing.readTimeoutMs),
    read: async () => table,
    readLease: async () => undefined,
    home: async () => ({ moved: false, settle: async () => undefined }),
    termSeen: () => 0,
    write: async (report, over) => {
      if (!meetsReportCondition(table, over, report.sequence))
        return { outcome: 'refused', found: table };
      table = report;
      return { outcome: 'done', rival: null };
    },
  });
  const node: { signer: Signer | null } = { signer: null };
  const lease: Lease = leaseOf({ watermark: { kind: 'consensus', height: 3, round: 0, step: 3 } });
  const guard = new Guard({
    config,
    clock,
    reporter,
    say: () => undefined,
    keepTerm: (term) => {
      keepTerm(dir, term);
    },
    readLease: async () => lease,
    peekLease: async () => lease,
    openKey: async () => Buffer.from(seed),
    driver: (maySign) =>
      new CometbftDriver({
        config: { ...config, chain: parseNode(config.chain) },
        state,
        clock,
        maySign,
        dial: (of) => {
          if (of.signer instanceof Signer) node.signer = of.signer;
          return {
            connected: true,
            run: () => clock.sleep(durationMs(10_000_000), of.signal).catch(() => undefined),
          };
        },
        fetchJson: async () => ({
          result: { sync_info: { latest_block_height: '5', catching_up: false } },
        }),
      }),
  });
  const stop = new AbortController();
  const running = guard.run(stop.signal);
  const outcomes: SignOutcome[] = [];
  const act = async (): Promise<void> => {
    // The last one is long enough for a guard that has to wait until the one before is surely
    // closed.
    await clock.sleep(durationMs(heights.length > 2 ? 40_000 : 1_000));
    for (const [height, fill] of heights) {
      if (node.signer) {
        outcomes.push(
          node.signer.sign(vote({ height: BigInt(height), blockId: block(fill) }), 'c'),
        );
      }
      if (outcomes.length === 1) afterFirst();
    }
  };
  await clock.run(
    act().finally(() => {
      stop.abort();
    }),
  );
  await clock.run(running);
  return outcomes;
};

const putBack = (...names: string[]): void => {
  for (const name of names) {
    rmSync(join(dir, name), { recursive: true, force: true });
    cpSync(join(copyOf(), name), join(dir, name), { recursive: true, preserveTimestamps: true });
  }
};
const isFile = (name: string): boolean => statSync(join(copyOf(), name)).isFile();

const copy = (): void => {
  rmSync(copyOf(), { recursive: true, force: true });
  cpSync(dir, copyOf(), { recursive: true });
};
const putAllBack = (): void => {
  rmSync(dir, { recursive: true });
  cpSync(copyOf(), dir, { recursive: true, preserveTimestamps: true });
};

/**
 * @param then what becomes of a duty above all others. A guard that stays closed says that a new
 * term is needed.
 */
const expectOnce = async (then: 'signed' | 'closed'): Promise<void> => {
  rmSync(copyOf(), { recursive: true });
  const [again, older, next] = await live([
    [6, 2],
    [5, 2],
    [7, 1],
  ]);
  expect([again?.ok, older?.ok, next?.ok]).toEqual([false, false, then === 'signed']);
  expect(table?.distress ?? '').toMatch(
    then === 'closed' ? /baton (failover|switchover) hub-1/ : '',
  );
};

beforeEach(() => {
  table = undefined;
});

test.each<[string, () => void, 'signed' | 'closed']>([
  ['nothing', () => undefined, 'signed'],
  ['watermark.json', () => putBack('watermark.json'), 'signed'],
  ['term', () => putBack('term'), 'signed'],
  // The report in the table is newer: the folder is taken for that of another machine.
  ['writer.json', () => putBack('writer.json'), 'closed'],
  ['every file', () => putBack(...readdirSync(copyOf()).filter(isFile)), 'closed'],
  ['all of it, over what is there', () => cpSync(copyOf(), dir, { recursive: true }), 'closed'],
  ['the whole folder', putAllBack, 'closed'],
])('%s is put back from a life before: a duty is signed once', async (_, putThemBack, then) => {
  await live([[5, 1]]);
  copy();
  expect(await live([[6, 1]])).toMatchObject([{ ok: true }]);
  putThemBack();
  await expectOnce(then);
});

test.each<[string, () => void, 'signed' | 'closed']>([
  ['watermark.json', () => putBack('watermark.json'), 'signed'],
  ['every file', () => putBack(...readdirSync(copyOf()).filter(isFile)), 'signed'],
  ['all of it, over what is there', () => cpSync(copyOf(), dir, { recursive: true }), 'signed'],
  ['the whole folder', putAllBack, 'closed'],
])(
  '%s is put back as it was since the last report: a duty is signed once',
  async (_, putThemBack, then) => {
    const votes = [
      [5, 1],
      [6, 1],
    ] as const;
    expect(await live(votes, copy)).toMatchObject([{ ok: true }, { ok: true }]);
    putThemBack();
    await expectOnce(then);
  },
);
