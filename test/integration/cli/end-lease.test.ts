import { beforeEach, describe, expect, test } from 'vitest';
import { itemKeys, putItem } from '../../../adapters/aws/stores/items.ts';
import { endLease } from '../../../cli/operations/retire/end-lease.ts';
import { fenceByCommand } from '../../../cli/operations/nodes/fence.ts';
import { isEnded, release } from '../../../core/safety/lease.ts';
import { createHoldState, onRead } from '../../../core/safety/right-to-sign.ts';
import { durationMs, monotonicMs } from '../../../core/safety/time.ts';
import { createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import {
  chainSignedBy,
  enrolKey,
  powerOff,
  readLease,
  run,
  runGuard,
} from '../../support/cli/admission-harness.ts';
import {
  alive,
  client,
  createTestContext,
  hub,
  records,
  set,
  useCli,
} from '../../support/cli/cli-harness.ts';
import {
  alex,
  amber,
  attempt,
  birch,
  fencing,
  hubKey,
  proof,
  makeReport,
} from '../../support/core.ts';

useCli({ inMemory: true });
beforeEach(() => {
  chainSignedBy();
});

const stop = (...more: string[]) => run('retire', 'hub-1', '--stop', '--yes', ...more);
const destroyed = ['--attest', 'The provider destroyed the machine and its disk on Monday.'];

/** A context whose clock advances while a command sleeps. */
const timedContext = () => {
  const context = createTestContext(createSilentOutput(() => undefined));
  let nowMs = 0;
  const sleep = context.clock.sleep.bind(context.clock);
  Object.assign(context.clock, {
    monotonicMs: () => nowMs,
    sleep: (ms: number) => {
      nowMs += ms;
      return sleep(durationMs(ms));
    },
  });
  return context;
};
const retirement = async () => {
  await run('retire', 'hub-1', '--yes');
  const retired = await records().past.retirement(hub);
  if (!retired) throw new Error('not retired');
  return retired;
};

test('a guard that relinquishes ends the lease, and cannot sign after a reboot', async () => {
  await enrolKey('hub-1');
  await runGuard();
  expect([await stop(), await stop()]).toEqual(['ok', 'ok']);
  const lease = await readLease();
  expect(lease).toMatchObject({ term: 2, phase: 'FENCED', evidence: { kind: 'relinquished' } });
  expect(lease?.sealed).toBeUndefined();
  const booted = createHoldState(amber, { relinquished: 0, highestTermSeen: 0 });
  const timing = { leaseMs: durationMs(15_000), stopMs: durationMs(3_000) };
  expect(onRead(booted, { sentMs: monotonicMs(0), lease }, timing).action).toBe('stay-closed');
});

test('a machine that is off gives no proof; once it boots, the same command finishes', async () => {
  await enrolKey('hub-1');
  await runGuard();
  powerOff();
  expect(await stop()).toBe('HolderNotFenced');
  expect(await readLease()).toMatchObject({ term: 2, phase: 'FENCING' });
  await runGuard();
  expect(await stop()).toBe('ok');
  expect(await readLease()).toMatchObject({ term: 2, phase: 'FENCED' });
});

test('a holder that a failover has fenced needs no new proof, and that failover releases nothing', async () => {
  await enrolKey('hub-1');
  const fenced = fencing({ phase: 'FENCED', evidence: proof({ kind: 'powered-off' }) });
  await putItem({ client, table: 'baton' }, itemKeys.lease(hub), fenced, null);
  expect(await stop()).toBe('ok');
  const late = release(fenced, { candidate: birch, attempt: attempt('late') });
  expect((await timedContext().lease.write(late)).outcome).toBe('refused');
  expect(isEnded(await readLease())).toBe(true);
});

test('the vote in the proof of the last failover stays recorded', async () => {
  await enrolKey('hub-1');
  const vote = { kind: 'consensus', height: 101, round: 0, step: 2 } as const;
  const evidence = proof({ kind: 'stopped', node: birch, watermark: vote });
  await putItem(
    { client, table: 'baton' },
    itemKeys.lease(hub),
    { ...(await readLease()), evidence },
    null,
  );
  await runGuard();
  await stop();
  expect(await records().votes.read(hub)).toEqual([{ node: birch, watermark: vote }]);
});

test('export-state refuses once the key has gone to another id', async () => {
  await enrolKey('hub-1');
  await retirement();
  await runGuard();
  await stop();
  expect(await enrolKey('hub-2')).toBe('ok');
  expect(await run('export-state', 'hub-1', '--format', 'cometbft')).toBe('KeyInUse');
});

test('a validator that is restored during the prompt keeps its lease', async () => {
  await enrolKey('hub-1');
  const retired = await retirement();
  await run('undo', 'hub-1', '--yes');
  await expect(endLease(timedContext(), retired)).rejects.toMatchObject({ code: 'PlanChanged' });
  expect(await readLease()).toMatchObject({ term: 1, phase: 'HELD' });
});

test.each([
  [['relinquished', 'lapsed'], true, 'lapsed'],
  [['relinquished', 'lapsed'], false, 'HolderNotFenced'],
  [['relinquished'], true, 'HolderNotFenced'],
])(
  'with evidence %j and a silent guard that is armed: %s, time gives %s',
  async (evidence, armed, expected) => {
    const assumptions = evidence.includes('lapsed')
      ? { lapsed: 'The clocks run within the drift.' }
      : {};
    expect(
      await enrolKey('hub-1', hubKey, {
        policy: { approvers: ['role/approver'], evidence, assumptions },
      }),
    ).toBe('ok');
    await records().writeReport(makeReport({ armed }));
    const context = timedContext();
    const result = await endLease(context, await retirement()).then(
      (lease) => lease.evidence?.kind,
      (error: Error) => error.name,
    );
    expect(result).toBe(expected);
    expect(context.clock.monotonicMs()).toBeGreaterThan(15_000);
  },
);

describe('a statement', () => {
  test('counts only from a second operator', async () => {
    await enrolKey('hub-1');
    expect(await stop(...destroyed)).toBe('ApproverNotAllowed');
    expect((await readLease())?.phase).toBe('HELD');
    set({ caller: alex });
    expect(await stop('--attest', 'gone')).toBe('InputInvalid');
    expect(await run('retire', 'hub-1', ...destroyed)).toBe('InputInvalid');
    expect(await stop(...destroyed)).toBe('ok');
    expect((await readLease())?.evidence).toMatchObject({ kind: 'attested', by: alex });
  });

  test('counts from the same operator if the stack has SingleOperator, and is marked', async () => {
    await enrolKey('hub-1');
    set({ stack: { parameters: () => Promise.reject(new Error('no answer')) } });
    expect(await stop(...destroyed)).toBe('ApproverNotAllowed');
    set({ stack: { parameters: async () => ({ SingleOperator: 'true' }) } });
    expect(await stop(...destroyed)).toBe('ok');
    expect((await readLease())?.evidence?.how).toBe(`Self-attested: ${destroyed[1]}`);
  });

  test('is refused while the chain shows the signatures of a holder whose guard is silent', async () => {
    await enrolKey('hub-1');
    await retirement();
    set({ caller: alex });
    chainSignedBy(hubKey);
    expect(await stop(...destroyed)).toBe('HolderSigns');
    expect(isEnded(await readLease())).toBe(false);
  });

  test('is refused while the guard reports', async () => {
    await enrolKey('hub-1');
    await retirement();
    set({ caller: alex });
    alive([amber]);
    expect(await stop(...destroyed)).toBe('HolderSigns');
    expect(isEnded(await readLease())).toBe(false);
  });
});

test.each([
  [{}, 'stopped'],
  [{ tasks: 1 }, 'HolderNotFenced'],
  [{ nonce: '0'.repeat(32) }, 'HolderNotFenced'],
])('the fence command of an administrator with output %j gives %s', async (change, expected) => {
  await enrolKey('hub-1');
  const retired = await retirement();
  const sent: { term: number; nonce: string }[] = [];
  const verified = {
    unit: 'gaiad.service',
    unitActive: 'inactive',
    unitMasked: true,
    guardActive: 'inactive',
    tasks: 0,
    keyFiles: 0,
    watermark: null,
    writer: null,
  };
  const fence = {
    sendOnce: async ({ term, nonce }: (typeof sent)[number]) => String(sent.push({ term, nonce })),
    result: async () => ({
      outcome: 'done',
      output: { baton: 'fence', validator: hub, ok: true, ...verified, ...sent[0], ...change },
    }),
  };
  const admin = timedContext();
  const result = await endLease(admin, retired, {
    stop: fenceByCommand(admin, async () => fence as never),
  }).then(
    (lease) => lease.evidence?.kind,
    (error: Error) => error.name,
  );
  expect([result, sent.length]).toEqual([expected, 1]);
});
