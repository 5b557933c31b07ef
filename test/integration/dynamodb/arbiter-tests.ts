import { describe, expect, test } from 'vitest';
import { ArbiterStore } from '../../../adapters/aws/stores/arbiter.ts';
import { MemberStore } from '../../../adapters/aws/stores/members.ts';
import type { Member } from '../../../core/guard/member.ts';
import {
  applyClaim,
  applyClose,
  applyOpen,
  buildClaim,
  type Arbiter,
  type DutyClaim,
} from '../../../core/safety/arbiter.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { amber, attempt, birch, t } from '../../support/core.ts';
import {
  createTestClient,
  newValidatorId,
  lossyClient,
  putRaw,
  tableName,
  harness,
  startSilentServer,
} from './harness.ts';

const consensus = (height: number, round: number, step: number): Watermark => ({
  kind: 'consensus',
  height,
  round,
  step,
});
const slot = (value: number): Watermark => ({ kind: 'slot', slot: value });
const makeClaim = (
  validator: ValidatorId,
  duty: Watermark,
  options: { content?: string; node?: NodeId; signature?: string } = {},
): DutyClaim =>
  buildClaim({
    validator,
    node: options.node ?? amber,
    duty,
    claimed: {
      content: (options.content ?? 'a').repeat(64),
      signature: options.signature ?? 'QQ==',
      time: { seconds: '7', nanos: 8 },
    },
  });

// Checks that values are compared as numbers, not text: 9 is below 10.
const watermarks: readonly Watermark[] = [
  ...[9, 10].flatMap((height) =>
    [2, 10].flatMap((round) => [1, 3].map((step) => consensus(height, round, step))),
  ),
  consensus(Number.MAX_SAFE_INTEGER, 2_147_483_647, 3),
  slot(9),
  slot(10),
  slot(11),
];

