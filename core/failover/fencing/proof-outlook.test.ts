import { describe, expect, test } from 'vitest';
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
  outlooks,
  type HolderFacts,
  type OutlookInput,
} from './proof-outlook.ts';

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
  ...options,
});

interface Overrides {
  readonly holder?: Partial<HolderFacts>;
  readonly change?: (item: Record<string, unknown>) => void;
  readonly more?: Partial<OutlookInput>;
}
const buildInput = ({ holder = {}, change, more = {} }: Overrides = {}): OutlookInput => {
  const config = makeConfig(change);
  const [node] = config.nodes;
  if (!node) throw new Error('no node');
  return {
    config,
    lease: makeLease(),
    node,
    holder: holderFacts(holder),
    to: cedar,
    caller: robin,
    stack: 'baton',
    guardSigns: true,
    ...more,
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
/** The prediction for this kind of evidence, under a policy that accepts only this kind. */
const predict = (
  kind: EvidenceKind,
  overrides: Overrides = {},
  power: unknown = true,
): readonly [string, string] => {
  const [prospect, ...others] = predictEvidence(
    buildInput({ change: policy({ evidence: [kind] }, power), ...overrides }),
  );
  if (prospect?.kind !== kind || others.length > 0) throw new Error('not of this kind alone');
  return [prospect.outlook, prospect.sentence];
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
  expect(predict('powered-off', { holder: { machine } })[0]).toBe(outlook);
});

test('there are five outlooks', () => {
  expect(outlooks).toEqual(['expected', 'people', 'unknown', 'returns', 'never']);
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
    expect(predict('relinquished')).toEqual([
      'returns',
      'Its guard is silent. That is no proof: the guard would have to come back and give up the term.',
    ]);
    expect(predict('relinquished', { holder: { machine: null } })[0]).toBe('returns');
    expect(predict('relinquished', { holder: { machine: unobserved } })[0]).toBe('returns');
    expect(predict('relinquished', { holder: { machine: { broken: 'Broken.' } } })[0]).toBe(
      'returns',
    );
    expect(predict('relinquished', { holder: { machine: ec2('stopped') } })[0]).toBe('returns');
  });
  test('is expected from a live guard', () => {
    expect(predict('relinquished', { holder: { silent: false } })).toEqual([
      'expected',
      'Its guard is alive, and will give up the term once a failover starts.',
    ]);
    expect(predict('relinquished', { holder: { silent: false, machine: forgotten } })[0]).toBe(
      'expected',
    );
  });
  test.each([['terminated'], ['shutting-down']])(
    'never comes from a machine that is %s',
    (state) => {
      expect(predict('relinquished', { holder: { machine: ec2(state) } })).toEqual([
        'never',
        'Its machine is gone, and its guard with it.',
      ]);
    },
  );
  test('never comes from a machine that EC2 cannot find', () => {
    expect(predict('relinquished', { holder: { machine: forgotten } })[0]).toBe('never');
  });
  test('is expected if the guard has already relinquished this term', () => {
    const gave = { report: makeReport({ relinquished: { term: t(2), watermark: null } }) };
    expect(predict('relinquished', { holder: gave, more: { lease: fencing() } })).toEqual([
      'expected',
      'Its guard has given up term 2.',
    ]);
    expect(
      predict('relinquished', { holder: gave, more: { lease: fencing({ term: t(3) }) } })[0],
    ).toBe('returns');
    expect(
      predict('relinquished', { holder: gave, more: { lease: makeLease({ term: t(2) }) } })[0],
    ).toBe('returns');
    expect(
      predict('relinquished', { holder: { report: makeReport() }, more: { lease: fencing() } })[0],
    ).toBe('returns');
    expect(
      predict('relinquished', { holder: { report: undefined }, more: { lease: fencing() } })[0],
    ).toBe('returns');
  });
});

