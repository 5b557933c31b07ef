import { describe, expect, test } from 'vitest';
import { wording } from '../../../test/support/message-matchers.ts';
import type { EvidenceKind } from '../../safety/evidence.ts';
import {
  amber,
  birch,
  cedar,
  makeConfig,
  fencing,
  makeLease,
  makeReport,
  robin,
  sam,
  t,
} from '../../../test/support/core.ts';
import {
  canProve,
  suggestPolicyChanges,
  hasQuorumWithout,
  predictEvidence,
  type FenceFacts,
  type OutlookInput,
} from './proof-outlook.ts';
import type { Lease } from '../../safety/lease.ts';
import type { NodeReport } from '../../safety/report.ts';

type HolderFacts = FenceFacts & { report: NodeReport | undefined; silent: boolean };

const running = { state: 'running', tag: 'baton' };
const ec2 = (state: string, tag: string | null = 'baton'): HolderFacts['machine'] => ({
  value: { state, tag },
});
const forgotten: HolderFacts['machine'] = { value: undefined };
const unobserved = { unknown: 'Not known: no answer.' };

/** By default amber is silent and unreachable by SSM, but EC2 shows it as running. */
const holderFacts = (options: Partial<HolderFacts> = {}): HolderFacts => ({
  report: makeReport(),
  silent: true,
  agent: { value: 'ConnectionLost' },
  machine: { value: running },
  stack: 'baton',
  hasStopObstacle: false,
  tests: [],
  requester: null,
  ...options,
});

interface Overrides {
  readonly holder?: Partial<HolderFacts>;
  readonly change?: (item: Record<string, unknown>) => void;
  readonly more?: { lease?: Lease; caller?: string; isAlone?: boolean; guardSigns?: boolean };
}
const buildInput = ({ holder = {}, change, more = {} }: Overrides = {}): OutlookInput => {
  const { report, silent, ...fences } = holderFacts(holder);
  const { lease = makeLease(), caller = robin, isAlone = false } = more;
  return {
    config: makeConfig(change),
    lease,
    reports: { [amber]: report, [cedar]: makeReport({ node: cedar, promised: false }) },
    silent: silent ? [amber] : [],
    confirmedSwitches: [],
    to: cedar,
    fences: { ...fences, requester: { arn: caller, isAlone } },
  };
};
const policy =
  (options: Record<string, unknown>, power: unknown = true) =>
  (item: Record<string, unknown>): void => {
    item['policy'] = { approvers: ['role/approver'], ...options };
    item['nodes'] = (item['nodes'] as Record<string, unknown>[]).map((node) => ({
      ...node,
      power,
    }));
  };
/** The outlook under a policy that accepts only this kind. Its message goes to a snapshot. */
const predict = (kind: EvidenceKind, overrides: Overrides = {}, power: unknown = true): string => {
  const [prospect, ...others] = predictEvidence(
    buildInput({ change: policy({ evidence: [kind] }, power), ...overrides }),
  );
  if (prospect?.kind !== kind || others.length > 0) throw new Error('not of this kind alone');
  expect(prospect.sentence).toMatchSnapshot();
  return prospect.outlook;
};

test.each([
  ['stopped', true, 'Server.SpotInstanceShutdown', 'never'],
  ['stopping', true, 'Server.SpotInstanceShutdown', 'never'],
  ['stopped', false, 'Client.UserInitiatedHibernate', 'never'],
  ['stopped', true, 'Client.UserInitiatedShutdown', 'expected'],
  ['terminated', true, 'Server.SpotInstanceTermination', 'expected'],
  ['running', true, '', 'expected'],
])('an instance that is %s (Spot: %s) after %s', (state, spot, reason, outlook) => {
  const machine = { value: { state, spot, reason, tag: 'baton' } };
  expect(predict('powered-off', { holder: { machine } })).toBe(outlook);
});

test('a failed fence test counts only where nothing newer was observed', () => {
  const tests = [{ node: amber, kind: 'stopped', code: 'offline' }] as const;
  expect(predict('stopped', { holder: { tests, agent: unobserved } })).toBe('returns');
  expect(predict('stopped', { holder: { tests, agent: { value: 'Online' } } })).toBe('expected');
});
test('each accepted kind is predicted, in the order of the policy', () => {
  const change = policy({ evidence: ['attested', 'powered-off', 'relinquished'] });
  expect(
    predictEvidence(buildInput({ change })).map(({ kind, outlook }) => [kind, outlook]),
  ).toEqual([
    ['attested', 'people'],
    ['powered-off', 'expected'],
    ['relinquished', 'returns'],
  ]);
});