const equivalenceTests = (): void => {
  const compareWithCore = async (
    before: Arbiter | undefined,
    claim: DutyClaim,
  ): Promise<string> => {
    const store = new ArbiterStore(harness);
    if (before) await putRaw(harness, `arbiter#${claim.validator}`, before);
    const expected = applyClaim(before, claim);
    expect(await store.claim(claim), JSON.stringify({ before, claim })).toEqual(expected);
    expect(await store.read(claim.validator)).toEqual(
      expected.outcome === 'won' ? expected.item : before,
    );
    return expected.outcome;
  };
  const makeArbiter = (
    validator: ValidatorId,
    watermark: Watermark,
    phase: Arbiter['phase'] = 'open',
  ): Arbiter => ({
    validator,
    phase,
    watermark,
    claimed: { content: 'a'.repeat(64), signature: 'Qg==', time: null, signer: birch },
    version: 7,
    attempt: attempt('before'),
  });
  test("every duty against every watermark, in core's order", async () => {
    const outcomes: string[] = [];
    for (const stored of watermarks) {
      const row = watermarks.map((duty) => {
        const validator = newValidatorId();
        return compareWithCore(makeArbiter(validator, stored), makeClaim(validator, duty));
      });
      outcomes.push(...(await Promise.all(row)));
    }
    expect(Object.groupBy(outcomes, String)).toMatchObject({
      won: { length: 39 },
      repeat: { length: 12 },
      refused: { length: 93 },
    });
  });
  test('every vote against every vote in the same lane', async () => {
    const votes: Watermark[] = [3, 4, 5].flatMap((source) =>
      [4, 5, 10].map((target) => ({ kind: 'eip3076', slot: 0, source, target }) as const),
    );
    const outcomes: string[] = [];
    for (const stored of [...votes, slot(9)]) {
      const row = [...votes, slot(10)].map(async (duty) => {
        const validator = newValidatorId();
        const lane = '0xabvote';
        const before = { ...makeArbiter(validator, stored), lane };
        await putRaw(harness, `arbiter#${validator}#${lane}`, before);
        const claim = { ...makeClaim(validator, duty), lane };
        const expected = applyClaim(before, claim);
        const store = new ArbiterStore(harness);
        expect(await store.claim(claim), JSON.stringify({ before, claim })).toEqual(expected);
        expect(await store.read(validator, undefined, lane)).toEqual(
          expected.outcome === 'won' ? expected.item : before,
        );
        return expected.outcome;
      });
      outcomes.push(...(await Promise.all(row)));
    }
    expect(Object.groupBy(outcomes, String)).toMatchObject({
      won: { length: 19 },
      repeat: { length: 9 },
      refused: { length: 72 },
    });
  });
  test('a claim in one lane leaves the others alone, and a claim without a lane is refused', async () => {
    const store = new ArbiterStore(harness);
    const validator = newValidatorId();
    for (const lane of ['ablock', 'bblock']) {
      await store.open({ validator, lane, startingWatermark: slot(4), attempt: attempt('open') });
    }
    expect((await store.claim({ ...makeClaim(validator, slot(9)), lane: 'ablock' })).outcome).toBe(
      'won',
    );
    expect(
      (await store.claim({ ...makeClaim(validator, slot(5), { content: 'b' }), lane: 'bblock' }))
        .outcome,
    ).toBe('won');
    expect(await store.claim(makeClaim(validator, slot(10)))).toEqual({
      outcome: 'refused',
      found: undefined,
    });
    expect(
      await store.close({ validator, lane: 'ablock', attempt: attempt('close') }),
    ).toMatchObject({
      outcome: 'done',
      item: { lane: 'ablock', phase: 'closed' },
    });
    expect(
      (await store.claim({ ...makeClaim(validator, slot(6), { content: 'c' }), lane: 'bblock' }))
        .outcome,
    ).toBe('won');
  });
  test('a closed arbiter, a claim with different content, and a missing arbiter', async () => {
    const validators = [
      newValidatorId(),
      newValidatorId(),
      newValidatorId(),
      newValidatorId(),
    ] as const;
    expect(
      await compareWithCore(
        makeArbiter(validators[0], consensus(9, 0, 3), 'closed'),
        makeClaim(validators[0], consensus(10, 0, 1)),
      ),
    ).toBe('refused');
    expect(
      await compareWithCore(
        makeArbiter(validators[1], consensus(9, 0, 3), 'closed'),
        makeClaim(validators[1], consensus(9, 0, 3)),
      ),
    ).toBe('refused');
    expect(
      await compareWithCore(
        makeArbiter(validators[2], consensus(9, 0, 3)),
        makeClaim(validators[2], consensus(9, 0, 3), { content: 'b' }),
      ),
    ).toBe('refused');
    expect(await compareWithCore(undefined, makeClaim(validators[3], consensus(9, 0, 3)))).toBe(
      'refused',
    );
  });
};

const openingTests = (): void => {
  test('it opens once, at its starting watermark, and closes once, with its last duty', async () => {
    const validator = newValidatorId();
    const store = new ArbiterStore(harness);
    const opening = { validator, startingWatermark: consensus(10, 0, 3), attempt: attempt('open') };
    const closing = { validator, attempt: attempt('close') };
    expect(await store.close(closing)).toEqual({ outcome: 'refused', found: undefined });
    expect(await store.open(opening)).toEqual(applyOpen(undefined, opening));
    const first = await store.read(validator);
    expect(await store.open(opening)).toEqual(applyOpen(first, opening));
    expect(await store.open({ ...opening, attempt: attempt('again') })).toEqual({
      outcome: 'refused',
      found: first,
    });
    expect((await store.claim(makeClaim(validator, consensus(11, 0, 1)))).outcome).toBe('won');
    const claimed = await store.read(validator);
    expect(await store.close(closing)).toEqual(applyClose(claimed, closing));
    const closed = await store.read(validator);
    expect(closed).toEqual({ ...claimed, phase: 'closed', version: 3, attempt: 'close' });
    expect(await store.close({ validator, attempt: attempt('other') })).toEqual({
      outcome: 'done',
      item: closed,
      earlier: true,
    });
    expect(await store.claim(makeClaim(validator, consensus(11, 0, 1)))).toEqual({
      outcome: 'refused',
      found: closed,
    });
    expect(await store.claim(makeClaim(validator, consensus(99, 0, 1)))).toEqual({
      outcome: 'refused',
      found: closed,
    });
    expect(
      (
        await store.open({
          ...opening,
          attempt: attempt('anew'),
          startingWatermark: consensus(99, 0, 3),
        })
      ).outcome,
    ).toBe('refused');
  });
};

