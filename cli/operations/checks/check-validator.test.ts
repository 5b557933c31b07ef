import { describe, expect, test } from 'vitest';
import { registry } from '../../../chains/registry.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { epochMs } from '../../../core/safety/time.ts';
import {
  amber,
  birch,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  run,
  t,
  v,
  withOneNode,
} from '../../../test/support/core.ts';
import type { Finding } from './finding.ts';
import {
  checkFleet,
  checkValidatorReading,
  overdueDays,
  type FleetReading,
  type ValidatorReading,
} from './check-validator.ts';

const dayMs = 86_400_000;
const now = epochMs(1_700_000_000_000);
const ago = (days: number): number => now - days * dayMs;

const stack = (options: Partial<FleetReading> = {}) =>
  checkFleet(
    {
      table: { state: 'safe', sentence: 'One Region.' },
      caller: { value: robin },
      fleet: { value: [v] },
      frozen: { value: null },
      acknowledgedMs: { value: ago(3) },
      ...options,
    },
    now,
  );

const reportSnapshot = (
  sequence: number,
  options: { amber?: Partial<NodeReport> | null; birch?: Partial<NodeReport> | null } = {},
) => ({
  ...(options.amber === null ? {} : { [amber]: makeReport({ sequence, ...options.amber }) }),
  ...(options.birch === null
    ? {}
    : {
        [birch]: makeReport({
          node: birch,
          sequence,
          signing: false,
          height: 99,
          ...options.birch,
        }),
      }),
});
const reportPair = (options: Parameters<typeof reportSnapshot>[1] = {}) => ({
  value: { before: reportSnapshot(1, options), after: reportSnapshot(2, options) },
});

const validatorReading = (options: Partial<ValidatorReading> = {}): ValidatorReading => ({
  validator: v,
  caller: { value: robin },
  config: { value: makeConfig() },
  lease: { value: makeLease() },
  claimRunning: { value: true },
  pause: { value: undefined },
  history: { value: [{ atMs: ago(20) }, { atMs: ago(10) }] },
  fenceTest: { value: undefined },
  vault: { value: true },
  quarantined: { value: [] },
  placement: { value: { drains: {}, loads: {} } },
  head: null,
  outage: undefined,
  reports: reportPair(),
  ...options,
});
const runValidatorChecks = (options: Partial<ValidatorReading> = {}): Finding[] =>
  checkValidatorReading(validatorReading(options), { nowMs: now, chains: registry });
const findDiagnosis = (findings: readonly Finding[], check: string, node: string | null = null) => {
  const [finding, ...more] = findings.filter(
    (finding) => finding.check === check && finding.node === node,
  );
  expect([check, finding === undefined, more]).toEqual([check, false, []]);
  return [finding?.state, finding?.sentence, finding?.next];
};
const diagnosisFor = (
  options: Partial<ValidatorReading>,
  check: string,
  node: string | null = null,
) => findDiagnosis(runValidatorChecks(options), check, node);
const login = 'Test your credentials: aws sts get-caller-identity';
const restart = 'On that machine: sudo systemctl restart baton-guard@hub-1.service';
const fleetOk = (check: string, sentence: string) => ({
  check,
  validator: null,
  node: null,
  state: 'ok',
  sentence,
  next: null,
});

test('a failed fence test is a failure, and a missing one is a warning', () => {
  const results = [
    {
      node: amber,
      kind: 'stopped' as const,
      code: 'UnitMissing' as const,
      how: 'No unit.',
      atMs: now,
    },
  ];
  const record = { validator: v, id: 'a'.repeat(16), by: robin, atMs: now, results };
  expect(diagnosisFor({ fenceTest: { value: record } }, 'fences')).toMatchObject({
    0: 'fail',
    2: 'baton fence-test hub-1',
  });
});

