import { describe, expect, test } from 'vitest';
import { registry } from '../../../chains/registries/chains.ts';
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
import { checkValidatorReading, type ValidatorReading } from './check-validator.ts';
import { checkSwitches } from './check-switches.ts';
import type { StoredState } from '../../../functions/queries/validator-state.ts';
import { BatonError } from '../../../core/errors.ts';
import { observedValue } from '../../../core/observed.ts';
import { makeAssessInput } from '../../../test/support/assess.ts';
import { checkFleet, overdueDays, type FleetReading } from './check-fleet.ts';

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

type Options = Partial<ValidatorReading> & { stored?: Partial<StoredState> };

const unreadable = new BatonError('LeaseUnreachable', 'throttled', { fix: '' });
const moves = (...times: number[]) => times.map((atMs) => ({ execution: 'one', atMs }));

const runValidatorChecks = ({ stored, ...options }: Options = {}): Finding[] => {
  const { config = { value: makeConfig() }, lease = { value: makeLease() } } = options;
  const loaded = observedValue(config);
  const facts = {
    lease: observedValue(lease),
    claimRunning: true,
    history: moves(ago(20), ago(10)),
  };
  const reading: ValidatorReading = {
    validator: v,
    caller: { value: robin },
    config,
    lease,
    state: loaded && makeAssessInput({ config: loaded, ...facts, ...stored }),
    verdict: 'healthy',
    fenceTest: { value: undefined },
    vault: { value: true },
    head: null,
    reports: reportPair(),
    ...options,
  };
  return checkValidatorReading(reading, { nowMs: now, chains: registry });
};
/** Returns the check's state. Its message and its advice go to a snapshot. */
const findDiagnosis = (findings: readonly Finding[], check: string, node: string | null = null) => {
  const [finding, ...more] = findings.filter(
    (finding) => finding.check === check && finding.node === node,
  );
  expect([check, finding === undefined, more]).toEqual([check, false, []]);
  expect(`${finding?.sentence}\nnext: ${finding?.next}`).toMatchSnapshot();
  return finding?.state;
};
const diagnosisFor = (options: Options, check: string, node: string | null = null) =>
  findDiagnosis(runValidatorChecks(options), check, node);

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
  expect(diagnosisFor({ fenceTest: { value: record } }, 'fences')).toBe('fail');
});

test('a switch that only lacks its real cut is a warning, and does not hold up the hand-over', () => {
  const base = makeConfig();
  const nodes = base.nodes.map((node) => ({
    ...node,
    power: { kind: 'latitude', server: `sv_${node.name}`, parameter: 'p' } as const,
  }));
  const config = { ...base, nodes };
  const results = nodes.flatMap(({ id: node }) => [
    { node, kind: 'stopped', code: 'works', how: 'x', atMs: now, workedAtMs: now } as const,
    { node, kind: 'powered-off', code: 'PowerUnconfirmed', how: 'x', atMs: now } as const,
  ]);
  const record = { validator: v, id: 'a'.repeat(16), by: robin, atMs: now, results };
  expect(diagnosisFor({ config: { value: config }, fenceTest: { value: record } }, 'fences')).toBe(
    'ok',
  );
  expect(checkSwitches({ config, confirmedSwitches: [birch] })).toMatchObject([
    { node: 'amber', state: 'warn', next: 'baton fence-test hub-1 --node amber --cut-power' },
  ]);
});