describe('relinquished', () => {
  test('is not expected from a silent guard', () => {
    expect(predict('relinquished')).toBe('returns');
    expect(predict('relinquished', { holder: { machine: null } })).toBe('returns');
    expect(predict('relinquished', { holder: { machine: unobserved } })).toBe('returns');
    expect(predict('relinquished', { holder: { machine: { broken: 'Broken.' } } })).toBe('returns');
    expect(predict('relinquished', { holder: { machine: ec2('stopped') } })).toBe('returns');
  });
  test('is expected from a live guard', () => {
    expect(predict('relinquished', { holder: { silent: false } })).toBe('expected');
    expect(predict('relinquished', { holder: { silent: false, machine: forgotten } })).toBe(
      'expected',
    );
  });
  test.each([['terminated'], ['shutting-down']])(
    'never comes from a machine that is %s',
    (state) => {
      expect(predict('relinquished', { holder: { machine: ec2(state) } })).toBe('never');
    },
  );
  test('never comes from a machine that EC2 cannot find', () => {
    expect(predict('relinquished', { holder: { machine: forgotten } })).toBe('never');
  });
  test('is expected if the guard has already relinquished this term', () => {
    const gave = { report: makeReport({ relinquished: { term: t(2), watermark: null } }) };
    expect(predict('relinquished', { holder: gave, more: { lease: fencing() } })).toBe('expected');
    expect(
      predict('relinquished', { holder: gave, more: { lease: fencing({ term: t(3) }) } }),
    ).toBe('returns');
    expect(
      predict('relinquished', { holder: gave, more: { lease: makeLease({ term: t(2) }) } }),
    ).toBe('returns');
    expect(
      predict('relinquished', { holder: { report: makeReport() }, more: { lease: fencing() } }),
    ).toBe('returns');
    expect(
      predict('relinquished', { holder: { report: undefined }, more: { lease: fencing() } }),
    ).toBe('returns');
  });
});

describe('stopped', () => {
  test('is expected if SSM reaches the agent', () => {
    expect(predict('stopped', { holder: { agent: { value: 'Online' } } })).toBe('expected');
    expect(predict('stopped', { holder: { agent: { value: 'Online' }, machine: null } })).toBe(
      'expected',
    );
  });
  test('is not expected if EC2 shows the machine as stopped, whatever SSM last saw', () => {
    expect(
      predict('stopped', { holder: { agent: { value: 'Online' }, machine: ec2('stopped') } }),
    ).toBe('returns');
  });
  test('is not expected if SSM does not reach the agent', () => {
    expect(predict('stopped')).toBe('returns');
    expect(predict('stopped', { holder: { agent: { value: undefined } } })).toBe('returns');
  });
  test('never comes from a machine that is gone', () => {
    const holder = { agent: { value: 'Online' }, machine: ec2('terminated') };
    expect(predict('stopped', { holder })).toBe('never');
  });
  test('is unknown if SSM does not respond', () => {
    expect(predict('stopped', { holder: { agent: unobserved } })).toBe('unknown');
    expect(predict('stopped', { holder: { agent: { broken: 'Broken.' } } })).toBe('unknown');
  });
});

