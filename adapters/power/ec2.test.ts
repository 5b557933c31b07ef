import { beforeEach, describe, expect, test } from 'vitest';
import { BatonError } from '../../core/errors.ts';
import type { Ec2StopResponse } from '../../core/failover/fencing/power-order.ts';
import { provePoweredOff, type Ec2InstanceState } from '../../core/safety/power-proof.ts';
import { epochMs, monotonicMs, type Clock } from '../../core/safety/time.ts';
import { amber, fencing, noProof, t, v } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { respondToStop } from '../../test/support/power/ec2.ts';
import { ec2Switch, type Ec2Power } from './ec2.ts';

/** EC2 as a power switch: the stop order, EC2's response to it, and the described state. */

const { signal } = new AbortController();
const request = { validator: v, node: amber, term: t(2), power: { kind: 'ec2' } } as const;
const refusal = new BatonError('PowerFailed', 'EC2 did not take the order', { fix: 'aws' });

let nowMs = 0;
const clock: Clock = {
  epochMs: () => epochMs(0),
  monotonicMs: () => monotonicMs(nowMs),
  sleep: async () => undefined,
  timeout: () => new AbortController().signal,
};

/** A string is the state in which the order meets the instance. */
type Answer = string | Ec2StopResponse | Error;

/** Responses to orders and described states are returned in sequence, and the last one repeats. */
const ec2With = (options: { answers: Answer[]; views: (string | Partial<Ec2InstanceState>)[] }) => {
  const heard: string[] = [];
  const next = <T>(all: T[]): T => (all.length > 1 ? all.shift() : all[0]) as T;
  const power: Ec2Power = {
    off: async (node) => {
      heard.push(`off ${node}`);
      const response = next(options.answers);
      if (response instanceof Error) throw response;
      return typeof response === 'string' ? respondToStop(response) : response;
    },
    on: async (node) => void heard.push(`on ${node}`),
    describe: async (node) => {
      heard.push(`look ${node}`);
      const view = next(options.views);
      return {
        state: 'stopped',
        hibernates: false,
        reason: '',
        spot: false,
        ...(typeof view === 'string' ? { state: view } : view),
      };
    },
    test: async () => ({ works: true, code: 'works', how: '' }),
  };
  return { power, heard, orders: () => heard.filter((item) => item.startsWith('off')).length };
};
const pollProof = async (power: Ec2Power, options = request, term = 2) => {
  // A switch is recreated for each poll.
  const state = await ec2Switch(power, clock).state(options, signal);
  return provePoweredOff(fencing({ term: t(term) }), {
    request: options,
    ordered: true,
    reading: state,
    atMs: 5,
  });
};

beforeEach(() => {
  nowMs = 0;
});

describe('the stop order', () => {
  test('is sent immediately', async () => {
    const { power, heard } = ec2With({ answers: ['running'], views: ['running'] });
    expect(await ec2Switch(power, clock).off(request, signal)).toBe(true);
    expect(heard).toEqual([`look ${amber}`, `off ${amber}`]);
  });
  test('is not sent for a terminated instance', async () => {
    const { power, orders } = ec2With({ answers: [refusal], views: ['terminated'] });
    expect(await ec2Switch(power, clock).off(request, signal)).toBe(true);
    expect((await pollProof(power)).outcome).toBe('proof');
    expect(orders()).toBe(0);
  });
  test('is not sent if a power-off would prove nothing', async () => {
    const { power, orders } = ec2With({
      answers: ['running'],
      views: [{ state: 'running', hibernates: true }],
    });
    await expect(ec2Switch(power, clock).off(request, signal)).rejects.toMatchObject({
      code: 'PowerFailed',
      message: wording(amber),
      fix: 'baton fence-test hub-1',
    });
    expect(orders()).toBe(0);
  });
  test('waits until EC2 has described the instance', async () => {
    const views = ['unknown', 'unknown', 'running'];
    const { power, orders } = ec2With({ answers: ['running'], views });
    const off = () => ec2Switch(power, clock).off(request, signal);
    await expect(off()).rejects.toMatchObject({ code: 'PowerFailed' });
    expect((await pollProof(power)).outcome).toBe('none');
    expect(orders()).toBe(0);
    expect(await off()).toBe(true);
    expect(orders()).toBe(1);
  });
  test.each(['stopped', 'running', 'pending', 'stopping', 'shutting-down', ''])(
    'that is refused for a %o instance fails',
    async (state) => {
      const { power } = ec2With({ answers: [refusal], views: [state] });
      await expect(ec2Switch(power, clock).off(request, signal)).rejects.toThrow(refusal);
      expect((await pollProof(power)).outcome).toBe('none');
    },
  );
  test('is sent at most once a second, even when refused', async () => {
    const { power, orders } = ec2With({ answers: [refusal], views: ['running'] });
    for (nowMs = 0; nowMs < 3_000; nowMs += 250) {
      await expect(ec2Switch(power, clock).off(request, signal)).rejects.toThrow(refusal);
    }
    expect(orders()).toBe(3);
  });
});

