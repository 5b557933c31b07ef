import { describe, expect, test } from 'vitest';
import { byHand, makeAssessInput } from '../../test/support/assess.ts';
import { registry } from '../../chains/registries/chains.ts';
import { checkValidatorReading } from '../../cli/operations/checks/check-validator.ts';
import {
  amber,
  birch,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  systemdChain,
  v,
} from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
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
  message: wording('hub-1', message),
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
      refusal('kmsKey', wording(), wording()),
    ],
    [
      'a key in KMS on a chain whose keys are of another kind',
      { chain: systemdChain, kmsKey },
      refusal('kmsKey', wording(), wording()),
    ],
    [
      'a chain whose signer cannot use the arbiter',
      { chain: systemdChain },
      refusal('custody', wording(), wording()),
    ],
    ['one node', alone, refusal('nodes', wording(), wording())],
    [
      'hold',
      policy({ onControlPlaneLoss: 'hold' }),
      refusal('policy.onControlPlaneLoss', wording('policy.onControlPlaneLoss'), wording()),
    ],
    [
      'drills',
      policy({ drill: { everyDays: 30, window: { from: '02:00', to: '04:00' } } }),
      refusal('policy.drill', wording('policy.drill'), wording('policy.drill')),
    ],
  ])('with %s is refused', (_, fields, expected) => {
    expect(validate(fields)).toEqual(expected);
  });
});

test('there is nothing to move, whatever is in the table', () => {
  for (const lease of [undefined, makeLease()]) {
    expect(
      assessRequest(makeAssessInput({ config: activeActive(), lease, request: byHand })),
    ).toEqual({
      decision: 'refused',
      code: 'NothingToMove',
      sentence: wording('hub-1'),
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
      state: makeAssessInput({ config: activeActive(), lease: undefined }),
      verdict: 'healthy',
      fenceTest: { value: undefined },
      vault: { value: true },
      head: null,
      reports: { value: { before: snapshotAt(1), after: snapshotAt(2) } },
    },
    { nowMs: epochMs(1), chains: registry },
  );
  const findingsFor = (check: string) =>
    findings
      .filter((finding) => finding.check === check)
      .map(({ state, sentence: message }) => [state, message]);
  expect(findingsFor('lease')).toEqual([['ok', wording()]]);
  expect(findingsFor('drill')).toEqual([['ok', wording()]]);
  expect(findingsFor('fences')).toEqual([['ok', wording()]]);
  expect(findings.filter(({ state }) => state === 'fail')).toEqual([]);
});