describe('stopped', () => {
  test('is expected if SSM reaches the agent', () => {
    expect(predict('stopped', { holder: { agent: { value: 'Online' } } })).toEqual([
      'expected',
      'SSM reports its agent as Online, but that may be minutes old. A successful stop command would be proof.',
    ]);
    expect(predict('stopped', { holder: { agent: { value: 'Online' }, machine: null } })[0]).toBe(
      'expected',
    );
  });
  test('is not expected if EC2 shows the machine as stopped, whatever SSM last saw', () => {
    expect(
      predict('stopped', { holder: { agent: { value: 'Online' }, machine: ec2('stopped') } })[0],
    ).toBe('returns');
  });
  test('is not expected if SSM does not reach the agent', () => {
    expect(predict('stopped')).toEqual([
      'returns',
      'SSM does not reach it (ConnectionLost): no command runs there unless it comes back.',
    ]);
    expect(predict('stopped', { holder: { agent: { value: undefined } } })).toEqual([
      'returns',
      'SSM does not reach it (not known to SSM): no command runs there unless it comes back.',
    ]);
  });
  test('never comes from a machine that is gone', () => {
    const holder = { agent: { value: 'Online' }, machine: ec2('terminated') };
    expect(predict('stopped', { holder })).toEqual([
      'never',
      'Its machine is gone: no command runs on it.',
    ]);
  });
  test('is unknown if SSM does not respond', () => {
    expect(predict('stopped', { holder: { agent: unobserved } })).toEqual([
      'unknown',
      'Not known: no answer.',
    ]);
    expect(predict('stopped', { holder: { agent: { broken: 'Broken.' } } })).toEqual([
      'unknown',
      'Broken.',
    ]);
  });
});

describe('powered-off', () => {
  test.each([
    ['stopped', 'EC2 shows it as stopped: that counts as proof once the term is taken.'],
    ['terminated', 'EC2 shows it as terminated: that counts as proof once the term is taken.'],
    ['stopping', 'EC2 shows it as stopping: that counts as proof once it has finished.'],
    ['shutting-down', 'EC2 shows it as shutting-down: that counts as proof once it has finished.'],
    ['running', 'EC2 shows it as running, and Baton will stop it once the term is taken.'],
  ])('%s', (state, sentence) => {
    expect(predict('powered-off', { holder: { machine: ec2(state) } })).toEqual([
      'expected',
      sentence,
    ]);
  });
  test('needs the tag unless the machine is already terminated', () => {
    for (const state of ['terminated', 'shutting-down']) {
      expect(predict('powered-off', { holder: { machine: ec2(state, null) } })[0]).toBe('expected');
    }
    for (const tag of [null, 'other']) {
      for (const state of ['running', 'stopping', 'stopped']) {
        expect(predict('powered-off', { holder: { machine: ec2(state, tag) } })).toEqual([
          'never',
          `EC2 shows it as ${state}, and without the tag baton=baton nothing may stop it.`,
        ]);
      }
    }
  });
  test('never comes from a machine that may hibernate, until it is terminated', () => {
    const machine = (state: string) => ({ value: { state, tag: 'baton', hibernates: true } });
    for (const state of ['running', 'stopping', 'stopped']) {
      expect(predict('powered-off', { holder: { machine: machine(state) } })).toEqual([
        'never',
        `EC2 shows it as ${state}, and hibernation is enabled: a stop does not prove that its memory is gone.`,
      ]);
    }
    expect(predict('powered-off', { holder: { machine: machine('terminated') } })[0]).toBe(
      'expected',
    );
  });
  test('never comes from a machine that EC2 cannot find', () => {
    const expected = ['never', `EC2 cannot find ${amber}, so it cannot confirm that it is off.`];
    expect(predict('powered-off', { holder: { machine: forgotten } })).toEqual(expected);
    expect(predict('powered-off', { holder: { machine: null } })).toEqual(expected);
  });
  test('is unknown if EC2 does not respond', () => {
    expect(predict('powered-off', { holder: { machine: unobserved } })).toEqual([
      'unknown',
      'Not known: no answer.',
    ]);
  });
  test('never comes from a node with power: false, even if it is terminated', () => {
    expect(predict('powered-off', { holder: { machine: ec2('terminated') } }, false)).toEqual([
      'never',
      'The node has power: false, so Baton cannot power it off and its EC2 state does not count.',
    ]);
  });
  test('is unknown for other power controllers, which are called only once the term is taken', () => {
    const power = { kind: 'webhook', url: 'https://fence.example.com/power', parameter: 'amber' };
    expect(predict('powered-off', {}, power)).toEqual([
      'unknown',
      'Once the term is taken, Baton cuts the power through its webhook and checks that it is off.',
    ]);
  });
});

