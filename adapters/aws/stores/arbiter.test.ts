import { describe, expect, test } from 'vitest';
import { buildClaim, type Arbiter } from '../../../core/safety/arbiter.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { amber, attempt, birch, v } from '../../../test/support/core.ts';
import { expectUnknown } from '../../../test/support/aws/failure.ts';
import { Refusal, someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { ArbiterStore, compileClaim, compileClosing, compileOpening } from './arbiter.ts';
import { toItem } from './items.ts';

const at: Watermark = { kind: 'consensus', height: 11, round: 1, step: 2 };
const content = 'a'.repeat(64);
const claim = buildClaim({
  validator: v,
  node: amber,
  duty: at,
  claimed: { content, signature: 'QQ==', time: { seconds: '7', nanos: 8 } },
});
const opening = { validator: v, startingWatermark: at, attempt: attempt('open') };
const closing = { validator: v, attempt: attempt('close') };
const item: Arbiter = {
  validator: v,
  phase: 'open',
  watermark: at,
  claimed: claim.claimed,
  version: 2,
  attempt: claim.attempt,
};
const stored = (options: Partial<Arbiter> = {}) =>
  toItem({ pk: 'arbiter#hub-1', ...item, ...options });
const refusal = (options?: Partial<Arbiter>): FakeResponse =>
  new Refusal('ConditionalCheckFailedException', options ? { Item: stored(options) } : {});

const storeWith = (answer: FakeResponse) => {
  const { sent, table } = tableWith(answer);
  return { sent, store: new ArbiterStore(table) };
};

describe('one write', () => {
  test('a claim is one UpdateItem that requires an open arbiter and a lower watermark of the same kind', () => {
    expect(compileClaim(claim, 'baton')).toEqual({
      TableName: 'baton',
      Key: { pk: { S: 'arbiter#hub-1' } },
      UpdateExpression:
        'SET #watermark = :watermark, #claimed = :claimed, #attempt = :attempt ADD #version :one',
      ConditionExpression:
        '#phase = :open AND #watermark.#kind = :kind AND #watermark.#height < :height OR ' +
        '#phase = :open AND #watermark.#kind = :kind AND #watermark.#height = :height AND #watermark.#round < :round OR ' +
        '#phase = :open AND #watermark.#kind = :kind AND #watermark.#height = :height AND #watermark.#round = :round AND #watermark.#step < :step',
      ExpressionAttributeNames: {
        '#watermark': 'watermark',
        '#claimed': 'claimed',
        '#attempt': 'attempt',
        '#version': 'version',
        '#phase': 'phase',
        '#kind': 'kind',
        '#height': 'height',
        '#round': 'round',
        '#step': 'step',
      },
      ExpressionAttributeValues: {
        ':watermark': {
          M: { kind: { S: 'consensus' }, height: { N: '11' }, round: { N: '1' }, step: { N: '2' } },
        },
        ':claimed': {
          M: {
            content: { S: content },
            signature: { S: 'QQ==' },
            time: { M: { seconds: { S: '7' }, nanos: { N: '8' } } },
            signer: { S: 'i-0a11ce0000000001' },
          },
        },
        ':attempt': { S: `i-0a11ce0000000001/${content}` },
        ':one': { N: '1' },
        ':open': { S: 'open' },
        ':kind': { S: 'consensus' },
        ':height': { N: '11' },
        ':round': { N: '1' },
        ':step': { N: '2' },
      },
      ReturnValues: 'ALL_NEW',
      ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
    });
  });
  test('a claim of a slot compares the slot', () => {
    expect(
      compileClaim({ ...claim, duty: { kind: 'slot', slot: 4 } }, 'baton').ConditionExpression,
    ).toBe('#phase = :open AND #watermark.#kind = :kind AND #watermark.#slot < :slot');
  });
  test('opening requires a missing item, and closing an open one', () => {
    expect(compileOpening(opening, 'baton')).toMatchObject({
      UpdateExpression:
        'SET #validator = :validator, #phase = :phase, #watermark = :watermark, #claimed = :claimed, #attempt = :attempt ADD #version :one',
      ConditionExpression: 'attribute_not_exists(#pk)',
      ExpressionAttributeNames: { '#pk': 'pk', '#phase': 'phase' },
      ExpressionAttributeValues: { ':phase': { S: 'open' }, ':claimed': { NULL: true } },
      ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
    });
    expect(compileClosing(closing, 'baton')).toMatchObject({
      UpdateExpression: 'SET #phase = :phase, #attempt = :attempt ADD #version :one',
      ConditionExpression: '#phase = :open',
      ExpressionAttributeValues: {
        ':phase': { S: 'closed' },
        ':open': { S: 'open' },
        ':attempt': { S: 'close' },
        ':one': { N: '1' },
      },
    });
  });
});

describe('the outcome of a claim', () => {
  test('won, when the table returns the same claim, in one abortable request', async () => {
    const { sent, store } = storeWith({ Attributes: stored() });
    const signal = someSignal();
    expect(await store.claim(claim, signal)).toEqual({
      outcome: 'won',
      item,
      claimed: claim.claimed,
    });
    expect(sent.map(({ action, signal: passed }) => [action, passed])).toEqual([
      ['UpdateItem', signal],
    ]);
  });
  test('repeat, with the stored claim', async () => {
    const claimed = { ...claim.claimed, signature: 'Qg==', time: null, signer: birch };
    expect(await storeWith(refusal({ claimed })).store.claim(claim)).toEqual({
      outcome: 'repeat',
      claimed,
    });
  });
  test.each<[string, Partial<Arbiter> | undefined]>([
    ['nothing stands there', undefined],
    ['a later duty stands there', { watermark: { ...at, step: 3 } }],
    ['another content stands there', { claimed: { ...claim.claimed, content: 'b'.repeat(64) } }],
    ['it is closed', { phase: 'closed' }],
    ['only the floor stands there', { claimed: null }],
  ])('refused, when %s', async (_, options) => {
    expect(await storeWith(refusal(options)).store.claim(claim)).toEqual({
      outcome: 'refused',
      found: options && { ...item, ...options },
    });
  });
  test.each<[string, FakeResponse]>([
    ['no item', {}],
    ['an empty item', { Attributes: {} }],
    [
      'another signature',
      { Attributes: stored({ claimed: { ...claim.claimed, signature: 'Qg==' } }) },
    ],
    [
      'another content',
      { Attributes: stored({ claimed: { ...claim.claimed, content: 'b'.repeat(64) } }) },
    ],
    ['another duty', { Attributes: stored({ watermark: { ...at, height: 12 } }) }],
    ['a closed item', { Attributes: stored({ phase: 'closed' }) }],
    ['another validator', { Attributes: { ...stored(), validator: { S: 'hub-2' } } }],
    [
      'a refusal by another validator',
      new Refusal('ConditionalCheckFailedException', {
        Item: { ...stored(), validator: { S: 'hub-2' } },
      }),
    ],
    [
      'a refusal by an item that needs more',
      new Refusal('ConditionalCheckFailedException', {
        Item: { ...stored(), needs: { L: [{ S: 'owner' }] } },
      }),
    ],
    ['a throttle', new Refusal('ThrottlingException')],
    ['a conflict of Regions', new Refusal('ReplicatedWriteConflictException')],
    ['no right to write', new Refusal('AccessDeniedException')],
    ['silence', new Error('socket hang up')],
  ])('%s is unknown, so no signature is released', async (_, answer) => {
    const { sent, store } = storeWith(answer);
    const outcome = await store.claim(claim);
    expect(outcome.outcome).toBe('unknown');
    expect(outcome).not.toHaveProperty('claimed');
    expect(sent.length).toBe(1);
  });
  test.each([
    [
      'a time that no frame holds',
      { ...claim, claimed: { ...claim.claimed, time: { seconds: 'now', nanos: 0 } } },
    ],
    ['a signature that is none', { ...claim, claimed: { ...claim.claimed, signature: '' } }],
    [
      'a duty that is none',
      { ...claim, duty: { kind: 'consensus' as const, height: 11, round: -1, step: 2 } },
    ],
  ])('%s is not sent, because it could not be read back', async (_, wrong) => {
    const { sent, store } = storeWith({ Attributes: stored() });
    await expectUnknown(store.claim(wrong), { code: 'LeaseInvalid' });
    expect(sent).toEqual([]);
  });
});

describe('opening, closing and reading', () => {
  const fresh: Arbiter = { ...item, claimed: null, version: 1, attempt: opening.attempt };
  test('done, done earlier, refused, unknown', async () => {
    const attributes = (options: Arbiter): FakeResponse => ({
      Attributes: toItem({ ...options, pk: 'arbiter#hub-1' }),
    });
    expect(await storeWith(attributes(fresh)).store.open(opening)).toEqual({
      outcome: 'done',
      item: fresh,
      earlier: false,
    });
    expect(await storeWith(refusal(fresh)).store.open(opening)).toEqual({
      outcome: 'done',
      item: fresh,
      earlier: true,
    });
    expect(await storeWith(refusal({})).store.open(opening)).toEqual({
      outcome: 'refused',
      found: item,
    });
    const closed: Arbiter = { ...item, phase: 'closed', attempt: closing.attempt, version: 3 };
    expect(await storeWith(attributes(closed)).store.close(closing)).toEqual({
      outcome: 'done',
      item: closed,
      earlier: false,
    });
    expect(await storeWith(refusal(closed)).store.close(closing)).toEqual({
      outcome: 'done',
      item: closed,
      earlier: true,
    });
    expect(await storeWith(refusal()).store.close(closing)).toEqual({
      outcome: 'refused',
      found: undefined,
    });
    for (const answer of [new Error('socket hang up'), {}, new Refusal('ThrottlingException')]) {
      expect((await storeWith(answer).store.open(opening)).outcome).toBe('unknown');
      expect((await storeWith(answer).store.close(closing)).outcome).toBe('unknown');
    }
  });
  test('closing has not succeeded if the returned item is still open', async () => {
    await expectUnknown(storeWith({ Attributes: stored() }).store.close(closing));
  });
  test('a starting watermark that could not be read back is not sent', async () => {
    const { sent, store } = storeWith({ Attributes: stored() });
    const startingWatermark = { kind: 'slot', slot: -1 } as const;
    await expectUnknown(store.open({ ...opening, startingWatermark }), { code: 'LeaseInvalid' });
    expect(sent).toEqual([]);
  });
  test('a read is consistent and checked against its key', async () => {
    const { sent, store } = storeWith({ Item: stored() });
    const signal = someSignal();
    expect(await store.read(v, signal)).toEqual(item);
    expect(sent).toMatchObject([
      {
        action: 'GetItem',
        input: { ConsistentRead: true, Key: { pk: { S: 'arbiter#hub-1' } } },
        signal,
      },
    ]);
    expect(await storeWith({}).store.read(v)).toBe(undefined);
    await expect(
      storeWith({ Item: { ...stored(), validator: { S: 'hub-2' } } }).store.read(v),
    ).rejects.toMatchObject({ code: 'LeaseInvalid' });
  });
});

describe('a separate lane', () => {
  const vote: Watermark = { kind: 'eip3076', slot: 0, source: 3, target: 4 };
  const lane = '0xabvote';
  const inLane = buildClaim({
    validator: v,
    lane,
    node: amber,
    duty: vote,
    claimed: { content, signature: 'QQ==', time: null },
  });
  const kept: Arbiter = {
    validator: v,
    lane,
    phase: 'open',
    watermark: vote,
    claimed: inLane.claimed,
    version: 2,
    attempt: inLane.attempt,
  };
  const response = (options: Partial<Arbiter> = {}): FakeResponse => ({
    Attributes: toItem({ pk: `arbiter#hub-1#${lane}`, ...kept, ...options }),
  });
  test('a vote needs a higher target and no lower source, in one condition', () => {
    const {
      Key,
      ConditionExpression,
      ExpressionAttributeNames: names,
      ExpressionAttributeValues: values,
    } = compileClaim(inLane, 'baton');
    expect(Key).toStrictEqual({ pk: { S: 'arbiter#hub-1#0xabvote' } });
    expect(ConditionExpression).toBe(
      '#phase = :open AND #watermark.#kind = :kind AND #watermark.#slot <= :slot AND #watermark.#source <= :source AND #watermark.#target < :target',
    );
    expect(names).toMatchObject({
      '#slot': 'slot',
      '#source': 'source',
      '#target': 'target',
      '#kind': 'kind',
      '#watermark': 'watermark',
      '#phase': 'phase',
    });
    expect(values).toMatchObject({
      ':kind': { S: 'eip3076' },
      ':open': { S: 'open' },
      ':slot': { N: '0' },
      ':source': { N: '3' },
      ':target': { N: '4' },
      ':watermark': {
        M: { kind: { S: 'eip3076' }, slot: { N: '0' }, source: { N: '3' }, target: { N: '4' } },
      },
    });
  });
  test('is opened under its own key, and an arbiter without a lane stores none', () => {
    const named = compileOpening({ ...opening, lane }, 'baton');
    expect([named.Key, named.ExpressionAttributeValues?.[':lane']]).toStrictEqual([
      { pk: { S: 'arbiter#hub-1#0xabvote' } },
      { S: lane },
    ]);
    expect(named.UpdateExpression).toContain('#lane = :lane');
    expect(
      Object.keys(compileOpening(opening, 'baton').ExpressionAttributeValues ?? {}),
    ).not.toContain(':lane');
    expect(compileClosing({ ...closing, lane }, 'baton').Key).toStrictEqual({
      pk: { S: 'arbiter#hub-1#0xabvote' },
    });
  });
  test('a response for another lane is not accepted', async () => {
    expect(await storeWith(response()).store.claim(inLane)).toEqual({
      outcome: 'won',
      item: kept,
      claimed: inLane.claimed,
    });
    expect((await storeWith(response({ lane: '0xcdvote' })).store.claim(inLane)).outcome).toBe(
      'unknown',
    );
    expect((await storeWith(response({ lane: undefined })).store.claim(inLane)).outcome).toBe(
      'unknown',
    );
    const { store } = storeWith({ Item: toItem({ pk: `arbiter#hub-1#${lane}`, ...kept }) });
    expect(await store.read(v, undefined, lane)).toEqual(kept);
    await expect(store.read(v, undefined, '0xcdvote')).rejects.toMatchObject({
      code: 'LeaseInvalid',
    });
  });
});

test('the cause of an unknown outcome is reported', async () => {
  await expectUnknown(storeWith({}).store.claim(claim));
  const other = stored({ watermark: { ...at, height: 12 } });
  await expectUnknown(storeWith({ Attributes: other }).store.claim(claim));
});
