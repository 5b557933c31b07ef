import { NumberValueImpl } from '@aws-sdk/util-dynamodb';
import { describe, expect, test, beforeEach } from 'vitest';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import {
  applyWrite,
  enrol,
  phases,
  recordProof,
  reinstate,
  release,
  settle,
  takeOver,
  takeTerm,
  type Lease,
  type LeaseWrite,
  type Phase,
} from '../../../core/safety/lease.ts';
import { amber, attempt, birch, fencing, makeLease, proof, run, t } from '../../support/core.ts';
import {
  createTestClient,
  newValidatorId,
  lossyClient,
  putRaw,
  tableName,
  harness,
  startSilentServer,
} from './harness.ts';

const slot = { kind: 'slot', slot: 4 } as const;
const makeSealedKey = (validator: ValidatorId) => ({
  driven: { validator, term: t(2), claim: run('one') },
  sealed: { node: birch, term: t(2), box: 'Ym94', dataKey: 'a2V5', grantToken: 'g' },
});

/**
 * Each transition as execution `one` sends it in term 2, with the phases of that term in which it
 * must succeed.
 */
const listWrites = (
  validator: ValidatorId,
): { write: LeaseWrite; doneIn: readonly (Phase | 'none')[] }[] => {
  const { driven, sealed } = makeSealedKey(validator);
  const take = (phase: Phase) =>
    takeTerm(fencing({ validator, phase }), {
      claim: run('two'),
      candidate: birch,
      attempt: attempt(`t-${phase}`),
    });
  return [
    {
      write: enrol({
        validator,
        holder: amber,
        evidence: proof({ kind: 'attested', term: t(1) }),
        attempt: attempt('e'),
      }),
      doneIn: ['none'],
    },
    ...phases.map((phase) => ({ write: take(phase), doneIn: [phase] })),
    {
      write: recordProof(driven, { evidence: proof({ watermark: slot }), attempt: attempt('p') }),
      doneIn: ['FENCING'],
    },
    {
      write: release(driven, { candidate: birch, sealed, watermark: slot, attempt: attempt('r') }),
      doneIn: ['FENCED'],
    },
    {
      write: takeOver(
        { ...driven, phase: 'FENCED' },
        { claim: run('two'), candidate: amber, attempt: attempt('o') },
      ),
      doneIn: ['FENCED'],
    },
    { write: settle(driven, { attempt: attempt('s') }), doneIn: ['RELEASED'] },
    {
      write: reinstate(driven, {
        holder: amber,
        sealed: { ...sealed, node: amber, term: t(3) },
        watermark: slot,
        attempt: attempt('i'),
      }),
      doneIn: ['FENCING', 'FENCED'],
    },
  ];
};

const transitions = 10;
const makeSettle = (validator: ValidatorId): LeaseWrite =>
  settle(makeSealedKey(validator).driven, { attempt: attempt('s') });
const makeTakeTerm = (validator: ValidatorId, name: string): LeaseWrite =>
  takeTerm(makeLease({ validator }), {
    claim: run(name),
    candidate: birch,
    attempt: attempt(`${name}/TakeTerm/1`),
  });

const putLease = (validator: ValidatorId, item: Record<string, unknown>): Promise<void> =>
  putRaw(harness, `lease#${validator}`, item);

let store: LeaseStore;

const matrixTests = (): void => {
  /**
   * Applies one write to one stored item in both DynamoDB and core, and returns their common
   * outcome.
   */
  const compareWithCore = async (write: LeaseWrite, before: Lease | undefined): Promise<string> => {
    if (before) await putRaw(harness, `lease#${before.validator}`, before);
    const expected = applyWrite(before, write);
    const about = `${write.transition} (${write.attempt}) on ${before ? `${before.phase} ${before.term} ${before.claim}` : 'nothing'}`;
    expect(await store.write(write), about).toEqual(expected);
    expect(await store.read(write.validator), `${about}: what is stored then`).toEqual(
      expected.outcome === 'done' ? expected.lease : before,
    );
    return expected.outcome === 'done' ? (expected.earlier ? 'earlier' : 'done') : expected.outcome;
  };

  test.each(['none', ...phases] as const)(
    'every transition on %s has the outcome that core and the design specify',
    async (phase) => {
      for (let index = 0; index < transitions; index += 1) {
        const validator = newValidatorId();
        const { write, doneIn } = listWrites(validator)[index] as ReturnType<
          typeof listWrites
        >[number];
        const { sealed } = makeSealedKey(validator);
        const before =
          phase === 'none' ? undefined : fencing({ validator, phase, evidence: proof(), sealed });
        expect(await compareWithCore(write, before)).toBe(
          doneIn.includes(phase) ? 'done' : 'refused',
        );
      }
    },
  );
  test.each(phases)(
    'on %s of another claim or term, only a matching TakeTerm succeeds',
    async (phase) => {
      for (let index = 0; index < transitions; index += 1) {
        const write = (validator: ValidatorId) =>
          (listWrites(validator)[index] as ReturnType<typeof listWrites>[number]).write;
        const other = newValidatorId();
        const later = newValidatorId();
        const sooner = newValidatorId();
        const { expect: expected, transition } = write(other);
        const fits =
          transition === 'TakeTerm' && !expected.absent && expected.phases.includes(phase);
        expect(
          await compareWithCore(
            write(other),
            fencing({ validator: other, phase, claim: run('other') }),
          ),
        ).toBe(fits ? 'done' : 'refused');
        expect(
          await compareWithCore(write(later), fencing({ validator: later, phase, term: t(3) })),
        ).toBe('refused');
        expect(
          await compareWithCore(write(sooner), fencing({ validator: sooner, phase, term: t(1) })),
        ).toBe('refused');
      }
    },
  );
  test('in every transition, a refused write whose attempt is already stored counts as done earlier', async () => {
    for (let index = 0; index < transitions; index += 1) {
      const validator = newValidatorId();
      const { write } = listWrites(validator)[index] as ReturnType<typeof listWrites>[number];
      expect(
        await compareWithCore(write, fencing({ validator, term: t(9), attempt: write.attempt })),
      ).toBe('earlier');
    }
  });
};

