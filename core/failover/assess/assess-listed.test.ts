import { describe, expect, test } from 'vitest';
import { byHand, makeAssessInput } from '../../../test/support/assess.ts';
import {
  approvalsBy,
  makeBatch,
  makeBatchApproval,
  makeBatchState,
  proposeMove,
} from '../../../test/support/batch.ts';
import {
  alex,
  amber,
  at,
  birch,
  cedar,
  makeConfig,
  makeLease,
  makeReport,
  t,
  withCedar,
} from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { hashJson } from '../../canonical.ts';
import type { ApprovalRecord } from '../../safety/approval.ts';
import type { ValidatorId } from '../../safety/ids.ts';
import type { AssessInput } from './assess-input.ts';
import { assessListedMove } from './assess-listed.ts';
import { assessRequest } from './assess.ts';
import { buildMoveStart, type BatchKind, type BatchMove } from '../requests/batch.ts';

interface Case {
  readonly kind?: BatchKind;
  readonly leads?: boolean;
  readonly mode?: 'auto' | 'approve';
  readonly otherMode?: 'auto' | 'approve';
  readonly record?: ApprovalRecord['state'];
  readonly hasEnded?: boolean;
  readonly input?: Partial<AssessInput>;
  readonly requester?: string;
  readonly request?: Partial<AssessInput['request']>;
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
    moves: configs.map((entry) => proposeMove(entry, { to: entry === config ? birch : cedar })),
    ...(kind === 'lost-machine' && { requester: 'watch' }),
    ...(options.requester && { requester: options.requester }),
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
      request: { ...input, execution: name, ...options.request },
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

const listGate = (seen: string, verdict: string) => ({
  gate: 'list',
  node: null,
  seen,
  required: wording(),
  verdict,
});

test('without its list, a planned move is refused and a failover goes on by itself', () => {
  const planned = makeAssessInput({ request: { ...byHand, kind: 'switchover' } });
  expect(assessListedMove(planned, undefined)).toEqual({
    decision: 'refused',
    code: 'NotListed',
    sentence: wording('hub-1'),
    next: 'baton status hub-1',
    gates: [listGate(wording(), 'closed')],
  });
  expect(assessListedMove(makeAssessInput(), undefined)).toEqual(assessRequest(makeAssessInput()));
});

describe('a drain', () => {
  test.each<[string, Case, boolean]>([
    ['the lead asks', { leads: true }, true],
    ['the lead does not ask twice', { leads: true, record: 'approved' }, false],
    ['another move asks nobody', { record: 'approved' }, false],
    [
      "the requester's own approval is left to TakeTerm",
      { record: 'approved', requester: alex },
      false,
    ],
    ['nobody is asked if all are in mode auto', { mode: 'auto', otherMode: 'auto' }, false],
  ])('%s', (_, options, asks) => {
    const assessment = assess(options);
    expect(assessment).toMatchObject(listed(asks));
    if (assessment.decision !== 'proceed') return;
    expect(assessment.planHash).toBe(hashJson(assessment.plan));
    expect(assessment.gates.some(({ verdict }) => verdict === 'asks')).toBe(asks);
  });
  test.each<[Case, string]>([
    [{}, wording()],
    [{ mode: 'auto', leads: true }, wording()],
    [{ record: 'pending' }, wording()],
    [{ record: 'denied', leads: true }, wording()],
    [{ record: 'approved', hasEnded: true }, wording()],
    [{ input: { lease: undefined } }, wording('hub-1')],
    [
      {
        record: 'approved',
        request: { lowerFloor: true },
        input: {
          lease: makeLease({ watermark: at(102, 0, 3) }),
          verdict: 'halted',
          waitsFor: 'validator',
          awaited: at(101, 0, 2),
        },
      },
      wording('amber', 'birch'),
    ],
    [{ leads: true, input: { configHash: 'd'.repeat(64) } }, wording()],
    [{ record: 'approved', input: { lease: makeLease({ term: t(2), holder: birch }) } }, wording()],
    [
      { record: 'approved', input: { lease: makeLease({ holder: cedar }) } },
      wording('cedar', 'amber'),
    ],
    [{ mode: 'auto', otherMode: 'auto', leads: true, input: { approvalAlways: true } }, wording()],
  ])('refuses, and does not ask again: %j', (options, reason) => {
    expect(assess(options)).toMatchObject({
      decision: 'refused',
      code: 'NotListed',
      sentence: wording('hub-1', reason),
    });
  });
  test.each<[Partial<AssessInput>, string]>([
    [{ paused: { by: alex, reason: 'No.', atMs: 0 } }, 'Paused'],
    [{ dryRun: true }, 'DryRun'],
    [{ silent: [birch] }, 'CandidateNotReady'],
  ])('an approved list overrides no precondition: %j', (input, code) => {
    expect(assess({ record: 'approved', input })).toMatchObject({ decision: 'refused', code });
  });
  test('refuses a validator that it does not name', () => {
    expect(assess({ input: { config: makeConfig({ id: 'hub-3' }) } }).sentence).toEqual(
      wording('hub-3'),
    );
  });
  test('a failed precondition is reported before a missing approval', () => {
    expect(assess({ input: { dryRun: true } })).toMatchObject({ code: 'DryRun' });
  });
  test('an approved list waives the approval, and changes no other precondition', () => {
    const asking = assess({ leads: true }).gates;
    const { gates } = assess({ leads: true, record: 'approved' });
    expect(gates[0]).toEqual(listGate('drain 0123456789ab', 'open'));
    expect(gates.slice(0, -1)).toEqual(asking.slice(0, -1));
    expect(gates.filter(({ gate }) => gate === 'approval')).toEqual([
      {
        gate: 'approval',
        node: null,
        seen: wording('approve'),
        required: wording('role/approver'),
        verdict: 'waived',
      },
    ]);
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
      'asks by itself if the list has ended unasked',
      { hasEnded: true },
      { approvalRequired: true },
    ],
    [
      'in mode auto goes to another node, although the list was denied',
      { mode: 'auto', record: 'denied', input: { silent: [birch] } },
      { approvalRequired: false, plan: { candidate: cedar } },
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
    expect(assess({ kind, record: 'denied' })).toEqual({
      decision: 'refused',
      code: 'Denied',
      sentence: wording('hub-1'),
      next: 'baton failover hub-1',
      gates: [listGate('denied', 'closed')],
    });
  });
  test('a denial does not hide that the validator has recovered', () => {
    expect(assess({ kind, record: 'denied', input: { verdict: 'healthy' } })).toMatchObject({
      code: 'Recovered',
    });
  });
  test('the plan names the validators that a power cut would stop', () => {
    const neighbours = ['hub-2' as ValidatorId];
    expect(assess({ kind, input: { neighbours } })).toHaveProperty('plan.neighbours', neighbours);
    expect(assess({ kind })).not.toHaveProperty('plan.neighbours');
  });
});
