import { describe, expect, test } from 'vitest';
import { registry } from '../../chains/registry.ts';
import { checkValidatorReading } from '../../cli/operations/checks/check-validator.ts';
import {
  amber,
  birch,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  run,
  systemdChain,
  v,
} from '../../test/support/core.ts';
import { BatonError } from '../errors.ts';
import { assessRequest } from '../failover/assess/assess.ts';
import { epochMs } from '../safety/time.ts';
import { checkValidator } from './check.ts';

/** The rules for an active-active validator (`custody: gate`). */

type Fields = Record<string, unknown>;
const activeActive = (fields: Fields = {}) => makeConfig({ custody: 'gate', ...fields });
const policy = (fields: Fields) => ({ policy: { approvers: ['role/approver'], ...fields } });
const kmsKey = 'arn:aws:kms:eu-central-1:123456789012:key/0a1b2c3d-0000-4000-8000-0123456789ab';
const alone = {
  nodes: [
    { name: 'amber', id: amber, principal: `arn:aws:sts::123456789012:assumed-role/node/${amber}` },
  ],
};

const validate = (fields: Fields): unknown => {
  try {
    return checkValidator(activeActive(fields), registry).custody;
  } catch (error) {
    return error instanceof BatonError ? error.toJSON() : error;
  }
};
const refusal = (field: string, message: string, fix: string) => ({
  code: 'ConfigInvalid',
  field: `hub-1.${field}`,
  message: `hub-1: ${message}`,
  fix,
});

describe('the configuration', () => {
  test('is valid with two nodes, and with custody release', () => {
    expect(validate({})).toBe('gate');
    expect(validate({ custody: 'release', ...alone })).toBe('release');
    expect(validate({ kmsKey })).toBe('gate');
  });
  test.each<[string, Fields, unknown]>([
    [
      'a key in KMS and custody release',
      { custody: 'release', kmsKey },
      refusal(
        'kmsKey',
        'a key in KMS needs custody gate, where the arbiter decides each signature',
        'Remove kmsKey, or set custody to gate.',
      ),
    ],
    [
      'a key in KMS on a chain whose keys are of another kind',
      { chain: systemdChain, kmsKey },
      refusal(
        'kmsKey',
        'the keys of systemd cannot sign in KMS: only Ed25519 keys can',
        'Remove kmsKey.',
      ),
    ],
    [
      'a chain whose signer cannot use the arbiter',
      { chain: systemdChain },
      refusal(
        'custody',
        'custody is gate: systemd has no signer that asks the arbiter',
        'Set custody to release.',
      ),
    ],
    [
      'one node',
      alone,
      refusal(
        'nodes',
        'custody gate with 1 node: expected at least 2, better 3',
        'Add nodes, or set custody to release.',
      ),
    ],
    [
      'hold',
      policy({ onControlPlaneLoss: 'hold' }),
      refusal(
        'policy.onControlPlaneLoss',
        'policy.onControlPlaneLoss is hold: with custody gate nothing is signed without the arbiter',
        'Set it to stop.',
      ),
    ],
    [
      'drills',
      policy({ drill: { everyDays: 30, window: { from: '02:00', to: '04:00' } } }),
      refusal(
        'policy.drill',
        'policy.drill is set, but custody gate has nothing to move',
        'Remove policy.drill.',
      ),
    ],
  ])('with %s is refused', (_, fields, expected) => {
    expect(validate(fields)).toEqual(expected);
  });
});

test('there is nothing to move, whatever is in the table', () => {
  for (const lease of [undefined, makeLease()]) {
    expect(
      assessRequest({
        config: activeActive(),
        configHash: 'c'.repeat(64),
        lease,
        reports: {},
        silent: [],
        quarantined: [],
        verdict: 'failing',
        head: 101,
        paused: null,
        frozen: null,
        history: [],
        nowMs: epochMs(1),
        request: {
          execution: run('one'),
          kind: 'failover',
          cause: { kind: 'operator', by: robin, reason: 'Asked.' },
        },
        window: null,
        claimRunning: false,
        dryRun: false,
        approvalAlways: false,
      }),
    ).toEqual({
      decision: 'refused',
      code: 'NothingToMove',
      sentence:
        'hub-1 is active-active (custody: gate). Every member signs, so there is nothing to move.',
      next: 'baton gate show hub-1',
      gates: [
        { gate: 'custody', node: null, seen: 'gate', required: 'release', verdict: 'closed' },
      ],
    });
  }
});

test('doctor expects no lease, drill or fence, and checks each guard', () => {
  const snapshotAt = (sequence: number) => ({
    [amber]: makeReport({ sequence }),
    [birch]: makeReport({ node: birch, sequence }),
  });
  const findings = checkValidatorReading(
    {
      validator: v,
      caller: { value: robin },
      config: { value: activeActive() },
      lease: { value: undefined },
      claimRunning: { value: false },
      pause: { value: undefined },
      history: { value: [] },
      fenceTest: { value: undefined },
      vault: { value: true },
      quarantined: { value: [] },
      placement: { value: { drains: {}, loads: {} } },
      head: null,
      outage: undefined,
      reports: { value: { before: snapshotAt(1), after: snapshotAt(2) } },
    },
    { nowMs: epochMs(1), chains: registry },
  );
  const findingsFor = (check: string) =>
    findings
      .filter((finding) => finding.check === check)
      .map(({ state, sentence: message }) => [state, message]);
  expect(findingsFor('lease')).toEqual([
    ['ok', 'Who may sign now: every member; the arbiter decides each signature.'],
  ]);
  expect(findingsFor('drill')).toEqual([
    ['ok', 'An active-active validator needs no drill: its key never moves.'],
  ]);
  expect(findingsFor('fences')).toEqual([
    ['ok', 'An active-active validator needs no fence: closing the arbiter ends all signing.'],
  ]);
  expect(findings.filter(({ state }) => state === 'fail')).toEqual([]);
});