const wakeUpTests = (): void => {
  test('a wake-up signal changes one field, and does not invalidate an earlier read', async () => {
    const validator = newValidatorId();
    const before = makeLease({ validator });
    await putLease(validator, before);
    expect(await store.sendWakeSignal(validator, '0123456789abcdef')).toBe(true);
    expect(await store.read(validator)).toEqual({ ...before, call: '0123456789abcdef' });
    expect(await store.peek(validator)).toEqual({ ...before, call: '0123456789abcdef' });
    expect(await store.write(makeTakeTerm(validator, 'one'))).toMatchObject({
      outcome: 'done',
      lease: { term: 2, version: 2, call: '0123456789abcdef' },
    });
  });
  test('a wake-up signal does not create a lease', async () => {
    const validator = newValidatorId();
    expect(await store.sendWakeSignal(validator, '0123456789abcdef')).toBe(false);
    expect(await store.read(validator)).toBeUndefined();
  });
};

const lostReplyTests = (): void => {
  test("the SDK's retry finds that a write whose response was lost is done", async () => {
    const validator = newValidatorId();
    await putLease(validator, makeLease({ validator }));
    const { client, sent } = lossyClient(3);
    expect(
      await new LeaseStore({ client, table: tableName }).write(makeTakeTerm(validator, 'one')),
    ).toMatchObject({
      outcome: 'done',
      earlier: true,
      lease: { term: 2, version: 2, claim: 'one' },
    });
    expect(sent()).toBe(2);
  });
  test('without a retry the outcome is unknown, and repeating the write reports it as done earlier', async () => {
    const validator = newValidatorId();
    await putLease(validator, makeLease({ validator }));
    const { client } = lossyClient(1);
    const lossy = new LeaseStore({ client, table: tableName });
    expect((await lossy.write(makeTakeTerm(validator, 'one'))).outcome).toBe('unknown');
    expect(await lossy.write(makeTakeTerm(validator, 'one'))).toMatchObject({
      outcome: 'done',
      earlier: true,
      lease: { term: 2, version: 2 },
    });
  });
  test('the retry is refused if another execution has taken the next term', async () => {
    const validator = newValidatorId();
    await putLease(validator, makeLease({ validator }));
    const next = takeTerm(fencing({ validator }), {
      claim: run('two'),
      candidate: amber,
      attempt: attempt('two'),
    });
    const { client, sent } = lossyClient(3, () => store.mustWrite(next));
    const found = await new LeaseStore({ client, table: tableName }).write(
      makeTakeTerm(validator, 'one'),
    );
    expect(found).toMatchObject({
      outcome: 'refused',
      found: { term: 3, version: 3, claim: 'two' },
    });
    expect(await store.read(validator)).toEqual(found.outcome === 'refused' ? found.found : null);
    expect(sent()).toBe(2);
  });
};

