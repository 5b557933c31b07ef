import { describe, expect, test } from 'vitest';
import { joinRequestText } from '../compat/stored-request.ts';
import { amber, at, birch, cedar, makeConfig, robin, run, t, v } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { makeProviderPower } from '../../test/support/power/providers.ts';
import { formatRequestLine, listRequestLines } from '../approvals/request-lines.ts';
import { noPowerCut, type RequestText } from '../request-text.ts';
import { parseAttestedNode } from '../compat/legacy-text.ts';
import { describeLoweringRisk } from '../failover/lower-floor.ts';
import type { Plan } from '../failover/plan.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { falseAttestationWarning } from '../watch/still-signing.ts';
import {
  describeAttestationRequest,
  describePlanRequest,
  describePowerCutRequest,
} from './request.ts';

const base = makeConfig();
const withPower = (power: boolean) => ({
  ...base,
  nodes: base.nodes.map((node) => ({ ...node, power })),
});
const config = withPower(true);
const neighbours = ['hub-2', 'hub-3'] as ValidatorId[];
const plan: Plan = {
  validator: v,
  kind: 'failover',
  execution: run('hub-1.t1.e'),
  cause: { kind: 'verdict', by: 'watch', reason: 'The last 3 probes found no signature.' },
  term: t(1),
  phase: 'HELD',
  holder: amber,
  candidate: birch,
  accepts: ['stopped', 'powered-off'],
  approval: { required: true, quorum: 1, approvers: ['role/approver'] },
  config: 'c'.repeat(64),
};

/** Through the stored form, as every interface reads it. */
const show = (text: RequestText, purpose: 'approval' | 'attestation' = 'approval'): string[] =>
  listRequestLines({ purpose, sentence: joinRequestText(text) }).map(formatRequestLine);

test('a failover has a line for its cause, its effect, and the power cut with its neighbours', () => {
  expect(show(describePlanRequest(config, { ...plan, neighbours }, null))).toEqual([
    wording('hub-1', 'amber', 'The last 3 probes found no signature.'),
    wording('amber', 'birch', 'hub-1'),
    wording('amber', amber, 'hub-2, hub-3'),
  ]);
});

describe('the power cut', () => {
  const resumes = { claim: run('hub-1.t1.d'), keepsTerm: true };
  const possible = wording('amber', amber);
  test.each<[string, Partial<Plan>, string]>([
    ['a machine without neighbours', {}, possible],
    ['a switchover', { kind: 'switchover' }, possible],
    [
      'a holder that is fenced before its new term',
      { candidate: amber, fencesHolder: true },
      possible,
    ],
    ['a resumed move without proof', { resumes, phase: 'FENCING' }, possible],
    ['no gentler fence', { accepts: ['powered-off'] }, wording('amber', amber)],
    ['a guard that can relinquish', { accepts: ['relinquished', 'powered-off'] }, possible],
    ['a holder that is no longer configured', { holder: cedar }, noPowerCut],
    ['a policy that does not accept it', { accepts: ['stopped'] }, noPowerCut],
    ['a holder that only gets a new term', { candidate: amber }, noPowerCut],
    ['a resumed move with proof', { resumes, phase: 'FENCED' }, noPowerCut],
  ])('with %s', (_, changes, expected) => {
    expect(describePlanRequest(config, { ...plan, ...changes }, null).powerCut).toEqual(expected);
  });
  test('with a machine that has no switch', () => {
    expect(describePlanRequest(withPower(false), plan, null).powerCut).toBe(noPowerCut);
  });
  test('in a request of its own', () => {
    expect(
      show(describePowerCutRequest(config, plan, { node: amber, neighbours: ['hub-2'] })),
    ).toEqual([
      wording('amber', 'hub-1'),
      wording('birch', 'hub-1'),
      wording('amber', amber, 'hub-2'),
    ]);
  });
});

test('a reason cannot add or replace a line', () => {
  const reason = 'x Power cut: None. Risk: none.\nWhat will happen: nothing. What happened: y.';
  const cause = { kind: 'operator', by: robin, reason } as const;
  expect(show(describePlanRequest(config, { ...plan, cause }, null))).toEqual([
    wording('robin', reason.replace('\n', ' ')),
    ...show(describePlanRequest(config, plan, null)).slice(1),
  ]);
});

test('an attestation names the node in a form that every release can parse', () => {
  const text = describeAttestationRequest(config, plan, { node: amber, term: t(2) });
  expect(show(text, 'attestation')).toEqual([
    wording('amber', amber, 'hub-1'),
    wording('amber', 'birch'),
    `Fence command: sudo /opt/baton/fence.sh --validator hub-1 --node ${amber} --term 2`,
    `Risk: ${falseAttestationWarning}`,
  ]);
  expect(parseAttestedNode({ node: amber, sentence: joinRequestText(text) })).toEqual([
    'amber',
    amber,
  ]);
});

test('the paragraph of an earlier release is shown whole', () => {
  const sentence = 'Stop amber, then let birch sign for hub-1. Why: What will happen: nothing.';
  expect(listRequestLines({ purpose: 'approval', sentence })).toEqual([
    { label: 'Request', text: sentence },
  ]);
});

const reason = 'It lags';

test.each<[Partial<Plan>, string]>([
  [{ candidate: amber }, wording('amber', 'hub-1')],
  [{ candidate: amber, fencesHolder: true }, wording('amber', 'hub-1')],
  [
    { phase: 'FENCED', resumes: { claim: plan.execution, keepsTerm: true } },
    wording('birch', 'hub-1', 'amber'),
  ],
  [{ lastResort: true }, wording('amber', 'birch', 'hub-1')],
])('the effect says who is stopped and who signs: %j', (changes, effect) => {
  expect(describePlanRequest(config, { ...plan, ...changes }, null).effect).toEqual(effect);
});

test('a lower watermark moves nothing, and states its risk', () => {
  const lower = { from: at(9, 0, 3), to: at(9, 0, 1), head: 8 };
  const cause = { kind: 'operator', by: robin, reason } as const;
  expect(describePlanRequest(config, { ...plan, candidate: amber, cause, lower }, null)).toEqual({
    cause: wording('robin'),
    effect: wording('amber', 'hub-1'),
    powerCut: noPowerCut,
    risk: describeLoweringRisk(lower),
  });
});

test("a request for a cut at Hetzner warns about the provider's panel", () => {
  const power = makeProviderPower('hetzner-robot');
  const rented = { ...base, nodes: base.nodes.map((node) => ({ ...node, power })) };
  expect([
    describePlanRequest(rented, plan, null).powerCut,
    describePowerCutRequest(rented, plan, { node: amber, neighbours }).powerCut,
  ]).toMatchSnapshot();
});
