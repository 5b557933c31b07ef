import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  amber,
  birch,
  cedar,
  fencing,
  makeReport,
  noProof,
  t,
  v,
} from '../../test/support/core.ts';
import type { PowerConfig } from '../config/power.ts';
import { validatorId } from './ids.ts';
import {
  provePoweredOff,
  type Ec2InstanceState,
  type OrderedTerm,
  type PowerRequest,
  type PowerReading,
} from './power-proof.ts';
import type { NodeReport } from './report.ts';

const uuid = '38947555-7742-3448-3784-823347823834';
const redfish: PowerConfig = {
  kind: 'redfish',
  url: 'https://10.0.0.9',
  system: '1',
  uuid,
  parameter: 'cedar',
};
const webhook: PowerConfig = {
  kind: 'webhook',
  url: 'https://hooks.example/power',
  parameter: 'cedar',
};
const lease = fencing({ holder: cedar });
const requestFor = (power: PowerConfig): PowerRequest => ({
  validator: v,
  node: cedar,
  term: t(2),
  power,
});
const redfishReading = {
  kind: 'redfish' as const,
  node: cedar,
  host: '10.0.0.9',
  system: '1',
  uuid,
  state: 'Off',
  wasOn: true,
  chassis: null,
};
const subject = { validator: v, node: cedar, term: 2, nonce: 'n' };
const response = { ...subject, state: 'off' };
const webhookReading = {
  kind: 'webhook' as const,
  host: 'hooks.example',
  sent: subject,
  received: response,
  wasOn: true,
};
const ec2 = { kind: 'ec2' as const };
const stoppedInstance: Ec2InstanceState = {
  state: 'stopped',
  hibernates: false,
  reason: 'Client.UserInitiatedShutdown',
  spot: false,
};
interface Overrides {
  power?: PowerConfig;
  ordered?: boolean;
  orderedTerms?: OrderedTerm[];
  lease?: typeof lease;
  ask?: PowerRequest;
  report?: NodeReport | undefined;
}
const prove = (reading: PowerReading, overrides: Overrides = {}) =>
  provePoweredOff(overrides.lease ?? lease, {
    request:
      overrides.ask ??
      requestFor(overrides.power ?? (reading.kind === 'webhook' ? webhook : redfish)),
    ordered: overrides.ordered ?? true,
    orderedTerms: overrides.orderedTerms,
    reading,
    atMs: 9,
    report: overrides.report,
  });

describe('a reading that the power is off', () => {
  test('is proof for exactly this node and term', () => {
    const evidence = { kind: 'powered-off', node: cedar, term: 2, atMs: 9 };
    expect(prove(redfishReading)).toEqual({
      outcome: 'proof',
      evidence: {
        ...evidence,
        by: 'Redfish 10.0.0.9',
        how: `Redfish shows system 1 (UUID ${uuid}) as Off.`,
      },
    });
    expect(prove(webhookReading)).toEqual({
      outcome: 'proof',
      evidence: {
        ...evidence,
        by: 'webhook hooks.example',
        how: 'The signed response of hooks.example reports that the power is off.',
      },
    });
    expect(
      prove(
        { ...ec2, node: cedar, instance: stoppedInstance, stopResponse: 'stopped' },
        { power: ec2 },
      ),
    ).toEqual({
      outcome: 'proof',
      evidence: {
        ...evidence,
        by: 'EC2',
        how: 'EC2 shows the instance as stopped, and its response to the stop request confirmed that.',
      },
    });
  });
  test("is not proof before this term's power-off request was accepted", () => {
    for (const reading of [redfishReading, webhookReading]) {
      expect(prove(reading, { ordered: false })).toEqual(
        noProof('no request to cut its power has been accepted in this term yet'),
      );
    }
  });
  test('is not proof for another machine, node, validator, term or request', () => {
    const another = 'the response is about another validator, node or term';
    const others: [PowerReading, string][] = [
      [
        { ...redfishReading, uuid: '00000000-7742-3448-3784-823347823834' },
        `the system behind 10.0.0.9 does not have the UUID ${uuid}`,
      ],
      [{ ...redfishReading, system: '2' }, 'the response is about system 2, not about 1'],
      [
        { ...redfishReading, node: amber },
        `the power state is that of ${amber}, not of the holder ${cedar}`,
      ],
      [{ ...webhookReading, received: { ...response, node: amber } }, another],
      [{ ...webhookReading, received: { ...response, validator: 'hub-2' } }, another],
      [{ ...webhookReading, received: { ...response, term: 1 } }, another],
      [
        { ...webhookReading, received: { ...response, nonce: 'm' } },
        'the response belongs to another request',
      ],
      [{ ...redfishReading, state: 'On' }, 'Redfish says On; only Off counts'],
      [
        { ...webhookReading, received: { ...response, state: 'on' } },
        'the webhook says on; only off counts',
      ],
      [{ kind: 'unknown', reason: 'It gave no answer.' }, 'It gave no answer.'],
    ];
    for (const [reading, reason] of others) expect(prove(reading)).toEqual(noProof(reason));
  });
  test("is not proof if the request was not about this term's holder", () => {
    for (const change of [{ node: birch }, { term: t(1) }, { validator: 'hub-2' as typeof v }]) {
      expect(prove(redfishReading, { ask: { ...requestFor(redfish), ...change } })).toEqual(
        noProof(
          `the request was about ${change.node ?? cedar}, not about the holder ${cedar} in this term`,
        ),
      );
    }
  });
  test('is not proof from a source other than the configured one', () => {
    expect(prove(redfishReading, { power: webhook })).toEqual(
      noProof('Redfish responded, not the webhook'),
    );
    expect(
      prove(
        { ...ec2, node: cedar, instance: stoppedInstance, stopResponse: 'stopped' },
        { power: redfish },
      ),
    ).toEqual(noProof('EC2 responded, not Redfish'));
  });
  test('is not proof in any phase but FENCING', () => {
    for (const phase of ['HELD', 'FENCED', 'RELEASED'] as const) {
      expect(prove(redfishReading, { lease: { ...lease, phase } })).toEqual(
        noProof(`the lease is ${phase}, not FENCING`),
      );
    }
  });
});