describe('the stack', () => {
  test('passes when it is healthy', () => {
    expect(stack()).toStrictEqual([
      fleetOk('table', 'One Region.'),
      fleetOk('caller', `You are ${robin}.`),
      fleetOk('fleet', 'Validators configured: 1.'),
      fleetOk('breaker', 'The breaker is closed, so failovers can start.'),
      fleetOk('alert-test', 'An alert test was acknowledged 3 days ago.'),
    ]);
  });
  test.each([
    ['unsafe', 'fail'],
    ['unknown', 'unknown'],
  ] as const)('a table that is %s', (state, expected) => {
    const next =
      'Use a single-Region or strongly consistent table, and a role that may call dynamodb:DescribeTable on it.';
    expect(findDiagnosis(stack({ table: { state, sentence: 'So.' } }), 'table')).toEqual([
      expected,
      'So.',
      next,
    ]);
  });
  test('passes no check whose data could not be read', () => {
    const dark = stack({
      caller: { unknown: 'Who?' },
      fleet: { unknown: 'What?' },
      acknowledgedMs: { broken: 'Why?' },
    });
    expect(findDiagnosis(dark, 'caller')).toEqual(['unknown', 'Who?', login]);
    expect(findDiagnosis(dark, 'fleet')).toEqual(['unknown', 'What?', 'baton status']);
    expect(findDiagnosis(dark, 'alert-test')).toEqual(['fail', 'Why?', 'baton alert-test']);
  });
  test('fails when it is frozen', () => {
    expect(
      findDiagnosis(
        stack({ frozen: { value: { sentence: 'The fleet is frozen: 1.' } } }),
        'breaker',
      ),
    ).toEqual(['fail', 'The fleet is frozen: 1.', 'baton breaker']);
    expect(findDiagnosis(stack({ frozen: { unknown: 'No answer.' } }), 'breaker')).toEqual([
      'unknown',
      'No answer.',
      'baton breaker',
    ]);
  });
  test('fails without a validator', () => {
    expect(findDiagnosis(stack({ fleet: { value: [] } }), 'fleet')).toEqual([
      'fail',
      'No validator is configured.',
      'baton apply validators.yaml',
    ]);
  });
  test('warns if the last alert test is too old', () => {
    const days = overdueDays.alertTest;
    const next = 'baton alert-test';
    expect(findDiagnosis(stack({ acknowledgedMs: { value: null } }), 'alert-test')).toEqual([
      'warn',
      'No alert test has been acknowledged yet.',
      next,
    ]);
    expect(findDiagnosis(stack({ acknowledgedMs: { value: ago(days) } }), 'alert-test')).toEqual([
      'warn',
      `An alert test was acknowledged ${days} days ago.`,
      next,
    ]);
    expect(
      findDiagnosis(stack({ acknowledgedMs: { value: ago(days) + 1 } }), 'alert-test')[0],
    ).toBe('ok');
  });
});

