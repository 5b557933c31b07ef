import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { makeConfig, fencing, makeLease, run, t, v } from '../../test/support/core.ts';
import { toFactories, never, FakeWorld } from '../../test/support/deps.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { startOnAlarm as contract } from '../contract.ts';
import { createHandler } from '../middleware/handler.ts';
import { startOnAlarm } from './start-on-alarm.ts';

const reason = 'Threshold Crossed: 3 datapoints were greater than the threshold (0.0).';
const alarmEvent = (
  options: { id?: string; name?: string; value?: string; reason?: string } = {},
) =>
  contract.input.parse({
    version: '0',
    id: options.id ?? 'c4c1c1c9-6542-e61b-6ef0-8c4d36933a92',
    'detail-type': 'CloudWatch Alarm State Change',
    source: 'aws.cloudwatch',
    account: '123456789012',
    time: '2026-01-01T00:00:00Z',
    region: 'us-east-1',
    resources: ['arn:aws:cloudwatch:us-east-1:123456789012:alarm:x'],
    detail: {
      alarmName: options.name ?? 'baton-failover-hub-1',
      configuration: { metrics: [] },
      state: {
        value: options.value ?? 'ALARM',
        timestamp: '2026-01-01T00:00:00.000+0000',
        ...(options.reason === '' ? {} : { reason: options.reason ?? reason }),
      },
      previousState: { value: 'OK' },
    },
  });
const start = (world: FakeWorld, event = alarmEvent()) =>
  startOnAlarm(event, world.deps(), never, () => 10_000);

test('an alarm starts an execution with its name and reason as the cause', async () => {
  const world = new FakeWorld();
  const result = await start(world);
  expect(result).toEqual({
    execution: result.execution,
    sentence: wording(String(result.execution), 'hub-1'),
  });
  expect(result.execution).toMatch(/^hub-1\.t1\.alarm-[a-f0-9]{12}$/);
  expect(world.started).toEqual([result.execution]);
  expect(world.inputs).toEqual([
    {
      validator: 'hub-1',
      kind: 'failover',
      cause: { kind: 'alarm', by: 'baton-failover-hub-1', reason },
    },
  ]);
});

describe('one event', () => {
  test('delivered twice starts one execution', async () => {
    const world = new FakeWorld();
    const first = await start(world);
    expect(await start(world)).toEqual({
      execution: first.execution,
      sentence: wording(String(first.execution)),
    });
    expect(world.started).toEqual([first.execution]);
  });
  test.each([
    ['in motion', fencing()],
    ['settled', makeLease({ term: t(2) })],
  ])('delivered again when its own term is %s starts nothing more', async (_, lease) => {
    const world = new FakeWorld();
    const first = await start(world);
    world.lease = { ...lease, claim: run(first.execution ?? '') };
    expect(await start(world)).toEqual({
      execution: first.execution,
      sentence: wording(String(first.execution)),
    });
    expect(world.started).toEqual([first.execution]);
  });
  test('does not suppress the next event, which starts its own execution', async () => {
    const world = new FakeWorld();
    await start(world);
    await start(world, alarmEvent({ id: 'another' }));
    expect(new Set(world.started).size).toBe(2);
  });
});

test.each(['OK', 'INSUFFICIENT_DATA'])(
  'the state %s starts nothing, for any alarm',
  async (value) => {
    const world = new FakeWorld();
    expect(await start(world, alarmEvent({ value, name: 'x' }))).toEqual({
      execution: null,
      sentence: wording(value),
    });
    expect(world.inputs).toEqual([]);
  },
);

test.each([
  ['none', '', wording()],
  ['one that is longer than a cause may be', 'x'.repeat(1_023), 'x'.repeat(1_000)],
  ['one that is cut within a character', `${'x'.repeat(999)}😀`, `${'x'.repeat(999)}\u{fffd}`],
])('a reason that is %s is normalized', async (_, given, expected) => {
  const world = new FakeWorld();
  await start(world, alarmEvent({ reason: given }));
  expect(world.inputs).toMatchObject([{ cause: { reason: expected } }]);
});

describe('nothing is started', () => {
  test.each([
    'baton-failover-',
    'baton-failover-Hub',
    'other-failover-hub-1',
    'hub-1',
    `baton-failover-${'x'.repeat(41)}`,
  ])('by the alarm %s, which names no validator', async (name) => {
    const world = new FakeWorld();
    await expect(start(world, alarmEvent({ name }))).rejects.toMatchObject({
      code: 'ValidatorUnknown',
      message: wording(name),
      field: 'detail.alarmName',
      fix: wording('baton status'),
    });
    expect(world.inputs).toEqual([]);
  });
  test('for a validator that is not configured, or not enrolled', async () => {
    const world = new FakeWorld();
    world.lease = undefined;
    await expect(start(world)).rejects.toMatchObject({
      code: 'LeaseMissing',
      fix: 'baton apply validators.yaml',
    });
    world.table.delete(itemKeys.config(v));
    await expect(start(world)).rejects.toMatchObject({
      code: 'ValidatorUnknown',
    });
    expect(world.inputs).toEqual([]);
  });
  test.each(['config', 'lease', 'workflow'])(
    'when a service is unreachable (%s), which throws so that the event is redelivered',
    async (service) => {
      const world = new FakeWorld();
      world.down.add(service);
      await expect(start(world)).rejects.toMatchObject({ code: 'LeaseUnreachable' });
      expect(world.started).toEqual([]);
    },
  );
});

test('the policy is not evaluated here', async () => {
  const world = new FakeWorld();
  world.config = makeConfig({ policy: { mode: 'watch' } });
  world.paused = { by: 'x', reason: 'y', atMs: 1 };
  await start(world);
  expect(world.started.length).toBe(1);
});

describe('an event', () => {
  const handler = createHandler(
    { name: 'StartOnAlarm', ...contract },
    startOnAlarm,
    toFactories(new FakeWorld().deps()),
  );
  const invoke = (event: unknown) =>
    handler(event, { getRemainingTimeInMillis: () => 10_000 }, undefined as never);
  test('as EventBridge sends it is accepted', async () => {
    expect(await invoke(alarmEvent())).toMatchObject({
      sentence: wording('hub-1'),
    });
  });
  test.each<[string, Record<string, unknown>]>([
    ['of another source', { source: 'my.own' }],
    ['of another kind', { 'detail-type': 'CloudWatch Alarm Configuration Change' }],
    ['without an id', { id: '' }],
    ['with an id without end', { id: 'x'.repeat(101) }],
    ['without a detail', { detail: {} }],
    [
      'of a state that does not exist',
      { detail: { ...alarmEvent().detail, state: { value: 'RINGING' } } },
    ],
    ['of an alarm without a name', { detail: { ...alarmEvent().detail, alarmName: '' } }],
    [
      'of an alarm whose name has no end',
      { detail: { ...alarmEvent().detail, alarmName: 'x'.repeat(256) } },
    ],
  ])('%s is refused', async (_, options) => {
    await expect(invoke({ ...alarmEvent(), ...options })).rejects.toMatchObject({
      code: 'InputInvalid',
    });
  });
});