describe('EC2', () => {
  const proveByEc2 = (
    instance: Partial<Ec2InstanceState>,
    stopResponse: string | null = 'stopped',
    node = cedar,
  ) =>
    prove(
      { ...ec2, node, instance: { ...stoppedInstance, ...instance }, stopResponse },
      { power: ec2 },
    );
  test('a terminated instance is proof, whatever the response to the stop request', () => {
    for (const stopResponse of [null, 'stopping', 'unknown']) {
      expect(proveByEc2({ state: 'terminated', hibernates: true }, stopResponse)).toMatchObject({
        outcome: 'proof',
        evidence: { how: 'EC2 shows the instance as terminated.' },
      });
    }
  });
  test.each(['running', 'pending', 'stopping', 'shutting-down', 'unknown', '', 'Stopped'])(
    '%o is not proof',
    (state) => {
      expect(proveByEc2({ state })).toEqual(
        noProof(`EC2 reports ${state}; only stopped and terminated count`),
      );
    },
  );
  test.each(['stopping', 'running', 'unknown', ''])(
    'a reading is not proof if the response to the stop request was %o',
    (stopResponse) => {
      expect(proveByEc2({}, stopResponse)).toEqual(
        noProof(
          `EC2 shows the instance as stopped, but its response to the stop request was ${stopResponse}`,
        ),
      );
    },
  );
  test('a reading after a refused stop request is not proof', () => {
    expect(proveByEc2({}, null)).toEqual(
      noProof('EC2 shows the instance as stopped, but refused the request to stop it'),
    );
  });
  test.each<[string, Partial<Ec2InstanceState>, string]>([
    [
      'that is set up to hibernate',
      { hibernates: true },
      'it is set up to hibernate, and its memory may have been kept',
    ],
    [
      'that was hibernated',
      { reason: 'Client.UserInitiatedHibernate' },
      'it was hibernated (Client.UserInitiatedHibernate), and its memory was kept',
    ],
    [
      'that EC2 interrupted',
      { spot: true, reason: 'Server.SpotInstanceShutdown' },
      'EC2 interrupted this Spot instance by itself (Server.SpotInstanceShutdown): its memory may have been kept',
    ],
    [
      'of Spot, stopped for no known reason',
      { spot: true, reason: '' },
      'EC2 interrupted this Spot instance by itself (no reason given): its memory may have been kept',
    ],
  ])('an instance %s is not proof', (_, instance, reason) => {
    expect(proveByEc2(instance)).toEqual(
      noProof(`EC2 shows the instance as stopped, but ${reason}`),
    );
  });
  test.each(['', 'Client.InstanceInitiatedShutdown', 'Server.ScheduledStop'])(
    'an on-demand instance that was stopped for %o is off',
    (reason) => {
      expect(proveByEc2({ reason }).outcome).toBe('proof');
    },
  );
  test('a Spot instance that was stopped on request is off', () => {
    expect(proveByEc2({ spot: true }).outcome).toBe('proof');
  });
  test('the state of another instance is not proof', () => {
    expect(proveByEc2({}, 'stopped', amber)).toEqual(
      noProof(`the power state is that of ${amber}, not of the holder ${cedar}`),
    );
  });
});

