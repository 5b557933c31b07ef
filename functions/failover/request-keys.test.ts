import { describe, expect, test } from 'vitest';
import { parseRequestText } from '../../core/compat/stored-request.ts';
import { buildMoveStart } from '../../core/failover/requests/batch.ts';
import { appendProtocols } from '../../core/guard/builds.ts';
import { digestSettings } from '../../core/guard/settings-digest.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { makeBatch, proposeMove } from '../../test/support/batch.ts';
import {
  amber,
  birch,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  run,
  t,
  v,
} from '../../test/support/core.ts';
import { FakeWorld } from '../../test/support/deps.ts';
import { call } from '../../test/support/failover.ts';
import { assess } from './assess.ts';
import { assess as contract } from './contract.ts';
import { describeKeyRisk } from './request-keys.ts';
import { requestApproval } from './request-approval.ts';

const toKey = (digit: number): string => `0x${String(digit).repeat(96)}`;
const configWith = (digits: number[]) =>
  makeConfig({
    chain: {
      kind: 'ethereum',
      mode: 'signer',
      publicKeys: digits.map(toKey),
      genesisValidatorsRoot: `0x${'0'.repeat(64)}`,
    },
  });

const nameInTerm = async (world: FakeWorld, held: number[]) => {
  const box = 'Ym94';
  world.lease = makeLease({
    sealed: { node: amber, term: t(1), box, dataKey: 'a2V5', grantToken: 'g' },
  });
  const item = { term: 1, id: box, box, further: [], keys: { publicKeys: held.map(toKey) } };
  await world.records.writeTermKeys({ validator: v, node: amber }, item);
};

const nameInReport = async (world: FakeWorld, held: number[]) => {
  const earlier = configWith(held);
  await world.records.past.savePrevious(earlier, world.config);
  const digest = digestSettings({ ...earlier, onControlPlaneLoss: 'stop', keyId: 'key-1' });
  world.reports.set(amber, makeReport({ build: appendProtocols('test', digest) }));
};

describe.each(['failover', 'switchover', 'drain'] as const)('the request for a %s', (kind) => {
  /** The stored keys are 1 and 4. */
  const readRisk = async (held: number[], active: number[] | null, name = nameInTerm) => {
    const world = new FakeWorld();
    world.silent.clear();
    const cause = { kind: 'operator', by: robin, reason: 'New disk' } as const;
    const batch = makeBatch({ moves: [proposeMove(world.config)], nowMs: world.clock.epochMs() });
    await world.records.batches.store(batch);
    const start = buildMoveStart(batch, batch.moves[0]!);
    const input =
      kind === 'drain'
        ? { ...start.input, execution: start.name }
        : { validator: v, execution: run('one'), kind, to: birch, cause };
    const assessment = contract.output.parse(await call(world, assess, input));
    if (assessment.decision !== 'proceed') throw new Error(assessment.code);

    world.config = configWith([1, 4]);
    await name(world, held);
    const base = world.deps();
    const findActiveKeys = async () => active && new Set(active.map(toKey));
    world.deps = () => ({ ...base, chains: { ...base.chains, findActiveKeys } });
    const { plan, planHash } = assessment;
    const request = { purpose: 'approval', plan, planHash, seconds: 900, token: 'token' } as const;
    const { approvalId } = await call(world, requestApproval, request);
    return parseRequestText(world.approvals.get(approvalId)?.sentence ?? '')?.risk;
  };

  test('names the keys that come and go, also if the term is from before 0.5.0', async () => {
    const risk = await readRisk([1, 2, 3], [2]);
    expect(risk?.match(/0x\d/g)).toEqual(['0x2', '0x3', '0x4']);
    expect(risk).toMatchSnapshot();
    expect(await readRisk([1, 2, 3], [2], nameInReport)).toBe(risk);
  });

  test('calls no key inactive if no vantage responds', async () => {
    expect(await readRisk([1, 2, 4], null)).toMatchSnapshot();
  });

  test('says nothing if the holder has the stored keys', async () => {
    expect(await readRisk([4, 1], [1])).toBeUndefined();
  });
});

describe('an approval covers only the changes that its request names', () => {
  const signal = new AbortController().signal;
  const cause = { kind: 'operator', by: robin, reason: 'New disk' } as const;

  test('a list has room for a few', async () => {
    const world = new FakeWorld();
    world.config = configWith([1, 4]);
    await nameInTerm(world, [1, 2]);
    const base = world.deps();
    const { records } = world;
    const [stored, label] = [await records.readConfig(v), await records.vaults.readLabel(v)];
    const held = await records.readLastTermKeys({ validator: v, node: amber }, 1);
    const configs = Array.from({ length: 10 }, (_, index) => ({
      ...world.config,
      id: validatorId.parse(`pool-${index}`),
    }));
    const fleet = {
      ...base,
      lease: { ...base.lease, read: async () => world.lease },
      records: {
        ...records,
        readConfig: async (id: string) => ({
          ...stored,
          config: configs.find((one) => one.id === id),
        }),
        readLastTermKeys: async () => held,
        vaults: { readLabel: async () => label },
      },
    } as unknown as typeof base;
    const batch = makeBatch({ moves: configs.map((config) => proposeMove(config)), nowMs: 0 });
    const request = { config: world.config, plan: { cause } as Plan, batch };
    const { text, shownKeys } = await describeKeyRisk(fleet, request, signal);
    expect(Object.keys(shownKeys)).toEqual(text.match(/pool-\d/g));
    expect(Object.keys(shownKeys).length).toBeLessThan(configs.length);
  });

  test('the request to lower the watermark names them too', async () => {
    const world = new FakeWorld();
    world.config = configWith([1, 4]);
    await nameInTerm(world, [1]);
    const plan = { cause, lower: {} } as Plan;
    const request = { config: world.config, plan, batch: undefined };
    const { text, shownKeys } = await describeKeyRisk(world.deps(), request, signal);
    expect([text.match(/0x\d/g), Object.keys(shownKeys)]).toEqual([['0x4'], [v]]);
  });
});