describe('a validator', () => {
  test('passes when it is healthy', () => {
    const finding = (check: string, node: string | null, sentence: string): Finding => ({
      check,
      validator: v,
      node,
      state: 'ok',
      sentence,
      next: null,
    });
    expect(runValidatorChecks()).toStrictEqual([
      finding('configuration', null, 'Mode approve; evidence relinquished, stopped, powered-off.'),
      finding('lease', null, 'Who may sign now: amber, in term 1.'),
      finding('pause', null, 'Not paused.'),
      finding('principals', null, 'Each node has its own IAM principal.'),
      finding('vantages', null, 'Independent vantages: 2.'),
      finding('approvers', null, '1 approval needed, from 0 named approvers or 1 role.'),
      finding('timing', null, expect.stringContaining('= 10000 ms < lease 15000 ms') as string),
      finding('key', null, 'The key is sealed.'),
      finding('drill', null, 'It was last moved 10 days ago.'),
      {
        ...finding('fences', null, 'At least one of its 4 fences has never passed a test.'),
        state: 'warn',
        next: 'baton fence-test hub-1',
      },
      finding('guard', 'amber', 'Its guard is alive.'),
      finding('ready', 'amber', 'Synced, at height 100.'),
      finding('guard', 'birch', 'Its guard is alive.'),
      finding('ready', 'birch', 'Synced, at height 99.'),
      finding('armed', 'amber', 'It stops by itself 15000 ms after it last read the lease.'),
      finding('builds', null, 'Every guard is build b1.'),
    ]);
  });
  test.each<[ValidatorReading['config'], string, string, string]>([
    [{ value: undefined }, 'fail', 'It is not configured.', 'baton apply validators.yaml'],
    [{ unknown: 'No answer.' }, 'unknown', 'No answer.', 'baton status hub-1'],
    [{ broken: 'No hash.' }, 'fail', 'No hash.', 'baton status hub-1'],
  ])('whose configuration is %j', (config, state, sentence, next) => {
    expect(runValidatorChecks({ config })).toStrictEqual([
      { check: 'configuration', validator: v, node: null, state, sentence, next },
    ]);
  });
  test('passes no check whose data could not be read', () => {
    const unknown = { unknown: 'No answer.' };
    const dark = runValidatorChecks({
      caller: unknown,
      lease: unknown,
      pause: unknown,
      history: unknown,
      fenceTest: unknown,
      vault: unknown,
      reports: unknown,
    });
    for (const check of ['lease', 'pause', 'guards']) {
      expect(findDiagnosis(dark, check)).toEqual(['unknown', 'No answer.', 'baton status hub-1']);
    }
    expect(findDiagnosis(dark, 'approvers')).toEqual(['unknown', 'No answer.', login]);
    expect(findDiagnosis(dark, 'drill')).toEqual([
      'unknown',
      'No answer.',
      'baton switchover hub-1 --reason drill',
    ]);
    expect(findDiagnosis(dark, 'fences')).toEqual([
      'unknown',
      'No answer.',
      'baton fence-test hub-1',
    ]);
    expect(findDiagnosis(dark, 'key')).toEqual([
      'unknown',
      'No answer.',
      'baton doctor hub-1 --vault   (as custodian)',
    ]);
    expect(
      dark.filter(({ check }) => ['guard', 'ready', 'armed', 'builds'].includes(check)),
    ).toEqual([]);
  });
  test('warns when it is paused', () => {
    expect(diagnosisFor({ pause: { value: { by: 'robin', reason: 'Upgrade' } } }, 'pause')).toEqual(
      ['warn', 'Paused by robin: Upgrade. No failover starts.', 'baton resume hub-1'],
    );
  });
});

describe('the lease', () => {
  const moving = { value: makeLease({ phase: 'FENCED', term: t(2), claim: run('one') }) };
  test.each<[string, Partial<ValidatorReading>, unknown[]]>([
    [
      'is not there',
      { lease: { value: undefined } },
      ['fail', 'Who may sign now: nobody; it is not enrolled.', 'baton apply validators.yaml'],
    ],
    [
      'names another machine',
      { lease: { value: makeLease({ holder: 'i-0ceda00000000003' as typeof amber }) } },
      [
        'fail',
        'The holder i-0ceda00000000003 is not among the nodes.',
        'Add that node to validators.yaml again, then: baton apply validators.yaml',
      ],
    ],
    [
      'is moving',
      { lease: moving },
      ['warn', 'Term 2 is FENCED; one is running.', 'baton explain one'],
    ],
    [
      'stands still',
      { lease: moving, claimRunning: { value: false } },
      [
        'fail',
        'Term 2 is FENCED and one has ended. Watch starts an execution that finishes the move, unless the validator is paused or the breaker is open.',
        'baton status hub-1',
      ],
    ],
    [
      'moves or stands still',
      { lease: moving, claimRunning: { unknown: 'Who knows.' } },
      ['unknown', 'Who knows.', 'baton explain one'],
    ],
    [
      'is held, whatever became of its claim',
      { claimRunning: { unknown: 'Who knows.' } },
      ['ok', 'Who may sign now: amber, in term 1.', null],
    ],
  ])('%s', (_, options, expected) => {
    expect(diagnosisFor(options, 'lease')).toEqual(expected);
  });
});

describe('the key', () => {
  test('is not checked without --vault', () => {
    const next = 'baton doctor hub-1 --vault   (as custodian)';
    expect(diagnosisFor({ vault: null }, 'key')).toEqual([
      'unchecked',
      'Only a custodian may check whether the key is sealed.',
      next,
    ]);
  });
  test('fails if it is missing', () => {
    expect(diagnosisFor({ vault: { value: false } }, 'key')).toEqual([
      'fail',
      'No key is sealed, so Baton has no key to release.',
      'baton seal hub-1 --key-file FILE',
    ]);
  });
});

