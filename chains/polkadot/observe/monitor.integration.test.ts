import { beforeEach, describe, expect, test } from 'vitest';
import type { ConditionType } from '../../../core/config/health.ts';
import { listUnknownChecks } from '../../../core/health/checks.ts';
import type { HealthMemory, HealthReading } from '../../../core/health/reading.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import {
  encodeNumber,
  findAccount,
  genesisHash,
  pointsMode,
  pointsPrefix,
} from '../../../test/system/chains/fakes/polkadot/relay-rpc.ts';
import {
  getStash,
  ScriptedRelay,
} from '../../../test/system/chains/fakes/polkadot/scripted-relay.ts';
import { SharedCache } from '../../shared/rpc/round-cache.ts';
import { readMonitor } from '../../../test/support/health-reader.ts';
import { polkadotMonitor } from './monitor.ts';
import { activeEra, disabledValidators, queuedKeys } from '../protocol/storage.ts';

const own = getStash(0);
const listStashes = (from: number, until: number): string[] =>
  Array.from({ length: until - from }, (_, index) => getStash(from + index));
const configure = (stash: string) => ({
  ...makeConfig(),
  chain: { kind: 'polkadot', genesisHash, stash },
});

let relay: ScriptedRelay;
let memory: HealthMemory;
let nowMs: number;
const open = new Set<ConditionType>();
beforeEach(() => {
  relay = new ScriptedRelay();
  memory = {};
  nowMs = 0;
  open.clear();
});

/** Takes a reading each minute, and returns the last. */
const read = async (minutes = 1): Promise<HealthReading> => {
  relay.finalized += 10;
  nowMs += 60_000;
  const reading = await readMonitor(polkadotMonitor, {
    config: configure(own),
    endpoint: relay.open(),
    memory,
    open,
    nowMs,
  });
  memory = reading.memory;
  for (const [type, condition] of Object.entries(reading.conditions)) {
    if (condition) open.add(type as ConditionType);
    else open.delete(type as ConditionType);
  }
  return minutes > 1 ? read(minutes - 1) : reading;
};
const setPoints = (getPoints: (stash: string) => number): void => {
  relay.getStorage = (key) => {
    if (key === pointsMode) return '0x02';
    const points = findAccount(pointsPrefix, key) ? getPoints(`0x${key.slice(-64)}`) : 0;
    return points === 0 ? null : `0x${encodeNumber(points)}`;
  };
};
const count = (method: string): number => relay.requests.filter((name) => name === method).length;

test('a healthy validator raises nothing', async () => {
  setPoints((stash) => (stash === own ? 5_000 : 4_000));
  const reading = await read(2);
  expect(reading).toMatchObject({
    status: 'active',
    summary: wording('100', '000', '002'),
    gauges: { bitfieldRatio: 1, eraPoints: 5_000, rewardsRatio: 5_000 / 4_002, inNextSet: 1 },
  });
  expect([...open]).toEqual([]);
  expect(count('state_queryStorageAt')).toBe(1);
});

test('100 validators send the requests of one', async () => {
  setPoints(() => 4_000);
  await read();
  const alone = relay.requests.splice(0).length;
  const endpoint = relay.open(new SharedCache());
  await Promise.all(
    listStashes(0, 100).map((stash) =>
      readMonitor(polkadotMonitor, { config: configure(stash), endpoint, memory: {}, open, nowMs }),
    ),
  );
  expect(relay.requests).toHaveLength(alone);
});

describe('bitfields', () => {
  test('four minutes without any raise nothing, five do, and five good ones clear it', async () => {
    relay.hasBitfield = (_, stash) => stash !== own;
    await read(4);
    expect([...open]).toEqual([]);
    expect((await read()).conditions.MissingDuties?.message).toEqual(wording('15'));
    relay.hasBitfield = () => true;
    await read(4);
    expect([...open]).toEqual(['MissingDuties']);
    await read();
    relay.hasBitfield = (_, stash) => stash !== own;
    await read();
    expect([...open]).toEqual([]);
  });

  test("a loss across the network is the chain's fault", async () => {
    const few = new Set(listStashes(1, 181));
    relay.hasBitfield = (_, stash) => few.has(stash);
    const { conditions } = await read(6);
    expect([...open]).toEqual(['ChainDegraded']);
    expect(conditions.ChainDegraded?.message).toContain('only 30 %');
    relay.hasBitfield = () => true;
    await read();
    expect([...open]).toEqual([]);
  });

  test('a validator that owes none downloads no block, and its points are not evaluated', async () => {
    relay.listParaIndices = () => [1, 2, 3];
    setPoints((stash) => (stash === own ? 20 : 4_000));
    expect((await read()).summary).toEqual(wording('20', '993'));
    expect([open.size, count('chain_getBlock')]).toEqual([0, 0]);
  });
});