describe('the stack', () => {
  test('passes when it is healthy', () => {
    expect(stack().filter(({ state }) => state !== 'ok')).toEqual([]);
  });
  test.each([
    ['unsafe', 'fail'],
    ['unknown', 'unknown'],
  ] as const)('a table that is %s', (state, expected) => {
    expect(findDiagnosis(stack({ table: { state, sentence: 'So.' } }), 'table')).toEqual(expected);
  });
  test('passes no check whose data could not be read', () => {
    const dark = stack({
      caller: { unknown: 'Who?' },
      fleet: { unknown: 'What?' },
      acknowledgedMs: { broken: 'Why?' },
    });
    expect(findDiagnosis(dark, 'caller')).toBe('unknown');
    expect(findDiagnosis(dark, 'fleet')).toBe('unknown');
    expect(findDiagnosis(dark, 'alert-test')).toBe('fail');
  });
  test('fails when it is frozen', () => {
    expect(
      findDiagnosis(
        stack({ frozen: { value: { sentence: 'The fleet is frozen: 1.' } } }),
        'breaker',
      ),
    ).toBe('fail');
    expect(findDiagnosis(stack({ frozen: { unknown: 'No answer.' } }), 'breaker')).toBe('unknown');
  });
  test('fails without a validator', () => {
    expect(findDiagnosis(stack({ fleet: { value: [] } }), 'fleet')).toBe('fail');
  });
  test('warns if the last alert test is too old', () => {
    const days = overdueDays.alertTest;
    expect(findDiagnosis(stack({ acknowledgedMs: { value: null } }), 'alert-test')).toBe('warn');
    expect(findDiagnosis(stack({ acknowledgedMs: { value: ago(days) } }), 'alert-test')).toBe(
      'warn',
    );
    expect(findDiagnosis(stack({ acknowledgedMs: { value: ago(days) + 1 } }), 'alert-test')).toBe(
      'ok',
    );
  });
});

describe('a validator', () => {
  test('passes when it is healthy', () => {
    const findings = runValidatorChecks();
    expect(findings.filter(({ state }) => state !== 'ok')).toMatchObject([
      { check: 'fences', state: 'warn' },
    ]);
    expect(findings.map(({ check, sentence }) => `${check}: ${sentence}`)).toMatchSnapshot();
  });
  test.each([
    [{ value: undefined }, 'fail'],
    [{ unknown: 'No answer.' }, 'unknown'],
    [{ broken: 'No hash.' }, 'fail'],
  ])('whose configuration is %j', (config, state) => {
    expect(runValidatorChecks({ config })).toMatchObject([{ check: 'configuration', state }]);
  });
  test('passes no check whose data could not be read', () => {
    const unknown = { unknown: 'No answer.' };
    const dark = runValidatorChecks({
      caller: unknown,
      lease: unknown,
      stored: { unknown: { paused: unreadable, history: unreadable } },
      fenceTest: unknown,
      vault: unknown,
      reports: unknown,
    });
    for (const check of ['lease', 'pause', 'guards']) {
      expect(findDiagnosis(dark, check)).toBe('unknown');
    }
    expect(findDiagnosis(dark, 'approvers')).toBe('unknown');
    expect(findDiagnosis(dark, 'drill')).toBe('unknown');
    expect(findDiagnosis(dark, 'fences')).toBe('unknown');
    expect(findDiagnosis(dark, 'key')).toBe('unknown');
    expect(
      dark.filter(({ check }) => ['guard', 'ready', 'armed', 'builds'].includes(check)),
    ).toEqual([]);
  });
  test('warns when it is paused', () => {
    expect(
      diagnosisFor({ stored: { paused: { by: 'robin', reason: 'Upgrade', atMs: now } } }, 'pause'),
    ).toBe('warn');
  });
});

describe('the lease', () => {
  const moving = { value: makeLease({ phase: 'FENCED', term: t(2), claim: run('one') }) };
  test.each<[string, Options, string]>([
    ['is not there', { lease: { value: undefined } }, 'fail'],
    [
      'names another machine',
      { lease: { value: makeLease({ holder: 'i-0ceda00000000003' as typeof amber }) } },
      'fail',
    ],
    ['is moving', { lease: moving }, 'warn'],
    ['stands still', { lease: moving, stored: { claimRunning: false } }, 'fail'],
    [
      'moves or stands still',
      { lease: moving, stored: { unknown: { claimRunning: unreadable } } },
      'unknown',
    ],
    [
      'is held, whatever became of its claim',
      { stored: { unknown: { claimRunning: unreadable } } },
      'ok',
    ],
  ])('%s', (_, options, expected) => {
    expect(diagnosisFor(options, 'lease')).toEqual(expected);
  });
});