describe('powered-off', () => {
  test.each(['stopped', 'terminated', 'stopping', 'shutting-down', 'running'])('%s', (state) => {
    expect(predict('powered-off', { holder: { machine: ec2(state) } })).toBe('expected');
  });
  test('needs the tag unless the machine is already terminated', () => {
    for (const state of ['terminated', 'shutting-down']) {
      expect(predict('powered-off', { holder: { machine: ec2(state, null) } })).toBe('expected');
    }
    for (const tag of [null, 'other']) {
      for (const state of ['running', 'stopping', 'stopped']) {
        expect(predict('powered-off', { holder: { machine: ec2(state, tag) } })).toBe('never');
      }
    }
  });
  test('never comes from a machine that may hibernate, until it is terminated', () => {
    const machine = (state: string) => ({ value: { state, tag: 'baton', hibernates: true } });
    for (const state of ['running', 'stopping', 'stopped']) {
      expect(predict('powered-off', { holder: { machine: machine(state) } })).toBe('never');
    }
    expect(predict('powered-off', { holder: { machine: machine('terminated') } })).toBe('expected');
  });
  test('never comes from a machine that EC2 cannot find', () => {
    expect(predict('powered-off', { holder: { machine: forgotten } })).toBe('never');
    expect(predict('powered-off', { holder: { machine: null } })).toBe('never');
  });
  test('is unknown if EC2 does not respond', () => {
    expect(predict('powered-off', { holder: { machine: unobserved } })).toBe('unknown');
  });
  test('never comes from a node with power: false, even if it is terminated', () => {
    expect(predict('powered-off', { holder: { machine: ec2('terminated') } }, false)).toBe('never');
  });
  test("comes from a provider's switch only once it is confirmed, whatever the last test said", () => {
    const input = buildInput({
      change: policy({ evidence: ['powered-off'] }, false),
      holder: { tests: [{ node: amber, kind: 'powered-off', code: 'PowerUnconfirmed' }] },
    });
    const power = { kind: 'latitude', server: 'sv_1', parameter: 'amber' } as const;
    const config = {
      ...input.config,
      nodes: input.config.nodes.map((node) => ({ ...node, power })),
    };
    expect(predictEvidence({ ...input, config, confirmedSwitches: [cedar] })).toMatchObject([
      { outlook: 'never', sentence: wording('--cut-power') },
    ]);
    expect(predictEvidence({ ...input, config, confirmedSwitches: [amber] })).toMatchObject([
      { outlook: 'unknown' },
    ]);
  });
  test('is unknown for other power controllers, which are called only once the term is taken', () => {
    const power = { kind: 'webhook', url: 'https://fence.example.com/power', parameter: 'amber' };
    expect(predict('powered-off', {}, power)).toBe('unknown');
  });
});

describe('lapsed', () => {
  test('is expected if the guard was armed for the holder’s term', () => {
    expect(predict('lapsed')).toBe('expected');
  });
  test.each<[string, Partial<HolderFacts>]>([
    ['of one that was not', { report: makeReport({ armed: false }) }],
    ['of one that was armed for another term', { report: makeReport({ armedTerm: t(2) }) }],
    ['without a report', { report: undefined }],
  ])('not %s', (_, holder) => {
    expect(predict('lapsed', { holder })).toBe('never');
  });
  test('under the policy ask, is expected only if the new node was one of the guard’s peers', () => {
    const withPeers = (...nodes: (typeof birch)[]) => ({
      holder: { report: makeReport({ asks: nodes }) },
    });
    expect(predict('lapsed', withPeers(birch, cedar))).toBe('expected');
    expect(predict('lapsed', withPeers(birch))).toBe('never');
  });
});

describe('attested', () => {
  test('needs approvers other than the requester', () => {
    expect(predict('attested')).toBe('people');
  });
  test('never comes if too few approvers are left', () => {
    const change = policy({
      evidence: ['attested'],
      approvers: ['user/robin', 'user/sam'],
      quorum: 2,
    });
    expect(predict('attested', { change })).toBe('never');
  });
  test.each<[string[], number, boolean]>([
    [['user/sam'], 1, true],
    [['user/robin'], 1, false],
    [['user/robin', 'user/sam'], 1, true],
    [['user/robin', 'user/sam'], 2, false],
    [['user/sam', 'approver/sam'], 2, false],
    [['role/approver'], 3, true],
    [['arn:aws:iam::123456789012:role/approver'], 2, true],
    [['user/myrole/robin'], 1, false],
    [['permission-set/approver'], 2, true],
    [['user/permission-set/robin'], 1, false],
    [[], 1, false],
  ])('%j with a quorum of %i: %s', (approvers, quorum, enough) => {
    expect(hasQuorumWithout({ approvers, quorum }, robin)).toBe(enough);
  });
  test('may come from a single operator, but only if there is an approver', () => {
    const predictAlone = (approvers: string[]) =>
      predict('attested', {
        change: policy({ evidence: ['attested'], approvers }),
        more: { isAlone: true },
      });
    expect(predictAlone(['user/robin'])).toBe('people');
    expect(predictAlone([])).toBe('never');
  });
  test('is possible with a different requester', () => {
    expect(hasQuorumWithout({ approvers: ['user/robin'], quorum: 1 }, sam)).toBe(true);
  });
});

