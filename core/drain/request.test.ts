import { describe, expect, test } from 'vitest';
import { amber, birch, cedar, makeConfig, makeLease, t, v } from '../../test/support/core.ts';
import { makeDrain, makeDrainRecord } from '../../test/support/drain.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { NodeConfig } from '../config/config.ts';
import type { BatonError } from '../errors.ts';
import type { BatchMove } from '../failover/requests/batch.ts';
import type { NodeId, ValidatorId } from '../safety/ids.ts';
import { noDrains } from './record.ts';
import { checkMove, findDrainToJoin, requireRoom, resolveMachines } from './request.ts';

const onAmber = { id: amber, name: 'amber' };
const onBirch = { id: birch, name: 'birch' };
const move: BatchMove = { validator: v, from: amber, to: birch, term: t(1), config: 'hash' };

const findRefusal = (request: () => unknown): object | null => {
  try {
    request();
    return null;
  } catch (error) {
    return (error as BatonError).toJSON();
  }
};

describe('the machines of a request', () => {
  const makeFleet = (...validators: object[][]) =>
    validators.map((nodes, index) => ({
      id: `hub-${index + 1}` as ValidatorId,
      nodes: nodes.map((node) => ({ power: false, ...node })) as NodeConfig[],
    }));

  test('include the other node ids behind the same power switch, once', () => {
    const power = { kind: 'webhook', url: 'https://power.example/amber' };
    const fleet = makeFleet(
      [{ ...onAmber, power }, onBirch],
      [{ id: cedar, name: 'amber', power }],
    );
    const expected = [onAmber, { id: cedar, name: 'amber' }];
    expect(resolveMachines(fleet, [cedar])).toEqual(expected);
    expect(resolveMachines(fleet, [amber, cedar])).toEqual(expected);
  });

  test('are named by id if another machine has the same name', () => {
    const fleet = makeFleet([onAmber, onBirch], [{ id: cedar, name: 'amber' }]);
    expect(resolveMachines(fleet, [cedar, birch])).toEqual([{ id: cedar, name: cedar }, onBirch]);
  });

  test('must be known', () => {
    expect(findRefusal(() => resolveMachines(makeFleet([onAmber]), [amber, cedar]))).toEqual({
      code: 'InputInvalid',
      message: wording(cedar),
      field: 'machines',
      fix: 'baton status',
    });
  });
});

describe('a second request', () => {
  const listMoves = (...ids: string[]): BatchMove[] =>
    ids.map((id) => ({ ...move, validator: id as ValidatorId }));
  const drains = [[onAmber], [onBirch]].map((machines) => ({
    drain: makeDrain({ machines }),
    batch: { moves: [move] },
  }));
  const returns = [listMoves('hub-1'), listMoves('hub-2', 'hub-3')].map((moves) => ({
    drain: makeDrain({ kind: 'return', machines: [] }),
    batch: { moves },
  }));
  const joinDrain = (...machines: NodeId[]) =>
    findDrainToJoin({ kind: 'drain', machines, moves: [move] }, drains);
  const joinReturn = (...ids: string[]) =>
    findDrainToJoin({ kind: 'return', machines: [], moves: listMoves(...ids) }, returns);

  test('joins the running list that does all that it asks for', () => {
    expect(joinDrain(birch)).toBe(drains[1]?.drain);
    expect(joinReturn('hub-3')).toBe(returns[1]?.drain);
  });

  test('joins none if it shares nothing with them', () => {
    expect(joinDrain(cedar)).toBeUndefined();
    expect(joinReturn('hub-4')).toBeUndefined();
  });

  test('is refused if a running list does only a part of it', () => {
    expect(findRefusal(() => joinDrain(cedar, birch))).toEqual({
      code: 'MovePlanned',
      message: wording('birch'),
      fix: wording('baton drain birch'),
    });
    expect(findRefusal(() => joinReturn('hub-4', 'hub-3'))).toEqual({
      code: 'MovePlanned',
      message: wording('hub-3'),
      fix: wording('baton switchover --preferred'),
    });
  });
});

describe('a requested move', () => {
  type Facts = Partial<Parameters<typeof checkMove>[1]>;
  const check = (facts: Facts, changes: Partial<BatchMove> = {}) => {
    const stored = { config: makeConfig(), hash: 'hash', lease: makeLease(), record: noDrains };
    return findRefusal(() => {
      checkMove({ ...move, ...changes }, { ...stored, drain: makeDrain(), ...facts });
    });
  };
  const onCedar = { id: cedar, name: 'cedar' };
  const notHeld = wording('amber', 'term 1');

  test('is accepted if it matches what is stored', () => {
    expect(check({ record: makeDrainRecord(makeDrain()) })).toBeNull();
    expect(check({ drain: { kind: 'drain', machines: [onCedar, onAmber] } })).toBeNull();
    expect(check({ drain: { kind: 'return', machines: [], reason: '' } })).toBeNull();
  });

  test.each<[string, Facts, string]>([
    ['another configuration', { hash: 'other' }, wording()],
    ['no lease', { lease: undefined }, notHeld],
    ['another term', { lease: makeLease({ term: t(2) }) }, notHeld],
    ['another holder', { lease: makeLease({ holder: birch }) }, notHeld],
    ['an unsettled term', { lease: makeLease({ phase: 'RELEASED' }) }, notHeld],
    [
      'a drained target',
      { record: { ...noDrains, exclusions: [{ node: birch, drain: makeDrain().id }] } },
      wording('birch'),
    ],
  ])('is out of date with %s', (_, facts, reason) => {
    expect(check(facts)).toEqual({
      code: 'PlanChanged',
      message: wording('hub-1', reason),
      field: 'moves',
      fix: 'baton drain amber',
    });
  });

  test.each([
    [cedar, cedar, [onAmber], 'amber'],
    ['birch', birch, [onAmber, onBirch], 'amber birch'],
    ['amber', birch, [onCedar], 'cedar'],
  ])('is invalid if its nodes do not fit the drain (case %#)', (reason, to, machines, names) => {
    expect(check({ drain: { kind: 'drain', machines } }, { to })).toEqual({
      code: 'InputInvalid',
      message: wording('hub-1', reason),
      field: 'moves',
      fix: `baton drain ${names}`,
    });
  });
});

test('the record may take 200,000 bytes', () => {
  const withReason = (reason: string) => makeDrainRecord(makeDrain({ reason }));
  const filler = 'x'.repeat(200_000 - JSON.stringify(withReason('')).length);
  const full = withReason(filler);
  expect(requireRoom(full)).toBe(full);
  expect(findRefusal(() => requireRoom(withReason(filler.replace('x', 'é'))))).toEqual({
    code: 'InputInvalid',
    message: wording(),
    field: 'machines',
    fix: wording('baton drain MACHINE --undo'),
  });
});