test('lagging finality degrades the chain from 20 blocks until it is below 10', async () => {
  const states: boolean[] = [];
  for (relay.lag of [19, 20, 10, 9]) states.push(Boolean((await read()).conditions.ChainDegraded));
  expect(states).toEqual([false, true, true, false]);
});

describe('points', () => {
  test.each([
    ['below half of its group and the average', 1_900, 4_000, 4_000, true],
    ['in a group with idle cores', 2_100, 2_200, 9_000, false],
    ['in a very busy group', 3_000, 9_000, 4_000, false],
    ['early in the session', 0, 1_000, 1_000, undefined],
  ])('%s', async (_, points, groupPoints, otherPoints, isLow) => {
    relay.listParaIndices = (_session, size) => Array.from({ length: size }, (_, index) => index);
    const group = new Set(listStashes(1, 5));
    setPoints((stash) => {
      if (stash === own) return points;
      return group.has(stash) ? groupPoints : otherPoints;
    });
    const condition = (await read()).conditions.LowRewards;
    expect(condition === undefined ? undefined : condition !== null).toBe(isLow);
  });

  test("are the era's on a chain with its own staking", async () => {
    // Era 1,500, encoded by @polkadot/types with Polkadot's metadata.
    const stored: Readonly<Record<string, string>> = {
      [activeEra]: '0xdc0500000100a8da769b010000',
      '0x5f3e4907f716ac89b6347d15ececedca80cc6574281671b299c1727d7ac68cab2afde62be4cd7e45dc050000': `0x4c04000008${own.slice(2)}64000000${getStash(1).slice(2)}e8030000`,
    };
    relay.listValidators = () => listStashes(0, 2);
    relay.listParaIndices = () => null;
    relay.getAuthor = () => own;
    relay.getStorage = (key) => stored[key] ?? null;
    expect((await read()).gauges).toMatchObject({ eraPoints: 100, rewardsRatio: 100 / 550 });
  });

  test('a refused query leaves the alert and the rest of the reading as they are', async () => {
    setPoints((stash) => (stash === own ? 0 : 4_000));
    await read();
    relay.refused.add('state_queryStorageAt');
    const reading = await read(12);
    expect([reading.status, [...open]]).toEqual(['active', ['LowRewards']]);
    expect(listUnknownChecks(reading.checks ?? {})).toEqual(['rewards']);
    relay.refused.clear();
    expect(listUnknownChecks((await read()).checks ?? {})).toEqual([]);
  });
});

test('follows a validator out of the set and back', async () => {
  relay.listValidators = (session) => listStashes(session === 12 || session === 13 ? 1 : 0, 600);
  const states: unknown[] = [];
  for (let session = 10; session <= 14; session += 1) {
    relay.finalized = session * 2_400;
    const { status, gauges } = await read();
    states.push([status, gauges.inNextSet, ...open]);
  }
  expect(states).toEqual([
    ['active', 1],
    ['active', 0, 'LeavingSet'],
    ['inactive', 0, 'NotInSet'],
    ['pending', 1, 'NotInSet'],
    ['active', 1],
  ]);
});

test("reads the next session's set once in a session", async () => {
  const answer = relay.answer.bind(relay);
  const keys: unknown[] = [];
  relay.answer = (method, params) => {
    keys.push((params as unknown[])[0]);
    return answer(method, params);
  };
  await read(3);
  expect(keys.filter((key) => key === queuedKeys)).toHaveLength(1);
});

test.each([
  [0, 100_000, 'slashed', ['Slashed']],
  [0, 0, 'active', ['Jailed']],
  [1, 100_000, 'active', []],
])(
  'an offence of validator %i with severity %i leaves it %s',
  async (index, severity, status, types) => {
    relay.getStorage = (key) =>
      key === disabledValidators ? `0x04${encodeNumber(index)}${encodeNumber(severity)}` : null;
    expect([(await read()).status, [...open]]).toEqual([status, types]);
  },
);

test.each([
  [disabledValidators, ['status', 'slashing']],
  [queuedKeys, ['seat']],
  [activeEra, ['rewards']],
  ['chain_getBlock', ['duties', 'network']],
])('a malformed response to %s leaves only %j unknown', async (query, unknown) => {
  const answer = relay.answer.bind(relay);
  relay.answer = (method, params) =>
    [method, ...(params as unknown[])].includes(query) ? '0x0407' : answer(method, params);
  expect(listUnknownChecks((await read()).checks ?? {})).toEqual(unknown);
});
