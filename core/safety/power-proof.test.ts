import * as fc from 'fast-check';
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
import { wording } from '../../test/support/message-matchers.ts';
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
        how: wording(uuid),
      },
    });
    expect(prove(webhookReading)).toEqual({
      outcome: 'proof',
      evidence: {
        ...evidence,
        by: 'webhook hooks.example',
        how: wording('hooks.example'),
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
        how: wording(),
      },
    });
  });
  test("is not proof before this term's power-off request was accepted", () => {
    for (const reading of [redfishReading, webhookReading]) {
      expect(prove(reading, { ordered: false })).toEqual(noProof(wording()));
    }
  });
  test('is not proof for another machine, node, validator, term or request', () => {
    const others: [PowerReading, string][] = [
      [
        { ...redfishReading, uuid: '00000000-7742-3448-3784-823347823834' },
        wording('10.0.0.9', uuid),
      ],
      [{ ...redfishReading, system: '2' }, wording()],
      [{ ...redfishReading, node: amber }, wording(amber, cedar)],
      [{ ...webhookReading, received: { ...response, node: amber } }, wording()],
      [{ ...webhookReading, received: { ...response, validator: 'hub-2' } }, wording()],
      [{ ...webhookReading, received: { ...response, term: 1 } }, wording()],
      [{ ...webhookReading, received: { ...response, nonce: 'm' } }, wording()],
      [{ ...redfishReading, state: 'On' }, wording('On')],
      [{ ...webhookReading, received: { ...response, state: 'on' } }, wording()],
      [{ kind: 'unknown', reason: 'It gave no answer.' }, 'It gave no answer.'],
    ];
    for (const [reading, reason] of others) expect(prove(reading)).toEqual(noProof(reason));
  });
  test('names a response about another node as a mix-up of the webhook', () => {
    const respond = (change: object) =>
      prove({ ...webhookReading, received: { ...response, ...change } });
    expect(respond({ node: amber })).toEqual(respond({ term: 1 }));
  });
  test("is not proof if the request was not about this term's holder", () => {
    for (const change of [{ node: birch }, { term: t(1) }, { validator: 'hub-2' as typeof v }]) {
      expect(prove(redfishReading, { ask: { ...requestFor(redfish), ...change } })).toEqual(
        noProof(wording(change.node ?? cedar, cedar)),
      );
    }
  });
  test('is not proof from a source other than the configured one', () => {
    expect(prove(redfishReading, { power: webhook })).toEqual(noProof(wording()));
    expect(
      prove(
        { ...ec2, node: cedar, instance: stoppedInstance, stopResponse: 'stopped' },
        { power: redfish },
      ),
    ).toEqual(noProof(wording()));
  });
  test('is not proof in any phase but FENCING', () => {
    for (const phase of ['HELD', 'FENCED', 'RELEASED'] as const) {
      expect(prove(redfishReading, { lease: { ...lease, phase } })).toEqual(
        noProof(wording(phase, 'FENCING')),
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
        evidence: { how: wording() },
      });
    }
  });
  test.each(['running', 'pending', 'stopping', 'shutting-down', 'unknown', '', 'Stopped'])(
    '%o is not proof',
    (state) => {
      expect(proveByEc2({ state })).toEqual(noProof(wording(state)));
    },
  );
  test.each(['stopping', 'running', 'unknown', ''])(
    'a reading is not proof if the response to the stop request was %o',
    (stopResponse) => {
      expect(proveByEc2({}, stopResponse)).toEqual(noProof(wording(stopResponse)));
    },
  );
  test('a reading after a refused stop request is not proof', () => {
    expect(proveByEc2({}, null)).toEqual(noProof(wording()));
  });
  test.each<[string, Partial<Ec2InstanceState>, string]>([
    ['that is set up to hibernate', { hibernates: true }, wording()],
    [
      'that was hibernated',
      { reason: 'Client.UserInitiatedHibernate' },
      wording('Client.UserInitiatedHibernate'),
    ],
    [
      'that EC2 interrupted',
      { spot: true, reason: 'Server.SpotInstanceShutdown' },
      wording('Server.SpotInstanceShutdown'),
    ],
    ['of Spot, stopped for no known reason', { spot: true, reason: '' }, wording()],
  ])('an instance %s is not proof', (_, instance, reason) => {
    expect(proveByEc2(instance)).toEqual(noProof(reason));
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
    expect(proveByEc2({}, 'stopped', amber)).toEqual(noProof(wording(amber, cedar)));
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
    [null, wording()],
  ])('is not known to be off while its chassis is %s', (chassis, reason) => {
    expect(prove({ ...early, chassis }, { report: silent })).toEqual(noProof(wording(reason)));
  });
  test.each<[string, NodeReport | undefined]>([
    ['has reported in this term', makeReport({ node: cedar, floor: 2 })],
    ['cannot be read', undefined],
    ['is that of another node', makeReport({ node: amber })],
    ['is that of another validator', makeReport({ node: cedar, validator: 'hub-2' as typeof v })],
  ])("is not known to be off if its guard's report %s", (_, report) => {
    expect(prove(early, { report })).toEqual(noProof(wording()));
    expect(prove(earlyHook, { report })).toEqual(noProof(wording()));
  });
  test('needs neither check if it went off after the request', () => {
    expect(prove(redfishReading, { report: makeReport({ node: cedar, floor: 2 }) }).outcome).toBe(
      'proof',
    );
  });
});

test('no state other than Off and off is proof', async () => {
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
  await fc.assert(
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
