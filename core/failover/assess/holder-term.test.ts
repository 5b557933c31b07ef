import { describe, expect, test } from 'vitest';
import { byHand, makeAssessInput } from '../../../test/support/assess.ts';
import {
  amber,
  birch,
  fencing,
  makeConfig,
  makeReport,
  proof,
} from '../../../test/support/core.ts';
import type { ValidatorConfig } from '../../config/config.ts';
import { encodeTakeoverWait } from '../../guard/takeover-wait.ts';
import { durationMs, type DurationMs } from '../../safety/time.ts';
import { assessRequest } from './assess.ts';
import type { AssessInput } from './assess-input.ts';
import { needsOwnFence } from './holder-term.ts';

const base = makeConfig();
const oneNode = (policy: Partial<ValidatorConfig['policy']> = {}): ValidatorConfig => ({
  ...base,
  nodes: base.nodes.slice(0, 1),
  policy: { ...base.policy, onControlPlaneLoss: 'hold', ...policy },
});

const summarize = (overrides: Partial<AssessInput>): string => {
  const result = assessRequest(makeAssessInput({ config: oneNode(), ...overrides }));
  if (result.decision === 'refused') return result.code;
  const { candidate, fencesHolder } = result.plan;
  if (candidate === birch) return 'the standby';
  return fencesHolder ? 'the holder, after a fence' : 'the holder';
};

describe('a holder whose new guard cannot prove the end of the previous one', () => {
  const waiting = (remainingMs: DurationMs | null) => ({
    [amber]: makeReport({
      armed: false,
      rival: encodeTakeoverWait('a'.repeat(32), { beat: 1, remainingMs }),
    }),
    [birch]: makeReport({ node: birch, signing: false }),
  });
  const reports = waiting(null);
  const fenced = fencing({ phase: 'FENCED', candidate: amber, evidence: proof() });
  const powerOnly = (powerOn: boolean) => oneNode({ evidence: ['powered-off'], powerOn });

  test.each<[string, Partial<AssessInput>, string]>([
    ['a single node', {}, 'the holder, after a fence'],
    ['a ready standby', { config: base }, 'the standby'],
    ['a silent standby', { config: base, silent: [birch] }, 'the holder, after a fence'],
    [
      'a fence that was interrupted',
      { lease: fencing({ candidate: amber }), silent: [amber] },
      'the holder, after a fence',
    ],
    ['a proof that it has not read yet', { lease: fenced, silent: [amber] }, 'CandidateNotReady'],
    ['a wait that ends by itself', { reports: waiting(durationMs(9_000)) }, 'NoCandidate'],
    ['no fence command', { config: oneNode({ evidence: ['relinquished'] }) }, 'NoCandidate'],
    ['a power switch', { config: powerOnly(true) }, 'the holder, after a fence'],
    ['a power switch that may not start it', { config: powerOnly(false) }, 'NoCandidate'],
    [
      'no power switch',
      { config: { ...powerOnly(true), nodes: [{ ...base.nodes[0], power: false }] } },
      'NoCandidate',
    ],
    ['a validator that signs', { verdict: 'healthy' }, 'Recovered'],
  ])('with %s', (_, overrides, expected) => {
    expect(summarize({ reports, ...overrides })).toBe(expected);
  });
  test('is not fenced for its own sake while the fleet is frozen', () => {
    const frozen = { open: [], last: 1, sentence: 'Frozen.' };
    expect(needsOwnFence(makeAssessInput({ reports, frozen }), fencing())).toBe(false);
  });
});

describe('a change from stop to hold', () => {
  const request = { ...byHand, kind: 'switchover' } as const;
  const unarmed = { [amber]: makeReport({ armed: false }) };

  test.each<[string, Partial<AssessInput>, string]>([
    ['gives a single node a new term on request', { request }, 'the holder'],
    [
      'moves the key if there is a standby',
      { request, config: { ...oneNode(), nodes: base.nodes } },
      'the standby',
    ],
    ['is not made twice', { request, reports: unarmed }, 'NoCandidate'],
    ['is not made by Watch', {}, 'NoCandidate'],
    ['needs a report of the holder', { request, reports: {} }, 'NoCandidate'],
    [
      'gives the holder no new term if there is a standby',
      { request: { ...request, to: amber }, config: { ...oneNode(), nodes: base.nodes } },
      'CandidateIsHolder',
    ],
    [
      'needs the policy',
      { request, config: oneNode({ onControlPlaneLoss: 'stop' }) },
      'NoCandidate',
    ],
  ])('%s', (_, overrides, expected) => {
    expect(summarize(overrides)).toBe(expected);
  });
});