describe('lapsed', () => {
  test('is expected if the guard was armed for the holder’s term', () => {
    expect(predict('lapsed')).toEqual([
      'expected',
      'Its guard was armed for term 1: it will have stopped 18579 ms after the term is taken.',
    ]);
  });
  test.each<[string, Partial<HolderFacts>]>([
    ['of one that was not', { report: makeReport({ armed: false }) }],
    ['of one that was armed for another term', { report: makeReport({ armedTerm: t(2) }) }],
    ['without a report', { report: undefined }],
  ])('not %s', (_, holder) => {
    expect(predict('lapsed', { holder })).toEqual([
      'never',
      'Its guard did not declare itself armed for term 1.',
    ]);
  });
  test('under the policy ask, is expected only if the new node was one of the guard’s peers', () => {
    const withPeers = (...nodes: (typeof birch)[]) => ({
      holder: { report: makeReport({ asks: nodes }) },
    });
    expect(predict('lapsed', withPeers(birch, cedar))[0]).toBe('expected');
    expect(predict('lapsed', withPeers(birch))).toEqual([
      'never',
      `Its guard keeps signing while its peers promise, and ${cedar} was not one of its peers in term 1.`,
    ]);
  });
});

describe('attested', () => {
  test('needs approvers other than the requester', () => {
    expect(predict('attested')).toEqual([
      'people',
      '1 of role/approver, other than the requester, must state how they stopped it: baton attest hub-1',
    ]);
  });
  test('never comes if too few approvers are left', () => {
    const change = policy({
      evidence: ['attested'],
      approvers: ['user/robin', 'user/sam'],
      quorum: 2,
    });
    expect(predict('attested', { change })).toEqual([
      'never',
      '2 of user/robin, user/sam must attest. The requester cannot, so too few are left.',
    ]);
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
    expect(predictAlone(['user/robin'])).toEqual([
      'people',
      'One of user/robin, who may be the requester, must state how they stopped it: baton attest hub-1',
    ]);
    expect(predictAlone([])[0]).toBe('never');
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
  const byPower =
    'power: true for amber, and powered-off in policy.evidence. EC2 shows it as terminated: that counts as proof once the term is taken.';
  const byLapse = [
    'lapsed in policy.evidence, with policy.assumptions.lapsed: clocks within 5 %, no machine resumed.',
    'Its guard was armed for term 1: it will have stopped 18579 ms after the term is taken.',
  ].join(' ');
  const attestationAdvice =
    'attested in policy.evidence, with policy.assumptions.attested and approvers other than the requester: a second person attests.';
  const gone = { machine: ec2('terminated') };
  const changes = (
    change: Overrides['change'],
    holder: Partial<HolderFacts> = gone,
    more: Overrides['more'] = {},
  ): string[] => suggestPolicyChanges(buildInput({ holder, more, ...(change ? { change } : {}) }));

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
    expect(changes(change, gone, { isAlone: true })).toEqual([
      'attested in policy.evidence, with policy.assumptions.attested and yourself among the approvers: you attest.',
    ]);
  });
  test('do not modify the configuration', () => {
    const input = buildInput({ holder: gone });
    const before = structuredClone(input.config);
    suggestPolicyChanges(input);
    expect(input.config).toEqual(before);
    expect(input.config.nodes.map(({ id }) => id)).toEqual([amber, birch]);
  });
});