describe('the state stopped', () => {
  test('is proof when a repeated order returns the same state', async () => {
    const { power, heard } = ec2With({
      answers: ['running', 'stopped'],
      views: ['running', 'running', 'stopping', 'stopped'],
    });
    await ec2Switch(power, clock).off(request, signal);
    const outcomes = [];
    for (nowMs = 4_000; nowMs < 4_750; nowMs += 250)
      outcomes.push((await pollProof(power)).outcome);
    expect(outcomes).toEqual(['none', 'none', 'proof']);
    expect(heard.map((item) => item.split(' ')[0])).toEqual([
      'look',
      'off',
      'look',
      'look',
      'look',
      'off',
    ]);
  });
  test('is proof immediately if the order returned it', async () => {
    const { power, orders } = ec2With({ answers: ['stopped'], views: ['stopped'] });
    await ec2Switch(power, clock).off(request, signal);
    expect((await pollProof(power)).outcome).toBe('proof');
    expect(orders()).toBe(1);
  });
  test('from before the order is no proof, and does not trigger an order on every poll', async () => {
    const { power, orders } = ec2With({ answers: ['running'], views: ['stopped'] });
    await ec2Switch(power, clock).off(request, signal);
    for (nowMs = 0; nowMs < 3_000; nowMs += 250) {
      expect(await pollProof(power)).toEqual(noProof(wording()));
    }
    // One per second, plus the first confirmation.
    expect(orders()).toBe(4);
  });
  test('is confirmed immediately, even within a second of the order', async () => {
    const { power } = ec2With({ answers: ['running', 'stopped'], views: ['running', 'stopped'] });
    await ec2Switch(power, clock).off(request, signal);
    expect(await pollProof(power)).toMatchObject({ outcome: 'proof' });
  });
  test('is no proof if the repeated order is refused', async () => {
    const { power } = ec2With({
      answers: ['running', new Error('RequestLimitExceeded')],
      views: ['stopped'],
    });
    await ec2Switch(power, clock).off(request, signal);
    nowMs = 2_000;
    expect(await pollProof(power)).toEqual(noProof(wording()));
  });
  test('stays proof for its term, even if the instance was started since', async () => {
    const { power, orders } = ec2With({ answers: ['stopped', 'stopping'], views: ['stopped'] });
    await ec2Switch(power, clock).off(request, signal);
    nowMs = 60_000;
    expect((await pollProof(power)).outcome).toBe('proof');
    expect(orders()).toBe(1);
  });
  test('returned in another term is no proof for this one', async () => {
    const { power } = ec2With({ answers: ['stopped', 'stopping'], views: ['stopped'] });
    await ec2Switch(power, clock).off(request, signal);
    const later = { ...request, term: t(3) };
    expect((await pollProof(power, later, 3)).outcome).toBe('none');
  });
  test('of a hibernated instance is no proof', async () => {
    const { power } = ec2With({
      answers: ['stopped'],
      views: [{}, { reason: 'Client.UserInitiatedHibernate' }],
    });
    await ec2Switch(power, clock).off(request, signal);
    expect((await pollProof(power)).outcome).toBe('none');
  });
});

test.each([
  ['running', false],
  ['stopped', true],
])('the record of an order that meets a %s instance is withdrawn: %s', async (state, expected) => {
  const { power } = ec2With({ answers: [state], views: ['running'] });
  let isWithdrawn = false;
  const withdraw = async (): Promise<void> => {
    isWithdrawn = true;
  };
  await ec2Switch(power, clock).off(request, signal, undefined, async () => withdraw);
  expect(isWithdrawn).toBe(expected);
});

test.each<[string, Answer[], boolean]>([
  ['running', ['running'], true],
  ['running', [refusal], true],
  ['running', ['stopping'], false],
  ['running', [{ ...respondToStop('stopping'), wasRetried: true }], true],
  ['running', ['stopped'], false],
  ['stopping', ['stopping'], false],
  ['stopping', ['running'], true],
  ['stopped', ['stopped'], false],
  ['stopped', ['running'], true],
  ['stopped', [new Error('timed out'), 'stopping'], true],
  ['unknown', ['running'], false],
])(
  'an instance described as %s, whose orders meet %j, was on: %s',
  async (view, answers, wasOn) => {
    const { power } = ec2With({ answers: [...answers], views: [view] });
    for (nowMs = 0; nowMs < answers.length * 1_000; nowMs += 1_000) {
      await ec2Switch(power, clock)
        .off(request, signal)
        .catch(() => false);
    }
    expect(await ec2Switch(power, clock).wasOn(request, signal)).toBe(wasOn);
    expect(await ec2Switch(power, clock).wasOn({ ...request, term: t(3) }, signal)).toBe(false);
  },
);

test.each([
  ['stopped', 'started'],
  ['stopping', 'busy'],
  ['running', 'running'],
  ['terminated', 'gone'],
])('powering on an instance that is %s gives %s', async (view, result) => {
  const { power, heard } = ec2With({ answers: [], views: [view] });
  expect(await ec2Switch(power, clock).on(request, signal)).toBe(result);
  expect(heard.includes(`on ${amber}`)).toBe(result === 'started');
});
