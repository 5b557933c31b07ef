import { EC2Client } from '@aws-sdk/client-ec2';
import { afterEach, describe, expect, test } from 'vitest';
import { Power } from '../../adapters/aws/fencing/power.ts';
import { provePoweredOff } from '../../core/safety/power-proof.ts';
import { ec2Switch } from '../../adapters/power/ec2.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { amber, birch, fencing, t, v } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { localEc2, type Launched } from './ec2.ts';
import { startAwsServer, type AwsServer } from './server.ts';

/**
 * The local EC2, called through the real adapter. It refuses and lags wherever the real service
 * does.
 */

const custodian = 'arn:aws:sts::123456789012:assumed-role/custodian/kim';
const { signal } = new AbortController();
let server: AwsServer | undefined;
afterEach(() => server?.close());

const setUp = async (
  launched: Launched = {},
  options: { lagMs?: number; settleMs?: number; state?: 'running' | 'stopped' | 'terminated' } = {},
) => {
  const log: string[] = [];
  let state = options.state ?? 'running';
  const machine = {
    reachable: () => true,
    run: () => Promise.resolve({ exitCode: 0, stdout: '', stderr: '' }),
    powerOff: async () => {
      log.push('off');
      state = 'stopped';
    },
    boot: async () => {
      log.push('boot');
      state = 'running';
    },
    state: () => state,
  };
  const machines = { get: (id: string) => (id === amber ? machine : undefined) };
  const launchedBy = { [amber]: launched };
  server = await startAwsServer([
    localEc2({
      machines,
      clock: systemClock,
      settleMs: options.settleMs ?? 0,
      lagMs: options.lagMs ?? 0,
      launched: launchedBy,
      eraseLocalDisks: () => log.push('erase'),
    }),
  ]);
  const client = new EC2Client({
    region: 'us-east-1',
    endpoint: server.endpoint,
    credentials: server.principal(custodian),
    maxAttempts: 1,
  });
  const start = (): void => {
    state = 'running';
  };
  return { log, start, power: new Power({ client }) };
};

const request = { validator: v, node: amber, term: t(2), power: { kind: 'ec2' } } as const;
const fence = async (power: Power) => {
  const powerSwitch = ec2Switch(power, systemClock);
  const ordered = await powerSwitch.off(request, signal).catch(() => false);
  return provePoweredOff(fencing(), {
    request,
    ordered,
    reading: await powerSwitch.state(request, signal),
    atMs: 5,
  });
};

describe('a stop order', () => {
  test('stops the instance, and a repeated order returns the new state', async () => {
    const { log, power } = await setUp();
    expect(await power.off(amber)).toMatchObject({ previous: 'running', current: 'stopping' });
    await expect.poll(() => power.state(amber)).toBe('stopped');
    expect([await power.off(amber), await power.state(amber), log]).toMatchObject([
      { previous: 'stopped', current: 'stopped' },
      'stopped',
      ['off'],
    ]);
    expect((await fence(power)).outcome).toBe('proof');
  });
  test('shows in DescribeInstances only later', async () => {
    const slow = { lagMs: 60_000, settleMs: 60_000, state: 'stopped' } as const;
    const { power, start } = await setUp({}, slow);
    expect(await power.state(amber)).toBe('stopped');
    start();
    expect(await power.state(amber)).toBe('stopped');
    expect(await fence(power)).toEqual({
      outcome: 'none',
      reason: wording(),
    });
  });
  test('leaves the memory of a hibernated instance intact', async () => {
    const { power } = await setUp(
      { hibernates: true, reason: 'Client.UserInitiatedHibernate' },
      { state: 'stopped' },
    );
    expect((await fence(power)).outcome).toBe('none');
    await expect(ec2Switch(power, systemClock).off(request, signal)).rejects.toThrow(
      wording('PowerFailed'),
    );
  });
  test('for a terminated instance is refused, and that state is proof', async () => {
    const { power } = await setUp({}, { state: 'terminated' });
    await expect(power.off(amber)).rejects.toThrow('IncorrectInstanceState');
    expect((await fence(power)).outcome).toBe('proof');
  });
  test('for an unknown instance is no proof', async () => {
    const { power } = await setUp();
    await expect(power.off(birch)).rejects.toThrow('InvalidInstanceID.NotFound');
  });
});