describe('whether any proof is possible', () => {
  test.each([
    ['expected', true],
    ['people', true],
    ['unknown', true],
    ['returns', false],
    ['never', false],
  ] as const)('%s: %s', (outlook, could) => {
    expect(canProve([{ kind: 'stopped', outlook, sentence: '' }])).toBe(could);
    expect(
      canProve([
        { kind: 'relinquished', outlook: 'never', sentence: '' },
        { kind: 'stopped', outlook, sentence: '' },
      ]),
    ).toBe(could);
  });
  test('no proof is possible without prospects', () => {
    expect(canProve([])).toBe(false);
  });
});

describe('suggested policy changes', () => {
  const assumptions = {
    lapsed: 'The clocks of our nodes run within 5 %.',
    attested: 'Whoever attests has seen it dark.',
  };
  const byPower = 'powered-off';
  const byLapse = 'lapsed';
  const attestationAdvice = 'attested';
  const gone = { machine: ec2('terminated') };
  const changes = (
    change: Overrides['change'],
    holder: Partial<HolderFacts> = gone,
    more: Overrides['more'] = {},
  ): (string | undefined)[] => {
    const input = buildInput({ holder, more, ...(change && { change }) });
    const suggestions = suggestPolicyChanges(input, more.guardSigns ?? true);
    expect(suggestions).toMatchSnapshot();
    return suggestions.map((text) => /powered-off|lapsed|attested/.exec(text)?.[0]);
  };

  test('list the strongest first', () => {
    expect(changes(policy({ evidence: ['stopped'] }, false))).toEqual([
      byPower,
      byLapse,
      attestationAdvice,
    ]);
  });
  test.each<[string, Overrides['change']]>([
    [
      'power without the kind',
      policy({ evidence: ['stopped', 'lapsed', 'attested'], assumptions }, true),
    ],
    [
      'the kind without power',
      policy({ evidence: ['powered-off', 'lapsed', 'attested'], assumptions }, false),
    ],
  ])('suggest the whole power fence for %s', (_, change) => {
    expect(changes(change)).toEqual([byPower]);
  });
  test('leave out what the policy already accepts', () => {
    expect(
      changes(policy({ evidence: ['powered-off', 'lapsed', 'attested'], assumptions })),
    ).toEqual([]);
  });
  test('leave out what would not help', () => {
    expect(
      changes(policy({ evidence: ['stopped'] }, false), { machine: forgotten, report: undefined }),
    ).toEqual([attestationAdvice]);
    expect(
      changes(policy({ evidence: ['stopped'] }, false), { machine: unobserved, report: undefined }),
    ).toEqual([attestationAdvice]);
  });
  test('leave out lapsed if the policy forbids it', () => {
    expect(changes(policy({ evidence: ['stopped'], onControlPlaneLoss: 'hold' }, false))).toEqual([
      byPower,
      attestationAdvice,
    ]);
    const daemon = (item: Record<string, unknown>): void => {
      policy({ evidence: ['stopped'] }, false)(item);
      item['chain'] = {
        kind: 'systemd',
        progressPath: '/p',
        progressPointer: '/p',
        headPath: '/h',
        headPointer: '/h',
      };
    };
    expect(changes(daemon, gone, { guardSigns: false })).toEqual([byPower, attestationAdvice]);
  });
  test('suggest approvers while too few can attest', () => {
    const change = policy({
      evidence: ['powered-off', 'lapsed', 'attested'],
      approvers: ['user/robin'],
      assumptions,
    });
    expect(changes(change)).toEqual([attestationAdvice]);
    expect(changes(change, gone, { caller: sam })).toEqual([]);
  });
  test('suggest that a single operator attests', () => {
    const change = policy({ evidence: ['powered-off', 'lapsed'], assumptions });
    expect(changes(change, gone, { isAlone: true })).toEqual([attestationAdvice]);
  });
});
