import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { amber, birch, cedar, fencing, reportOf, t, v } from '../../test/support/core.ts';
import type { PowerConfig } from '../config/power.ts';
import {
  provePoweredOff,
  type Ec2InstanceState,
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
const ask = (power: PowerConfig): PowerRequest => ({
  validator: v,
  node: cedar,
  term: t(2),
  power,
});
const shown = {
  kind: 'redfish' as const,
  node: cedar,
  host: '10.0.0.9',
  system: '1',
  uuid,
  state: 'Off',
  wasOn: true,
  chassis: null,
};
const asked = { validator: v, node: cedar, term: 2, nonce: 'n' };
const answered = { ...asked, state: 'off' };
const told = { kind: 'webhook' as const, host: 'hooks.example', asked, answered, wasOn: true };
const ec2 = { kind: 'ec2' as const };
const plain: Ec2InstanceState = {
  state: 'stopped',
  hibernates: false,
  reason: 'Client.UserInitiatedShutdown',
  spot: false,
};
interface Of {
  power?: PowerConfig;
  ordered?: boolean;
  lease?: typeof lease;
  ask?: PowerRequest;
  report?: NodeReport | undefined;
}
const judge = (said: PowerReading, of: Of = {}) =>
  provePoweredOff(of.lease ?? lease, {
    ask: of.ask ?? ask(of.power ?? (said.kind === 'webhook' ? webhook : redfish)),
    ordered: of.ordered ?? true,
    said,
    atMs: 9,
    report: of.report,
  });

describe('power that is off', () => {
  test('is proof for exactly this node and term', () => {
    const evidence = { kind: 'powered-off', node: cedar, term: 2, atMs: 9 };
    expect(judge(shown)).toEqual({
      outcome: 'proof',
      evidence: {
        ...evidence,
        by: 'Redfish 10.0.0.9',
        how: `Redfish shows system 1 (UUID ${uuid}) as Off.`,
      },
    });
    expect(judge(told)).toEqual({
      outcome: 'proof',
      evidence: {
        ...evidence,
        by: 'webhook hooks.example',
        how: 'The signed answer of hooks.example says that the power is off.',
      },
    });
    expect(
      judge({ ...ec2, node: cedar, shown: plain, answered: 'stopped' }, { power: ec2 }),
    ).toEqual({
      outcome: 'proof',
      evidence: {
        ...evidence,
        by: 'EC2',
        how: 'EC2 shows the instance as stopped, and answered the order to stop it with the same word.',
      },
    });
  });
  test('is none before an order of this term was taken', () => {
    for (const said of [shown, told]) {
      expect(judge(said, { ordered: false })).toEqual({
        outcome: 'none',
        reason: 'no order of this term to cut its power was taken yet',
      });
    }
  });
  test('is none of another machine, node, validator, term or question', () => {
    const another = 'the answer is of another validator, node or term';
    const others: [PowerReading, string][] = [
      [
        { ...shown, uuid: '00000000-7742-3448-3784-823347823834' },
        `the system behind 10.0.0.9 has another UUID than ${uuid}`,
      ],
      [{ ...shown, system: '2' }, 'the answer is of system 2, not of 1'],
      [{ ...shown, node: amber }, `the state is of ${amber}, not of the recorded active ${cedar}`],
      [{ ...told, answered: { ...answered, node: amber } }, another],
      [{ ...told, answered: { ...answered, validator: 'hub-2' } }, another],
      [{ ...told, answered: { ...answered, term: 1 } }, another],
      [{ ...told, answered: { ...answered, nonce: 'm' } }, 'the answer is to another question'],
      [{ ...shown, state: 'On' }, 'Redfish says On; only Off counts'],
      [{ ...told, answered: { ...answered, state: 'on' } }, 'the webhook says on; only off counts'],
      [{ kind: 'unknown', reason: 'It gave no answer.' }, 'It gave no answer.'],
    ];
    for (const [said, reason] of others) expect(judge(said)).toEqual({ outcome: 'none', reason });
  });
  test('is none when something else was asked than the recorded active of this term', () => {
    for (const change of [{ node: birch }, { term: t(1) }, { validator: 'hub-2' as typeof v }]) {
      expect(judge(shown, { ask: { ...ask(redfish), ...change } })).toEqual({
        outcome: 'none',
        reason: `${change.node ?? cedar} was asked about, not the recorded active ${cedar} in this term`,
      });
    }
  });
  test('is none by another way than the configured one', () => {
    expect(judge(shown, { power: webhook })).toEqual({
      outcome: 'none',
      reason: 'Redfish answered, not the webhook',
    });
    expect(
      judge({ ...ec2, node: cedar, shown: plain, answered: 'stopped' }, { power: redfish }),
    ).toEqual({
      outcome: 'none',
      reason: 'EC2 answered, not Redfish',
    });
  });
  test('is none in any phase but FENCING', () => {
    for (const phase of ['HELD', 'FENCED', 'RELEASED'] as const) {
      expect(judge(shown, { lease: { ...lease, phase } })).toEqual({
        outcome: 'none',
        reason: `the lease is ${phase}, not FENCING`,
      });
    }
  });
});

describe('EC2', () => {
  const by = (
    shown: Partial<Ec2InstanceState>,
    answered: string | null = 'stopped',
    node = cedar,
  ) => judge({ ...ec2, node, shown: { ...plain, ...shown }, answered }, { power: ec2 });
  test('is believed about an instance that is terminated, whatever it answered to an order', () => {
    for (const answered of [null, 'stopping', 'unknown']) {
      expect(by({ state: 'terminated', hibernates: true }, answered)).toMatchObject({
        outcome: 'proof',
        evidence: { how: 'EC2 shows the instance as terminated.' },
      });
    }
  });
  test.each(['running', 'pending', 'stopping', 'shutting-down', 'unknown', '', 'Stopped'])(
    '%o is none',
    (state) => {
      expect(by({ state })).toEqual({
        outcome: 'none',
        reason: `EC2 says ${state}; only stopped and terminated count`,
      });
    },
  );
  test.each(['stopping', 'running', 'unknown', ''])(
    'one look that its answer to the order contradicts with %o is none',
    (answered) => {
      expect(by({}, answered)).toEqual({
        outcome: 'none',
        reason: `EC2 shows the instance as stopped, but answered the order with ${answered}`,
      });
    },
  );
  test('a look after an order that was refused is none', () => {
    expect(by({}, null)).toEqual({
      outcome: 'none',
      reason: 'EC2 shows the instance as stopped, but refused the order to stop it',
    });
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
  ])('an instance %s is none', (_, shown, why) => {
    expect(by(shown)).toEqual({
      outcome: 'none',
      reason: `EC2 shows the instance as stopped, but ${why}`,
    });
  });
  test.each(['', 'Client.InstanceInitiatedShutdown', 'Server.ScheduledStop'])(
    'an instance on demand that was stopped for %o is off',
    (reason) => {
      expect(by({ reason }).outcome).toBe('proof');
    },
  );
  test('a Spot instance that was stopped by the order is off', () => {
    expect(by({ spot: true }).outcome).toBe('proof');
  });
  test('the state of another instance is none', () => {
    expect(by({}, 'stopped', amber)).toEqual({
      outcome: 'none',
      reason: `the state is of ${amber}, not of the recorded active ${cedar}`,
    });
  });
});

describe('a machine that was called off before anybody cut its power', () => {
  const silent = reportOf({ node: cedar, floor: 1 });
  const [early, earlyHook] = [
    { ...shown, wasOn: false, chassis: 'Off' },
    { ...told, wasOn: false },
  ];
  test('is off when its chassis is, and its guard has been silent since the term was taken', () => {
    expect(judge(early, { report: silent }).outcome).toBe('proof');
    expect(judge(earlyHook, { report: silent }).outcome).toBe('proof');
  });
  test.each([
    ['On', 'On'],
    [null, 'not known to be off'],
  ])('is not known to be off while its chassis is %s', (chassis, words) => {
    expect(judge({ ...early, chassis }, { report: silent })).toEqual({
      outcome: 'none',
      reason: `Redfish said Off before the power was cut, and its chassis is ${words}`,
    });
  });
  test.each<[string, NodeReport | undefined, string]>([
    [
      'has reported in this term',
      reportOf({ node: cedar, floor: 2 }),
      'its guard has reported since this term was taken',
    ],
    ['cannot be read', undefined, 'no report of its guard can be read'],
    ['is that of another node', reportOf({ node: amber }), 'no report of its guard can be read'],
    [
      'is that of another validator',
      reportOf({ node: cedar, validator: 'hub-2' as typeof v }),
      'no report of its guard can be read',
    ],
  ])('is not known to be off when the word of its guard %s', (_, report, words) => {
    expect(judge(early, { report })).toEqual({
      outcome: 'none',
      reason: `Redfish said Off before the power was cut, and ${words}`,
    });
    expect(judge(earlyHook, { report })).toEqual({
      outcome: 'none',
      reason: `the webhook said off before the power was cut, and ${words}`,
    });
  });
  test('is judged by none of that when it went off after the order', () => {
    expect(judge(shown, { report: reportOf({ node: cedar, floor: 2 }) }).outcome).toBe('proof');
  });
});

test('no other word than Off and off is proof, whatever it is', () => {
  const words = fc.oneof(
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
    fc.property(words, fc.boolean(), (state, ordered) => {
      expect(judge({ ...shown, state }, { ordered }).outcome === 'proof').toBe(
        ordered && state === 'Off',
      );
      expect(
        judge({ ...told, answered: { ...answered, state } }, { ordered }).outcome === 'proof',
      ).toBe(ordered && state === 'off');
      expect(judge({ kind: 'unknown', reason: state }, { ordered }).outcome).toBe('none');
    }),
  );
});