const raceTests = (): void => {
  const opened = async (): Promise<{ validator: ValidatorId; store: ArbiterStore }> => {
    const validator = newValidatorId();
    const store = new ArbiterStore(harness);
    await store.open({
      validator,
      startingWatermark: consensus(10, 0, 3),
      attempt: attempt('open'),
    });
    return { validator, store };
  };
  test('of 20 different claims for one duty, one wins and no other signature is returned', async () => {
    const { validator, store } = await opened();
    const contents = [...'0123456789abcdef'].map((content) =>
      makeClaim(validator, consensus(11, 0, 2), { content, signature: `QQ${content}=` }),
    );
    const outcomes = await Promise.all(
      [...contents, ...contents.slice(0, 4)].map((claim) => store.claim(claim)),
    );
    const given = outcomes.flatMap((outcome) =>
      outcome.outcome === 'won' || outcome.outcome === 'repeat' ? [outcome.claimed.signature] : [],
    );
    expect(outcomes.filter(({ outcome }) => outcome === 'won').length).toBe(1);
    expect(outcomes.filter(({ outcome }) => outcome === 'unknown').length).toBe(0);
    expect(new Set(given).size).toBe(1);
    expect(await store.read(validator)).toMatchObject({
      version: 2,
      claimed: { signature: given[0] },
    });
  });
  test('of 20 claims for the same message, one wins and all get its signature', async () => {
    const { validator, store } = await opened();
    const claims = Array.from({ length: 20 }, (_, index) =>
      makeClaim(validator, consensus(11, 0, 2), {
        node: `i-0000000${10 + index}` as NodeId,
        signature: `QQ${String.fromCodePoint(65 + index)}=`,
      }),
    );
    const outcomes = await Promise.all(claims.map((claim) => store.claim(claim)));
    expect(outcomes.map(({ outcome }) => outcome).sort()).toEqual([
      ...Array.from({ length: 19 }, () => 'repeat'),
      'won',
    ]);
    expect(
      new Set(
        outcomes.map((outcome) =>
          outcome.outcome === 'won' || outcome.outcome === 'repeat'
            ? outcome.claimed.signature
            : '',
        ),
      ).size,
    ).toBe(1);
  });
  test('claims that win during a close are at or below the watermark that the close returns', async () => {
    const { validator, store } = await opened();
    const claims = Array.from({ length: 10 }, (_, index) =>
      store.claim(makeClaim(validator, consensus(11 + index, 0, 1))),
    );
    const closing = store.close({ validator, attempt: attempt('close') });
    const closed = await closing;
    const won = (await Promise.all(claims)).flatMap((item) =>
      item.outcome === 'won' ? [item.item.watermark] : [],
    );
    expect(closed.outcome).toBe('done');
    const finalWatermark = closed.outcome === 'done' ? closed.item.watermark : null;
    for (const item of won) {
      expect(item).toSatisfy(
        (seen: Watermark) =>
          seen.kind === 'consensus' &&
          finalWatermark?.kind === 'consensus' &&
          seen.height <= finalWatermark.height,
      );
    }
  });
};

