import { beforeEach, describe, expect, test } from 'vitest';
import { BatonError } from '../../core/errors.ts';
import { provePoweredOff, type Ec2InstanceState } from '../../core/safety/power-proof.ts';
import { epochMs, steadyMs, type Clock } from '../../core/safety/time.ts';
import { amber, fencing, t, v } from '../../test/support/core.ts';
import { ec2Switch, type Ec2Power } from './ec2.ts';

/** EC2 as a switch: an order, EC2's answer to it, and what it shows. */

const { signal } = new AbortController();
const ask = { validator: v, node: amber, term: t(2), power: { kind: 'ec2' } } as const;
const refusal = new BatonError('PowerFailed', 'EC2 did not take the order', { fix: 'aws' });

let nowMs = 0;
const clock: Clock = {
  epochMs: () => epochMs(0),
  steadyMs: () => steadyMs(nowMs),
  sleep: async () => undefined,
  timeout: () => new AbortController().signal,
};

/** Answers to orders, and views, each in turn; the last one stays. */
const ec2With = (of: {
  answers: (string | Error)[];
  views: (string | Partial<Ec2InstanceState>)[];
}) => {
  const heard: string[] = [];
  const next = <T>(all: T[]): T => (all.length > 1 ? all.shift() : all[0]) as T;
  const power: Ec2Power = {
    off: async (node) => {
      heard.push(`off ${node}`);
      const answer = next(of.answers);
      if (answer instanceof Error) throw answer;
      return answer;
    },
    describe: async (node) => {
      heard.push(`look ${node}`);
      const view = next(of.views);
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
  return { power, heard, orders: () => heard.filter((one) => one.startsWith('off')).length };
};
const look = async (power: Ec2Power, of = ask, term = 2) => {
  // A switch is made anew for each look.
  const said = await ec2Switch(power, clock).state(of, signal);
  return provePoweredOff(fencing({ term: t(term) }), { ask: of, ordered: true, said, atMs: 5 });
};

beforeEach(() => {
  nowMs = 0;
});

describe('the order', () => {
  test('is given at once', async () => {
    const { power, heard } = ec2With({ answers: ['stopping'], views: ['running'] });
    expect(await ec2Switch(power, clock).off(ask, signal)).toBe(true);
    expect(heard).toEqual([`look ${amber}`, `off ${amber}`]);
  });
  test('is none for a terminated machine: nothing is left to cut', async () => {
    const { power, orders } = ec2With({ answers: [refusal], views: ['terminated'] });
    expect(await ec2Switch(power, clock).off(ask, signal)).toBe(true);
    expect((await look(power)).outcome).toBe('proof');
    expect(orders()).toBe(0);
  });
  test('is not given to a machine whose power-off would prove nothing', async () => {
    const { power, orders } = ec2With({
      answers: ['stopping'],
      views: [{ state: 'running', hibernates: true }],
    });
    await expect(ec2Switch(power, clock).off(ask, signal)).rejects.toMatchObject({
      code: 'PowerFailed',
      message: `${amber} was not told to stop: it is set up to hibernate, so stopped would prove nothing`,
      fix: 'baton fence-test hub-1',
    });
    expect(orders()).toBe(0);
  });
  test.each(['stopped', 'running', 'pending', 'stopping', 'shutting-down', 'unknown', ''])(
    'that is refused for a %o machine is none',
    async (state) => {
      const { power } = ec2With({ answers: [refusal], views: [state] });
      await expect(ec2Switch(power, clock).off(ask, signal)).rejects.toThrow(refusal);
      expect((await look(power)).outcome).toBe('none');
    },
  );
  test('is given once a second at most, however often it is refused', async () => {
    const { power, orders } = ec2With({ answers: [refusal], views: ['running'] });
    for (nowMs = 0; nowMs < 3_000; nowMs += 250) {
      await expect(ec2Switch(power, clock).off(ask, signal)).rejects.toThrow(refusal);
    }
    expect(orders()).toBe(3);
  });
});

describe('stopped', () => {
  test('counts when EC2, asked again, names the same state', async () => {
    const { power, heard } = ec2With({
      answers: ['stopping', 'stopped'],
      views: ['running', 'running', 'stopping', 'stopped'],
    });
    await ec2Switch(power, clock).off(ask, signal);
    const outcomes = [];
    for (nowMs = 4_000; nowMs < 4_750; nowMs += 250) outcomes.push((await look(power)).outcome);
    expect(outcomes).toEqual(['none', 'none', 'proof']);
    expect(heard.map((one) => one.split(' ')[0])).toEqual([
      'look',
      'off',
      'look',
      'look',
      'look',
      'off',
    ]);
  });
  test('counts at once when the order was answered so', async () => {
    const { power, orders } = ec2With({ answers: ['stopped'], views: ['stopped'] });
    await ec2Switch(power, clock).off(ask, signal);
    expect((await look(power)).outcome).toBe('proof');
    expect(orders()).toBe(1);
  });
  test('of a time before the order is none, and is not asked about four times a second', async () => {
    const { power, orders } = ec2With({ answers: ['stopping'], views: ['stopped'] });
    await ec2Switch(power, clock).off(ask, signal);
    for (nowMs = 0; nowMs < 3_000; nowMs += 250) {
      expect(await look(power)).toEqual({
        outcome: 'none',
        reason: 'EC2 shows the instance as stopped, but answered the order with stopping',
      });
    }
    // One a second, and the first that was to confirm the stop.
    expect(orders()).toBe(4);
  });
  test('is confirmed at once, also within a second of the order', async () => {
    const { power } = ec2With({ answers: ['stopping', 'stopped'], views: ['running', 'stopped'] });
    await ec2Switch(power, clock).off(ask, signal);
    expect(await look(power)).toMatchObject({ outcome: 'proof' });
  });
  test('is none when asking again is refused', async () => {
    const { power } = ec2With({
      answers: ['stopping', new Error('RequestLimitExceeded')],
      views: ['stopped'],
    });
    await ec2Switch(power, clock).off(ask, signal);
    nowMs = 2_000;
    expect(await look(power)).toEqual({
      outcome: 'none',
      reason: 'EC2 shows the instance as stopped, but refused the order to stop it',
    });
  });
  test('once answered in a term stays proof of it, though somebody has started the machine since', async () => {
    const { power, orders } = ec2With({ answers: ['stopped', 'stopping'], views: ['stopped'] });
    await ec2Switch(power, clock).off(ask, signal);
    nowMs = 60_000;
    expect((await look(power)).outcome).toBe('proof');
    expect(orders()).toBe(1);
  });
  test('answered in another term says nothing about this one', async () => {
    const { power } = ec2With({ answers: ['stopped', 'stopping'], views: ['stopped'] });
    await ec2Switch(power, clock).off(ask, signal);
    const later = { ...ask, term: t(3) };
    expect((await look(power, later, 3)).outcome).toBe('none');
  });
  test('of a machine that kept its memory is none', async () => {
    const { power } = ec2With({
      answers: ['stopped'],
      views: [{}, { reason: 'Client.UserInitiatedHibernate' }],
    });
    await ec2Switch(power, clock).off(ask, signal);
    expect((await look(power)).outcome).toBe('none');
  });
});