describe('the key', () => {
  test('is not checked without --vault', () => {
    expect(diagnosisFor({ vault: null }, 'key')).toBe('unchecked');
  });
  test('fails if it is missing', () => {
    expect(diagnosisFor({ vault: { value: false } }, 'key')).toBe('fail');
  });
});

describe('the last drill', () => {
  const days = overdueDays.drill;
  test.each<[number[], string]>([
    [[], 'warn'],
    [[ago(days + 5), ago(days)], 'warn'],
    [[ago(days + 5), ago(days) + 1], 'ok'],
  ])('%j', (failovers, expected) => {
    expect(diagnosisFor({ stored: { history: moves(...failovers) } }, 'drill')).toEqual(expected);
  });
  test('warns about a single node, which has no standby', () => {
    const item = makeConfig(withOneNode);
    expect(diagnosisFor({ config: { value: item } }, 'drill')).toBe('warn');
  });
});

describe('a guard', () => {
  const silent = { value: { before: reportSnapshot(2), after: reportSnapshot(2) } };
  test('that writes no new report is silent, and its last report is ignored', () => {
    for (const name of ['amber', 'birch']) {
      expect(diagnosisFor({ reports: silent }, 'guard', name)).toBe('fail');
      expect(diagnosisFor({ reports: silent }, 'ready', name)).toBe('unknown');
    }
    expect(
      diagnosisFor({ reports: reportPair({ amber: { asks: [birch] } }) }, 'armed', 'amber'),
    ).toBe('ok');
    expect(diagnosisFor({ reports: silent }, 'armed', 'amber')).toBe('unknown');
    expect(diagnosisFor({ reports: silent }, 'builds')).toBe('unknown');
  });
  test.each([{ distress: 'ValidatorDown: x' }, { synced: false }])(
    'that fell silent after reporting %o is looked up in its log, as the status advises',
    (birch) => {
      const last = reportSnapshot(2, { birch });
      const findings = runValidatorChecks({ reports: { value: { before: last, after: last } } });
      const ready = findings.find(({ check, node }) => check === 'ready' && node === 'birch');
      expect(ready?.next).toContain('journalctl');
    },
  );
  test('that never reported', () => {
    expect(
      diagnosisFor(
        { reports: { value: { before: {}, after: reportSnapshot(1, { birch: null }) } } },
        'guard',
        'birch',
      ),
    ).toBe('fail');
  });
  test.each<[string, Partial<StoredState>, string]>([
    [
      'a power order',
      { pendingOrders: { [birch]: { validator: v, purpose: 'test', dueMs: now } } },
      'fail',
    ],
    [
      'a fence command',
      { pendingOrders: { [birch]: { validator: v, purpose: 'command', dueMs: now } } },
      'fail',
    ],
    ['an order that cannot be read', { unknown: { pendingOrders: unreadable } }, 'unknown'],
  ])('that may be stopped by %s', (_, stored, expected) => {
    expect(diagnosisFor({ stored }, 'ready', 'birch')).toBe(expected);
  });
  test('that lags behind the highest other node', () => {
    expect(diagnosisFor({ stored: { quarantined: [birch] } }, 'ready', 'birch')).toBe('fail');
    expect(diagnosisFor({ stored: { quarantined: [birch] } }, 'ready', 'amber')).toBe('ok');
    expect(
      diagnosisFor({ stored: { unknown: { quarantined: unreadable } } }, 'ready', 'birch'),
    ).toBe('unknown');
    expect(diagnosisFor({ reports: reportPair({ birch: { height: 94 } }) }, 'ready', 'birch')).toBe(
      'fail',
    );
    expect(
      diagnosisFor({ reports: reportPair({ amber: { height: 106 } }) }, 'ready', 'birch'),
    ).toBe('fail');
    expect(
      diagnosisFor({ reports: reportPair({ birch: { height: 110 } }) }, 'ready', 'amber'),
    ).toBe('fail');
    expect(
      diagnosisFor({ reports: reportPair({ amber: { height: null } }) }, 'ready', 'birch'),
    ).toBe('ok');
    expect(
      diagnosisFor(
        { reports: reportPair({ amber: { height: 300, sequence: 1 } }) },
        'ready',
        'birch',
      ),
    ).toBe('fail');
  });
  test('of another build gives one finding for all nodes', () => {
    const withBuild = (build: string) =>
      runValidatorChecks({ reports: reportPair({ birch: { build } }) });
    expect(findDiagnosis(withBuild('b2 (protocols 1-2)'), 'builds')).toBe('ok');
    const two = withBuild('b3 (protocols 2-3)');
    expect(findDiagnosis(two, 'builds')).toBe('fail');
    expect(findDiagnosis(two, 'ready', 'birch')).toBe('ok');
  });
  test.each<[string, Options, string]>([
    ['is not armed', { reports: reportPair({ amber: { armed: false } }) }, 'fail'],
    ['is armed for another term', { reports: reportPair({ amber: { armedTerm: t(2) } }) }, 'fail'],
    [
      'is armed for a term that moves',
      { lease: { value: makeLease({ phase: 'FENCING', term: t(2) }) } },
      'unknown',
    ],
    [
      'has not changed to hold yet',
      { config: { value: makeConfig({ policy: { onControlPlaneLoss: 'hold' } }) } },
      'warn',
    ],
    [
      'holds by policy',
      {
        config: { value: makeConfig({ policy: { onControlPlaneLoss: 'hold' } }) },
        reports: reportPair({ amber: { armed: false } }),
      },
      'ok',
    ],
  ])('%s', (_, options, expected) => {
    expect(diagnosisFor(options, 'armed', 'amber')).toEqual(expected);
  });
  test('is not checked for being armed if there is no lease', () => {
    const checks = (options: Options): string[] =>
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
    expect(diagnosisFor({ lease: birchHolds }, 'armed', 'birch')).toBe('ok');
    expect(diagnosisFor({ lease: birchHolds }, 'lease')).toBe('ok');
    expect(
      runValidatorChecks({ lease: birchHolds }).filter(({ check }) => check === 'armed').length,
    ).toBe(1);
  });
});

test.each([
  ['holds a sealed key too', { value: true }, 'warn'],
  ['is empty', { value: false }, 'ok'],
  ['was not read', null, 'ok'],
])('a key in KMS, while the vault %s', (_, vault, state) => {
  const kmsKey = 'arn:aws:kms:us-east-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab';
  const config = { value: { ...makeConfig(), kmsKey } };
  expect(diagnosisFor({ config, vault }, 'key')).toEqual(state);
});

test.each([
  ['amber', 'OwnKey: it has one.', 'ok'],
  ['amber', 'OwnKey: CannotSign: no library', 'fail'],
  ['birch', 'CannotSign: no library', 'fail'],
])('before a hand-over, %s with the distress %j is judged %s', (name, distress, state) => {
  const reports = reportPair({ [name]: { distress } });
  const findings = runValidatorChecks({
    isPrepared: true,
    reports,
    stored: { reports: reports.value.after },
  });
  expect(findings.find(({ check, node }) => check === 'ready' && node === name)?.state).toBe(state);
});

test('a prepared validator is not expected to have a lease', () => {
  const checks = runValidatorChecks({ isPrepared: true }).map(({ check }) => check);
  expect(checks).toContain('configuration');
  expect(checks).not.toContain('lease');
});