describe('a machine that was reported off before its power was cut', () => {
  const silent = makeReport({ node: cedar, floor: 1 });
  const [early, earlyHook] = [
    { ...redfishReading, wasOn: false, chassis: 'Off' },
    { ...webhookReading, wasOn: false },
  ];
  test('is off if its chassis is off and its guard has been silent since the term was taken', () => {
    expect(prove(early, { report: silent }).outcome).toBe('proof');
    expect(prove(earlyHook, { report: silent }).outcome).toBe('proof');
  });
  test.each([
    ['On', 'On'],
    [null, 'not known to be off'],
  ])('is not known to be off while its chassis is %s', (chassis, reason) => {
    expect(prove({ ...early, chassis }, { report: silent })).toEqual(
      noProof(`Redfish reported Off before the power was cut, and its chassis is ${reason}`),
    );
  });
  test.each<[string, NodeReport | undefined, string]>([
    [
      'has reported in this term',
      makeReport({ node: cedar, floor: 2 }),
      'its guard has reported since this term was taken',
    ],
    ['cannot be read', undefined, 'no report of its guard can be read'],
    ['is that of another node', makeReport({ node: amber }), 'no report of its guard can be read'],
    [
      'is that of another validator',
      makeReport({ node: cedar, validator: 'hub-2' as typeof v }),
      'no report of its guard can be read',
    ],
  ])("is not known to be off if its guard's report %s", (_, report, reason) => {
    expect(prove(early, { report })).toEqual(
      noProof(`Redfish reported Off before the power was cut, and ${reason}`),
    );
    expect(prove(earlyHook, { report })).toEqual(
      noProof(`the webhook reported off before the power was cut, and ${reason}`),
    );
  });
  test('needs neither check if it went off after the request', () => {
    expect(prove(redfishReading, { report: makeReport({ node: cedar, floor: 2 }) }).outcome).toBe(
      'proof',
    );
  });
});

test('no state other than Off and off is proof', () => {
  const states = fc.oneof(
    fc.string(),
    fc.constantFrom(
      'On',
      'PoweringOff',
      'PoweringOn',
      'Paused',
      'OFF',
      ' Off',
      'Off ',
      'stopped',
      'off',
      'Off',
      'unknown',
      '',
    ),
  );
  fc.assert(
    fc.property(states, fc.boolean(), (state, ordered) => {
      expect(prove({ ...redfishReading, state }, { ordered }).outcome === 'proof').toBe(
        ordered && state === 'Off',
      );
      expect(
        prove({ ...webhookReading, received: { ...response, state } }, { ordered }).outcome ===
          'proof',
      ).toBe(ordered && state === 'off');
      expect(prove({ kind: 'unknown', reason: state }, { ordered }).outcome).toBe('none');
    }),
  );
});

describe("a neighbour's order", () => {
  const own = { validator: v, node: cedar, term: t(2), wasOn: true };

  test.each<[string, Partial<OrderedTerm>, string]>([
    ['was sent after this term was taken', {}, 'proof'],
    ['was sent in the term before', { term: t(1) }, 'none'],
    ['lists only another validator', { validator: validatorId.parse('hub-2') }, 'none'],
    ['lists another node', { node: amber }, 'none'],
    ['met a controller that never showed the power on', { wasOn: false }, 'none'],
  ])('that %s', (_, change, outcome) => {
    const overrides = { ordered: false, orderedTerms: [{ ...own, ...change }] };
    expect(prove({ ...redfishReading, wasOn: false }, overrides).outcome).toBe(outcome);
  });

  test('does not replace the reading of this validator', () => {
    const overrides = { ordered: false, orderedTerms: [own] };
    const stale = {
      kind: 'ec2',
      node: cedar,
      instance: stoppedInstance,
      stopResponse: null,
    } as const;
    expect([
      prove({ ...redfishReading, state: 'On' }, overrides).outcome,
      prove({ ...webhookReading, received: { ...response, validator: 'hub-2' } }, overrides)
        .outcome,
      prove(stale, { ...overrides, power: ec2 }).outcome,
    ]).toEqual(['none', 'none', 'none']);
  });
});