describe('the fence test', () => {
  test('stops nothing', async () => {
    const { log, power } = await setUp();
    expect(await power.test(amber)).toMatchObject({
      works: true,
      code: 'works',
      how: wording(),
    });
    expect(await power.test(birch)).toMatchObject({ works: false, code: 'PowerUnreachable' });
    expect(log).toEqual([]);
  });
  test.each<[string, Launched, string, string[]]>([
    [
      'stop protection',
      { protected: true },
      'OperationNotPermitted',
      ['aws ec2 modify-instance-attribute'],
    ],
    ['a root on an instance store', { instanceStore: true }, 'UnsupportedOperation', []],
    [
      'a Spot request for one time',
      { spot: { type: 'one-time', interruption: 'terminate' } },
      'UnsupportedOperation',
      [],
    ],
  ])('refuses %s, as a real order would', async (_, launched, refusal, data) => {
    const { power } = await setUp(launched);
    await expect(power.off(amber)).rejects.toThrow(refusal);
    expect(await power.test(amber)).toEqual({
      works: false,
      code: 'PowerUnusable',
      how: wording(...data),
    });
  });
  test.each<[string, Launched]>([
    ['hibernation', { hibernates: true }],
    [
      'a Spot instance that EC2 hibernates',
      { spot: { type: 'persistent', interruption: 'hibernate' } },
    ],
  ])('refuses %s, whose stop proves nothing', async (_, launched) => {
    const { power } = await setUp(launched);
    expect(await power.test(amber)).toEqual({
      works: false,
      code: 'PowerUnusable',
      how: wording(),
    });
  });
  test('refuses a terminated instance', async () => {
    const { power } = await setUp({}, { state: 'terminated' });
    expect(await power.test(amber)).toMatchObject({
      works: false,
      code: 'PowerUnusable',
      how: wording(),
    });
  });
  test('accepts a stoppable Spot instance, and warns about an Auto Scaling group', async () => {
    const { power } = await setUp({
      spot: { type: 'persistent', interruption: 'stop' },
      group: 'validators',
    });
    expect(await power.test(amber)).toMatchObject({
      works: true,
      how: wording(),
    });
  });
});

describe('a start order', () => {
  test('boots a stopped instance', async () => {
    const { log, power } = await setUp({}, { state: 'stopped' });
    await power.on(amber);
    expect([log, await power.state(amber)]).toEqual([['boot'], 'running']);
  });
  test('is refused for a terminated instance', async () => {
    const { power } = await setUp({}, { state: 'terminated' });
    await expect(power.on(amber)).rejects.toThrow('IncorrectInstanceState');
  });
  test('that a site role may not give says how to update the role', async () => {
    const denial = Object.assign(new Error('no'), { name: 'UnauthorizedOperation' });
    const client = { send: () => Promise.reject(denial) } as unknown as EC2Client;
    await expect(
      new Power({ client }).on(amber, signal, { region: 'eu-west-1' }),
    ).rejects.toMatchObject({
      fix: expect.stringMatching(/reach\.yaml.*start-instances.*--region eu-west-1/) as string,
    });
  });
});

test.each<[Launched, string, boolean]>([
  [{}, 'none', false],
  [{ address: 'assigned' }, 'none', true],
  [{ type: 'i4i.large', address: 'elastic' }, 'erased', false],
])('the test of %j predicts what a stop loses', async (launched, disks, losesAddress) => {
  const { power, log } = await setUp(launched);
  expect(await power.test(amber)).toMatchObject({ works: true, loss: { disks, losesAddress } });
  await power.off(amber);
  await expect.poll(() => power.state(amber)).toBe('stopped');
  expect(log.includes('erase')).toBe(disks === 'erased');
});