describe('the last drill', () => {
  const next = 'baton switchover hub-1 --reason drill';
  const days = overdueDays.drill;
  test.each<[number[], unknown[]]>([
    [[], ['warn', 'It has never been moved, so no drill shows that a failover works.', next]],
    [
      [ago(days + 5), ago(days)],
      ['warn', `It was last moved ${days} days ago.`, next],
    ],
    [
      [ago(days + 5), ago(days) + 1],
      ['ok', `It was last moved ${days - 1} days ago.`, null],
    ],
  ])('%j', (failovers, expected) => {
    expect(
      diagnosisFor({ history: { value: failovers.map((atMs) => ({ atMs })) } }, 'drill'),
    ).toEqual(expected);
  });
  test('warns about a single node, which has no standby', () => {
    const item = makeConfig(withOneNode);
    expect(diagnosisFor({ config: { value: item } }, 'drill')).toEqual([
      'warn',
      'It has only one node, so there is no standby to move to.',
      'Add a node to validators.yaml, then: baton apply validators.yaml',
    ]);
  });
});

describe('a guard', () => {
  const silent = { value: { before: reportSnapshot(2), after: reportSnapshot(2) } };
  test('that writes no new report is silent, and its last report is ignored', () => {
    for (const name of ['amber', 'birch']) {
      expect(diagnosisFor({ reports: silent }, 'guard', name)).toEqual([
        'fail',
        'Its guard has stopped reporting.',
        restart,
      ]);
      expect(diagnosisFor({ reports: silent }, 'ready', name)).toEqual([
        'unknown',
        'Its guard has sent no recent report.',
        restart,
      ]);
    }
    expect(
      diagnosisFor({ reports: reportPair({ amber: { asks: [birch] } }) }, 'armed', 'amber')[1],
    ).toBe(
      'It stops by itself 15000 ms after it last read the lease, unless every other guard promises.',
    );
    expect(diagnosisFor({ reports: silent }, 'armed', 'amber')).toEqual([
      'unknown',
      'Its guard is not reporting.',
      restart,
    ]);
    expect(diagnosisFor({ reports: silent }, 'builds')).toEqual([
      'unknown',
      'No guard reports its build.',
      'baton status hub-1',
    ]);
  });
  test('that never reported', () => {
    expect(
      diagnosisFor(
        { reports: { value: { before: {}, after: reportSnapshot(1, { birch: null }) } } },
        'guard',
        'birch',
      ),
    ).toEqual(['fail', 'Its guard has never reported.', restart]);
  });
  test('that lags behind the highest other node', () => {
    expect(diagnosisFor({ quarantined: { value: [birch] } }, 'ready', 'birch')).toEqual([
      'fail',
      'Not ready: it was fenced and has not been readmitted.',
      'baton readmit hub-1 birch',
    ]);
    expect(diagnosisFor({ quarantined: { value: [birch] } }, 'ready', 'amber')[0]).toBe('ok');
    expect(
      diagnosisFor({ quarantined: { unknown: 'Not known: no answer.' } }, 'ready', 'birch'),
    ).toEqual(['unknown', 'Not known: no answer.', 'baton status hub-1']);
    expect(
      diagnosisFor({ reports: reportPair({ birch: { height: 94 } }) }, 'ready', 'birch'),
    ).toEqual([
      'fail',
      'Not ready: it is 6 behind the head, at most 5 allowed.',
      'baton status hub-1',
    ]);
    expect(
      diagnosisFor({ reports: reportPair({ amber: { height: 106 } }) }, 'ready', 'birch')[0],
    ).toBe('fail');
    expect(
      diagnosisFor({ reports: reportPair({ birch: { height: 110 } }) }, 'ready', 'amber')[0],
    ).toBe('fail');
    expect(
      diagnosisFor({ reports: reportPair({ amber: { height: null } }) }, 'ready', 'birch')[0],
    ).toBe('ok');
    expect(
      diagnosisFor(
        { reports: reportPair({ amber: { height: 300, sequence: 1 } }) },
        'ready',
        'birch',
      )[0],
    ).toBe('fail');
  });
  test('of another build gives one finding for all nodes', () => {
    const withBuild = (build: string) =>
      runValidatorChecks({ reports: reportPair({ birch: { build } }) });
    expect(findDiagnosis(withBuild('b2 (protocols 1-2)'), 'builds')[0]).toBe('ok');
    const two = withBuild('b3 (protocols 2-3)');
    expect(findDiagnosis(two, 'builds')).toEqual([
      'fail',
      'The guards run builds b1, b3 (protocols 2-3), which share no protocol.',
      'baton upgrade hub-1',
    ]);
    expect(findDiagnosis(two, 'ready', 'birch')[0]).toBe('ok');
  });
  test.each<[string, Partial<ValidatorReading>, unknown[]]>([
    [
      'is not armed',
      { reports: reportPair({ amber: { armed: false } }) },
      [
        'fail',
        'Its guard is not armed (committed to stop when the lease expires) for term 1, so a lapsed lease will not count as proof.',
        "Only a new term arms a guard. Check onControlPlaneLoss in the standbys' files, then: baton switchover hub-1",
      ],
    ],
    [
      'is armed for another term',
      { reports: reportPair({ amber: { armedTerm: t(2) } }) },
      [
        'fail',
        'Its guard is not armed (committed to stop when the lease expires) for term 1, so a lapsed lease will not count as proof.',
        "Only a new term arms a guard. Check onControlPlaneLoss in the standbys' files, then: baton switchover hub-1",
      ],
    ],
    [
      'is armed for a term that moves',
      { lease: { value: makeLease({ phase: 'FENCING', term: t(2) }) } },
      ['unknown', 'Nobody holds term 2 yet.', 'baton status hub-1'],
    ],
    [
      'has not changed to hold yet',
      { config: { value: makeConfig({ policy: { onControlPlaneLoss: 'hold' } }) } },
      [
        'warn',
        'The policy is hold, but its guard still stops when it cannot read the lease.',
        expect.stringContaining('baton switchover hub-1'),
      ],
    ],
    [
      'holds by policy',
      {
        config: { value: makeConfig({ policy: { onControlPlaneLoss: 'hold' } }) },
        reports: reportPair({ amber: { armed: false } }),
      },
      ['ok', 'With the policy hold, it keeps signing when it cannot read the lease.', null],
    ],
  ])('%s', (_, options, expected) => {
    expect(diagnosisFor(options, 'armed', 'amber')).toEqual(expected);
  });
  test('is not checked for being armed if there is no lease', () => {
    const checks = (options: Partial<ValidatorReading>): string[] =>
      runValidatorChecks(options).map(({ check, node }) =>
        check === 'armed' ? `armed ${String(node)}` : check,
      );
    const others = checks({}).filter((check) => check !== 'armed amber');
    expect(others.length).toBe(checks({}).length - 1);
    expect(checks({ lease: { value: undefined } })).toEqual(others);
    expect(
      checks({ lease: { value: makeLease({ holder: 'i-0ceda00000000003' as typeof amber }) } }),
    ).toEqual(others);
  });
  test('must be armed only on the holder', () => {
    const birchHolds = { value: makeLease({ holder: birch }) };
    expect(diagnosisFor({ lease: birchHolds }, 'armed', 'birch')[0]).toBe('ok');
    expect(diagnosisFor({ lease: birchHolds }, 'lease')[1]).toBe(
      'Who may sign now: birch, in term 1.',
    );
    expect(
      runValidatorChecks({ lease: birchHolds }).filter(({ check }) => check === 'armed').length,
    ).toBe(1);
  });
});

test.each([
  ['holds a sealed key too', { value: true }, 'warn', 'baton gate show hub-1'],
  ['is empty', { value: false }, 'ok', null],
  ['was not read', null, 'ok', null],
])('a key in KMS, while the vault %s', (_, vault, state, next) => {
  const kmsKey = 'arn:aws:kms:us-east-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab';
  const config = { value: { ...makeConfig(), kmsKey } };
  expect(diagnosisFor({ config, vault }, 'key')).toEqual([
    state,
    expect.stringContaining('in KMS'),
    next,
  ]);
});

test('a prepared validator is not expected to have a lease', () => {
  const checks = runValidatorChecks({ isPrepared: true }).map(({ check }) => check);
  expect(checks).toContain('configuration');
  expect(checks).not.toContain('lease');
});