const unreachableTests = (): void => {
  test('a refused connection is unknown, not a refusal', async () => {
    const client = createTestClient('http://127.0.0.1:9');
    const unreachable = new LeaseStore({ client, table: tableName });
    expect((await unreachable.write(makeSettle(newValidatorId()))).outcome).toBe('unknown');
    await expect(unreachable.read(newValidatorId())).rejects.toMatchObject({
      code: 'LeaseUnreachable',
    });
    await expect(unreachable.mustWrite(makeSettle(newValidatorId()))).rejects.toMatchObject({
      code: 'LeaseUnreachable',
    });
    client.destroy();
  });
  test('a request that gets no response is unknown, after a timeout or an abort', async () => {
    const endpoint = await startSilentServer();
    const hasty = createTestClient(endpoint, 1, 100);
    const patient = createTestClient(endpoint, 1, 60_000);
    expect(
      (
        await new LeaseStore({ client: hasty, table: tableName }).write(
          makeSettle(newValidatorId()),
        )
      ).outcome,
    ).toBe('unknown');
    const waiting = new LeaseStore({ client: patient, table: tableName });
    expect(
      (await waiting.write(makeSettle(newValidatorId()), AbortSignal.timeout(100))).outcome,
    ).toBe('unknown');
    await expect(waiting.read(newValidatorId(), AbortSignal.timeout(100))).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      cause: { name: 'AbortError' },
    });
    hasty.destroy();
    patient.destroy();
  });
  test('a missing table is unknown', async () => {
    expect(
      (await new LeaseStore({ ...harness, table: 'elsewhere' }).write(makeSettle(newValidatorId())))
        .outcome,
    ).toBe('unknown');
  });
};

const invalidTests = (): void => {
  test.each([
    ['a phase that does not exist', { phase: 'OPEN' }],
    ['a term as text', { term: 'two' }],
    ['a term too large to be exact', { term: 90_071_992_547_409_930_000n }],
    ['a term that JavaScript cannot hold', { term: NumberValueImpl.from('9007199254740993.5') }],
    ['no holder', { holder: undefined }],
    ['a holder that is not a machine id', { holder: 'amber' }],
    ['the lease of another validator', { validator: 'v-other' }],
  ])('%s is rejected by reads and writes', async (_, changed) => {
    const validator = newValidatorId();
    await putLease(validator, {
      ...fencing({ validator, phase: 'HELD' }),
      ...changed,
    });
    await expect(store.read(validator)).rejects.toMatchObject({
      name: 'LeaseInvalid',
      code: 'LeaseInvalid',
    });
    expect(await store.write(makeSettle(validator))).toMatchObject({
      outcome: 'unknown',
      cause: { code: 'LeaseInvalid' },
    });
    await expect(store.mustWrite(makeSettle(validator))).rejects.toMatchObject({
      code: 'LeaseInvalid',
    });
  });
  test('a successful write to an unreadable item is not reported as done', async () => {
    const validator = newValidatorId();
    await putLease(validator, {
      ...fencing({ validator, phase: 'RELEASED' }),
      needs: ['owner'],
    });
    expect(await store.write(makeSettle(validator))).toMatchObject({
      outcome: 'unknown',
      cause: { code: 'LeaseInvalid' },
    });
  });
  test("a stale term's error names the execution that owns the new term", async () => {
    const validator = newValidatorId();
    await putLease(validator, fencing({ validator, term: t(5), claim: run('other') }));
    await expect(store.mustWrite(makeSettle(validator))).rejects.toMatchObject({
      code: 'StaleTerm',
      message: expect.stringMatching(`${validator}.* 5 .*FENCING.*other.*${amber}`) as string,
    });
    await expect(store.mustWrite(makeSettle(newValidatorId()))).rejects.toMatchObject({
      code: 'StaleTerm',
    });
  });
};

const contentionTests = (): void => {
  test('of 64 concurrent attempts to take a term, one wins and the rest are refused', async () => {
    const validator = newValidatorId();
    await putLease(validator, makeLease({ validator }));
    const results = await Promise.all(
      Array.from({ length: 64 }, (_, index) => store.write(makeTakeTerm(validator, `x-${index}`))),
    );
    const winners = results.flatMap((result) => (result.outcome === 'done' ? [result.lease] : []));
    expect(winners.length).toBe(1);
    expect(results.filter(({ outcome }) => outcome === 'refused').length).toBe(63);
    expect(await store.read(validator)).toEqual({ ...winners[0], term: 2, version: 2 });
  });
  test('64 copies of one write take effect once, and each copy reports done', async () => {
    const validator = newValidatorId();
    await putLease(validator, makeLease({ validator }));
    const results = await Promise.all(
      Array.from({ length: 64 }, () => store.write(makeTakeTerm(validator, 'one'))),
    );
    expect(results.filter((result) => result.outcome === 'done' && !result.earlier).length).toBe(1);
    expect(results.filter((result) => result.outcome === 'done' && result.earlier).length).toBe(63);
    expect(await store.read(validator)).toMatchObject({ term: 2, version: 2 });
  });
};

export const leaseTests = (): void => {
  beforeEach(() => {
    store = new LeaseStore(harness);
  });
  describe('transitions', matrixTests);
  describe('wake-up signals', wakeUpTests);
  describe('lost responses', lostReplyTests);
  describe('no response', unreachableTests);
  describe('invalid items', invalidTests);
  describe('contention', contentionTests);
};