const lostReplyTests = (): void => {
  test('a claim whose response was lost is unknown, and its retry finds the stored signature', async () => {
    const validator = newValidatorId();
    const { client, sent } = lossyClient(1);
    await new ArbiterStore(harness).open({
      validator,
      startingWatermark: consensus(10, 0, 3),
      attempt: attempt('open'),
    });
    const store = new ArbiterStore({ client, table: tableName });
    const claim = makeClaim(validator, consensus(11, 0, 2));
    expect((await store.claim(claim)).outcome).toBe('unknown');
    expect(
      await store.claim({ ...claim, claimed: { ...claim.claimed, signature: 'Qg==' } }),
    ).toEqual({ outcome: 'repeat', claimed: claim.claimed });
    expect(sent()).toBe(2);
  });
  test('a request that gets no response is unknown once the signal aborts', async () => {
    const client = createTestClient(await startSilentServer(), 1, 60_000);
    const store = new ArbiterStore({ client, table: tableName });
    expect(
      (
        await store.claim(
          makeClaim(newValidatorId(), consensus(11, 0, 2)),
          AbortSignal.timeout(100),
        )
      ).outcome,
    ).toBe('unknown');
    client.destroy();
  });
};

const invalidItemTests = (): void => {
  test.each([
    ['a watermark as text', { watermark: { kind: 'consensus', height: '5', round: 0, step: 1 } }],
    ['no watermark', { watermark: undefined }],
    [
      'a claim without its time',
      { claimed: { content: 'a'.repeat(64), signature: 'QQ==', signer: amber } },
    ],
    ['another validator', { validator: 'v-other' }],
    ['a phase that does not exist', { phase: 'ajar' }],
  ])('%s: no claim wins', async (_, changed) => {
    const validator = newValidatorId();
    const good = {
      validator,
      phase: 'open',
      watermark: consensus(10, 0, 3),
      claimed: null,
      version: 1,
      attempt: 'open',
    };
    await putRaw(harness, `arbiter#${validator}`, { ...good, ...changed });
    const store = new ArbiterStore(harness);
    // A successful claim overwrites the invalid parts that it writes.
    for (const outcome of [
      await store.claim(makeClaim(validator, consensus(9, 0, 1))),
      await store.close({ validator, attempt: attempt('close') }),
    ]) {
      expect(['unknown', 'refused']).toContain(outcome.outcome);
    }
    await expect(store.read(validator)).rejects.toMatchObject({ code: 'LeaseInvalid' });
  });
};

const memberTests = (): void => {
  test('a member is written only over the version that was read', async () => {
    const validator = newValidatorId();
    const store = new MemberStore(harness);
    const sealed = { node: amber, term: t(1), box: 'Ym94', dataKey: 'a2V5', grantToken: 'g' };
    const makeMember = (version: number, options: Member['sealed'] = sealed): Member => ({
      validator,
      node: amber,
      version,
      sealed: options,
      by: 'robin',
      atMs: 1,
    });
    expect(await store.read(validator, amber)).toBe(undefined);
    expect(await store.write(makeMember(2), 1)).toBe(false);
    expect(await store.write(makeMember(1), null)).toBe(true);
    expect(await store.write(makeMember(1), null), 'the reply was lost').toBe(true);
    expect(await store.write({ ...makeMember(1), by: 'kim' }, null)).toBe(false);
    expect(await store.write(makeMember(2, null), 1)).toBe(true);
    expect(await store.read(validator, amber)).toEqual(makeMember(2, null));
    await expect(store.write(makeMember(3, { ...sealed, node: birch }), 2)).rejects.toMatchObject({
      code: 'LeaseInvalid',
    });
    await putRaw(harness, `member#${validator}#${amber}`, { ...makeMember(3), node: birch });
    await expect(store.read(validator, amber)).rejects.toMatchObject({ code: 'LeaseInvalid' });
  });
};

export const arbiterTests = (): void => {
  describe("claims match core's rules", equivalenceTests);
  describe('opening and closing', openingTests);
  describe('members', memberTests);
  describe('races', raceTests);
  describe('lost responses', lostReplyTests);
  describe('invalid items', invalidItemTests);
};
