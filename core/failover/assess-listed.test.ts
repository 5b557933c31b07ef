import { describe, expect, test } from 'vitest';
import { makeAssessInput } from '../../test/support/assess.ts';
import {
  approvalsBy,
  makeBatch,
  makeBatchApproval,
  makeBatchState,
  proposeMove,
} from '../../test/support/batch.ts';
import {
  alex,
  amber,
  birch,
  cedar,
  makeConfig,
  makeLease,
  makeReport,
  t,
  withCedar,
} from '../../test/support/core.ts';
import { hashJson } from '../canonical.ts';
import type { ApprovalRecord } from '../safety/approval.ts';
import type { ValidatorId } from '../safety/ids.ts';
import type { AssessInput } from './assess-input.ts';
import { assessListedMove } from './assess-listed.ts';
import { buildMoveStart, type BatchKind, type BatchMove } from './batch.ts';

interface Case {
  readonly kind?: BatchKind;
  readonly leads?: boolean;
  readonly mode?: 'auto' | 'approve';
  readonly otherMode?: 'auto' | 'approve';
  readonly record?: ApprovalRecord['state'];
  readonly hasEnded?: boolean;
  readonly input?: Partial<AssessInput>;
}

/** Assesses the listed move of hub-1 from amber to birch. cedar is further ahead than birch. */
const assess = (options: Case) => {
  const { kind = 'drain', mode = 'approve', otherMode = 'approve' } = options;
  const withPolicy = (item: Record<string, unknown>): void => {
    withCedar(item);
    item['policy'] = { approvers: ['role/approver'], mode };
  };
  const config = makeConfig(withPolicy);
  const other = makeConfig({
    id: 'hub-2',
    policy: { approvers: ['role/approver'], mode: otherMode },
  });
  const configs = options.leads ? [config, other] : [other, config];
  const batch = makeBatch({
    kind,
    nowMs: makeAssessInput().nowMs,
    moves: configs.map((entry) => proposeMove(entry)),
    ...(kind === 'lost-machine' && { requester: 'watch' }),
  });
  const move = batch.moves.find(({ validator }) => validator === config.id) as BatchMove;
  const { name, input } = buildMoveStart(batch, move);
  const record =
    options.record &&
    makeBatchApproval(batch, { state: options.record, decisions: approvalsBy(alex) });
  const standby = (node: typeof birch, height: number) =>
    makeReport({ node, signing: false, height });
  return assessListedMove(
    makeAssessInput({
      config,
      configHash: hashJson(config),
      reports: {
        [amber]: makeReport(),
        [birch]: standby(birch, 100),
        [cedar]: standby(cedar, 101),
      },
      request: { ...input, execution: name },
      ...options.input,
    }),
    { ...makeBatchState(batch, record), hasEnded: options.hasEnded ?? false },
  );
};

const listed = (approvalRequired: boolean) => ({
  decision: 'proceed',
  approvalRequired,
  plan: { candidate: birch, batch: { id: '0123456789ab' } },
});

describe('a drain', () => {
  test.each<[string, Case, boolean]>([
    ['the lead asks', { leads: true }, true],
    ['the lead does not ask twice', { leads: true, record: 'approved' }, false],
    ['another move asks nobody', { record: 'approved' }, false],
    ['nobody is asked if all are in mode auto', { mode: 'auto', otherMode: 'auto' }, false],
  ])('%s', (_, options, asks) => {
    const assessment = assess(options);
    expect(assessment).toMatchObject(listed(asks));
    if (assessment.decision !== 'proceed') return;
    expect(assessment.planHash).toBe(hashJson(assessment.plan));
    expect(assessment.gates.some(({ verdict }) => verdict === 'asks')).toBe(asks);
  });
  test.each<[Case, string]>([
    [{}, 'the list has no approval'],
    [{ mode: 'auto', leads: true }, 'the list has no approval'],
    [{ record: 'pending' }, "the list's approval is pending"],
    [{ record: 'denied', leads: true }, "the list's approval is denied"],
    [{ record: 'approved', hasEnded: true }, 'the list has ended'],
    [{ leads: true, input: { configHash: 'd'.repeat(64) } }, 'the configuration has changed'],
    [
      { record: 'approved', input: { lease: makeLease({ term: t(2), holder: birch }) } },
      'the term is 2, not 1',
    ],
    [
      { record: 'approved', input: { lease: makeLease({ holder: cedar }) } },
      'the holder is cedar, not amber',
    ],
    [
      { mode: 'auto', otherMode: 'auto', leads: true, input: { approvalAlways: true } },
      'the list has no approval',
    ],
  ])('refuses, and does not ask again: %j', (options, reason) => {
    expect(assess(options)).toMatchObject({
      decision: 'refused',
      code: 'NotListed',
      sentence: `The list of moves does not cover this move of hub-1: ${reason}.`,
    });
  });
  test.each<[Partial<AssessInput>, string]>([
    [{ paused: { by: alex, reason: 'No.' } }, 'Paused'],
    [{ dryRun: true }, 'DryRun'],
    [{ silent: [birch] }, 'CandidateNotReady'],
  ])('an approved list overrides no precondition: %j', (input, code) => {
    expect(assess({ record: 'approved', input })).toMatchObject({ decision: 'refused', code });
  });
  test('asks for no power cut', () => {
    const assessment = assess({ leads: true, input: { neighbours: ['hub-2' as ValidatorId] } });
    expect(assessment).toMatchObject(listed(true));
    expect(assessment).not.toHaveProperty('plan.neighbours');
  });
});

describe('a lost machine', () => {
  const kind = 'lost-machine';
  test('any move may ask, and none does once the list is approved', () => {
    expect(assess({ kind })).toMatchObject(listed(true));
    expect(assess({ kind, record: 'approved' })).toMatchObject(listed(false));
  });
  test.each<[string, Case, object]>([
    [
      'asks by itself if its target is not ready',
      { record: 'approved', input: { silent: [birch] } },
      { approvalRequired: true, plan: { candidate: cedar } },
    ],
    [
      'asks by itself if the list has ended',
      { record: 'approved', hasEnded: true },
      { approvalRequired: true },
    ],
    [
      'waits for nobody in mode auto',
      { mode: 'auto', record: 'denied' },
      { approvalRequired: false, plan: { candidate: birch } },
    ],
  ])('a failover %s', (_, options, expected) => {
    const assessment = assess({ kind, ...options });
    expect(assessment).toMatchObject({ decision: 'proceed', ...expected });
    expect(assessment).not.toHaveProperty('plan.batch');
  });
  test('a denial holds for every move', () => {
    expect(assess({ kind, record: 'denied' })).toMatchObject({ code: 'Denied' });
  });
});
