import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { deriveFenceNonce } from '../../core/failover/fencing/fence-nonce.ts';
import { durationMs } from '../../core/safety/time.ts';
import {
  alex,
  amber,
  birch,
  fencing,
  makeApproval,
  makeConfig,
  makeFenceOutput,
  makeReport,
  run,
  t,
  v,
} from '../../test/support/core.ts';
import { never, FakeWorld } from '../../test/support/deps.ts';
import { call, fenceInput, makePlan, remaining } from '../../test/support/failover.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { respondToStop } from '../../test/support/power/ec2.ts';
import { fence } from './fence.ts';

const fencedBy = (kind: string) => ({ state: 'fenced', kind });

describe('fence', () => {
  const input = fenceInput;
  const createWorld = (
    policy: Record<string, unknown> = { approvers: ['role/approver'] },
  ): FakeWorld => {
    const world = new FakeWorld();
    world.config = makeConfig({ policy });
    world.lease = fencing();
    return world;
  };
  const goodOutput = (options: Record<string, unknown> = {}) =>
    makeFenceOutput({ nonce: deriveFenceNonce(fencing()), unit: 'x.service', ...options });
  test('accepts a relinquish immediately, before sending any command', async () => {
    const world = createWorld();
    world.reports.set(amber, makeReport({ relinquished: { term: t(2), watermark: null } }));
    expect(await call(world, fence, input)).toMatchObject({
      state: 'fenced',
      kind: 'relinquished',
      pass: 2,
      waitedMs: 0,
    });
    expect(world.lease).toMatchObject({
      phase: 'FENCED',
      evidence: { kind: 'relinquished', node: amber, term: 2 },
    });
    expect(world.sent).toEqual([]);
  });
  test.each<[string, number, boolean, number]>([
    ['within 50 ms while the guard may answer at its next read', 120, false, 150],
    ['at the usual pace after half a second', 620, false, 750],
    ['at the usual pace when the watch saw the guard silent', 120, true, 250],
  ])('sees a relinquish %s', async (_, atMs, isSilent, waitedMs) => {
    const world = createWorld();
    if (isSilent) await world.records.journal.recordSilence(makeReport(), 'home');
    void world.clock.sleep(durationMs(atMs)).then(() => {
      const relinquished = { term: t(2), watermark: null };
      world.reports.set(amber, makeReport({ sequence: 9, relinquished }));
    });
    expect(await call(world, fence, input)).toMatchObject({ kind: 'relinquished', waitedMs });
  });
  test.each([
    ['solana', 2_700, false],
    ['near', 2_700, false],
    ['systemd', 2_700, true],
    ['cometbft', 2_700, true],
  ])('on %s, a relinquish after %i ms follows the command: %s', async (kind, atMs, isSent) => {
    const world = createWorld();
    world.config = { ...makeConfig(), chain: { kind } };
    void world.clock.sleep(durationMs(atMs)).then(() => {
      const relinquished = { term: t(2), watermark: null };
      world.reports.set(amber, makeReport({ sequence: 9, relinquished }));
    });
    expect(await call(world, fence, input)).toMatchObject({ kind: 'relinquished' });
    expect(world.sent.length > 0).toBe(isSent);
  });
  test.each<[string, object, object, number, boolean]>([
    ['is skipped for a guard that the watch saw silent', {}, {}, 1, true],
    ['holds when the guard has reported since', { sequence: 6 }, {}, 0, false],
    ['holds when another node was silent', { node: birch }, {}, 0, false],
    ['holds where the operator has made it longer', {}, { powerOffAfterMs: 10_001 }, 0, true],
  ])('the wait before the power is cut %s', async (_, recorded, timing, offs, sentImmediately) => {
    const world = createWorld();
    world.config = makeConfig({ timing });
    await world.records.journal.recordSilence(makeReport(recorded), 'home');
    world.commandResult = { outcome: 'pending', isQueued: true };
    const passing = fence(input, world.deps(), never, remaining);
    await world.clock.run(world.clock.sleep(durationMs(100)));
    expect(world.sent.length > 0).toBe(sentImmediately);
    // An order is not a proof, however early it is sent.
    expect(await world.clock.run(passing)).toMatchObject({ state: 'pending' });
    expect([world.powerOffs, world.lease?.phase]).toEqual([offs, 'FENCING']);
  });
  test.each([
    [2, 12_000, 0],
    [2, 29_000, 1],
    [1, 12_000, 1],
  ])(
    'where only the command proves a stop, a guard that knows term %i has after %i ms %i power cuts',
    async (floor, waitedMs, cuts) => {
      const evidence = ['stopped', 'powered-off'];
      const world = createWorld({ approvers: ['role/approver'], evidence });
      world.reports.set(amber, makeReport({ floor: t(floor) }));
      world.commandResult = { outcome: 'pending' };
      expect(await call(world, fence, { ...input, waitedMs })).toMatchObject({ state: 'pending' });
      expect(world.powerOffs).toBe(cuts);
    },
  );
  test.each<[string, number, string[], string]>([
    ['stopping', 20 * 60_000, ['powered-off'], 'pending'],
    ['stopping', 24 * 60_000, ['powered-off'], 'exhausted'],
    ['running', 120_000, ['powered-off'], 'pending'],
    ['unknown', 120_000, ['powered-off'], 'exhausted'],
    ['stopping', 120_000, ['powered-off', 'attested'], 'exhausted'],
  ])(
    'a machine that EC2 shows as %s after %i ms, with %j, is %s',
    async (shown, waitedMs, evidence, state) => {
      const world = createWorld();
      const assumptions = { attested: 'Whoever attests has pulled the plug.' };
      world.config = makeConfig({
        policy: { approvers: ['role/approver'], evidence, assumptions },
      });
      world.powerState = shown;
      expect(await call(world, fence, { ...input, waitedMs })).toMatchObject({ state });
    },
  );
  test.each([
    ['in mode auto', {}, 'pending'],
    ['that was approved', { approval: { required: true, quorum: 1, approvers: [] } }, 'exhausted'],
    ['that undoes an approved move', { undoes: run('switchover') }, 'exhausted'],
  ])('12 s into a failover %s, the fence of a lost machine is', async (_, planned, state) => {
    const world = createWorld({
      approvers: ['role/approver'],
      evidence: ['relinquished', 'attested'],
      assumptions: { attested: 'Whoever attests has pulled the plug.' },
    });
    await world.records.journal.recordSilence(makeReport(), 'home');
    const plan = makePlan(world, {
      cause: { kind: 'verdict', by: 'watch', reason: 'It is failing.' },
      approval: { required: false, quorum: 1, approvers: [] },
      ...planned,
    });
    expect(await call(world, fence, { ...input, plan, waitedMs: 12_000 })).toMatchObject({ state });
  });
  test('sends the command once, two seconds later, and the power-off after ten', async () => {
    const world = createWorld();
    expect(await call(world, fence, { ...input, waitedMs: 0 })).toMatchObject({
      state: 'pending',
      pass: 2,
    });
    expect(world.sent).toEqual([`${amber}/${deriveFenceNonce(fencing())}`]);
    expect(world.powerOffs).toBe(0);
    const second = await call(world, fence, { ...input, pass: 4, waitedMs: 9_000 });
    expect(second.state).toBe('pending');
    expect(world.sent.length).toBe(1);
    expect(world.powerOffs).toBeGreaterThan(0);
    world.powerState = 'stopped';
    expect(await call(world, fence, { ...input, waitedMs: 12_000 })).toMatchObject(
      fencedBy('powered-off'),
    );
  });
  test('the power-off is ordered once per pass, however often its state is polled', async () => {
    const world = createWorld();
    await call(world, fence, { ...input, waitedMs: 10_000 });
    expect(world.powerOffs).toBe(1);
    await call(world, fence, { ...input, pass: 2, waitedMs: 13_000 });
    expect(world.powerOffs).toBe(2);
  });
  test('only a verified stop is a proof', async () => {
    const world = createWorld();
    world.commandResult = { outcome: 'done', output: goodOutput() };
    expect(await call(world, fence, { ...input, waitedMs: 2_000 })).toMatchObject(
      fencedBy('stopped'),
    );
    for (const result of [
      { outcome: 'unknown' as const, reason: 'SSM reports TimedOut' },
      { outcome: 'unknown' as const, reason: 'SSM reports Undeliverable' },
      { outcome: 'failed' as const, reason: 'x' },
      { outcome: 'done' as const, output: goodOutput({ nonce: 'b'.repeat(32) }) },
      { outcome: 'done' as const, output: goodOutput({ term: 3 }) },
      { outcome: 'done' as const, output: undefined },
    ]) {
      const other = createWorld({ approvers: ['role/approver'], evidence: ['stopped'] });
      other.commandResult = result;
      expect((await call(other, fence, { ...input, waitedMs: 2_000 })).state).toBe('pending');
      expect(other.lease?.phase).toBe('FENCING');
    }
  });
  test('the holder is fenced, not the first node in the configuration', async () => {
    const world = createWorld();
    world.lease = fencing({ holder: birch, candidate: amber });
    const targets: string[] = [];
    const deps = world.deps();
    deps.power.state = async (node) => {
      targets.push(node);
      return 'running';
    };
    deps.power.off = async (node) => {
      targets.push(`off ${node}`);
      return respondToStop('running');
    };
    deps.fenceCommand.result = async ({ node }) => {
      targets.push(`result ${node}`);
      return { outcome: 'pending' };
    };
    await call(world, fence, { ...input, holder: birch, waitedMs: 20_000 }, deps);
    expect(world.sent.map((item) => item.split('/')[0])).toEqual([birch]);
    expect(targets.filter((target) => !target.endsWith(birch))).toEqual([]);
    expect(targets).toContain(`off ${birch}`);
  });
  test('only accepted kinds are tried', async () => {
    const world = createWorld({ approvers: ['role/approver'], evidence: ['stopped'] });
    world.reports.set(amber, makeReport({ relinquished: { term: t(2), watermark: null } }));
    world.powerState = 'stopped';
    expect((await call(world, fence, { ...input, waitedMs: 60_000 })).state).toBe('pending');
    expect(world.powerOffs).toBe(0);
  });
  test('an error in one kind does not stop the others and is not a proof', async () => {
    const world = createWorld();
    world.down.add('ssm');
    world.powerState = 'stopped';
    expect(await call(world, fence, { ...input, waitedMs: 20_000 })).toMatchObject(
      fencedBy('powered-off'),
    );
    const blind = createWorld({ approvers: ['role/approver'], evidence: ['relinquished'] });
    blind.down.add('reports');
    expect((await call(blind, fence, { ...input, waitedMs: 20_000 })).state).toBe('pending');
  });
  test('a lapse counts only measured time', async () => {
    const world = createWorld({
      approvers: ['role/approver'],
      evidence: ['lapsed'],
      assumptions: { lapsed: 'Clocks run within five percent.' },
    });
    expect(await call(world, fence, { ...input, waitedMs: 0 })).toMatchObject({
      state: 'pending',
      waitedMs: 3_000,
    });
    // A pass waits for an imminent lapse and accepts it the moment it is due.
    expect(await call(world, fence, { ...input, waitedMs: 4_000 })).toMatchObject({
      state: 'fenced',
      waitedMs: 18_579,
    });
    world.lease = fencing();
    expect(await call(world, fence, { ...input, waitedMs: 18_579 })).toMatchObject(
      fencedBy('lapsed'),
    );
  });
  test('the lapse of a holder that asks its peers needs a fresh report from the candidate', async () => {
    const policy = {
      approvers: ['role/approver'],
      evidence: ['lapsed'],
      assumptions: { lapsed: 'Clocks run within five percent.' },
      onControlPlaneLoss: 'ask',
    };
    const world = createWorld(policy);
    world.reports.set(amber, makeReport({ asks: [birch] }));
    world.reports.set(birch, makeReport({ node: birch, floor: 2, promised: true }));
    const late = { ...input, waitedMs: 18_579 };
    expect(await call(world, fence, late)).toMatchObject({
      state: 'pending',
      sentence: wording(birch),
    });
    world.reports.set(birch, makeReport({ node: birch, floor: 2, promised: false }));
    world.down.add(itemKeys.node(v, birch));
    expect(await call(world, fence, late)).toMatchObject({ state: 'pending' });
    world.down.clear();
    expect(await call(world, fence, late)).toMatchObject(fencedBy('lapsed'));
  });
  test('at the deadline it reports whether the holder is alive', async () => {
    const silent = createWorld();
    silent.down.add('ec2');
    expect(await call(silent, fence, { ...input, waitedMs: 119_000 })).toMatchObject({
      state: 'exhausted',
      attestable: false,
      holderAlive: false,
    });
    const alive = createWorld({
      approvers: ['role/approver'],
      evidence: ['stopped', 'attested'],
      assumptions: { attested: 'Whoever attests has pulled the plug.' },
    });
    let sequence = 7;
    const deps = alive.deps();
    deps.records.readReport = async () => makeReport({ sequence: (sequence += 1) });
    expect(await call(alive, fence, { ...input, waitedMs: 119_000 }, deps)).toMatchObject({
      state: 'exhausted',
      attestable: true,
      holderAlive: true,
    });
  });
  test('an attestation is taken from the record itself', async () => {
    const world = createWorld({
      approvers: ['role/approver'],
      evidence: ['attested'],
      assumptions: { attested: 'Whoever attests has pulled the plug.' },
    });
    const record = makeApproval({
      purpose: 'attestation',
      state: 'approved',
      term: t(2),
      node: amber,
      decisions: [{ by: alex, answer: 'approve', statement: 'Plug pulled.', atMs: 1 }],
    });
    world.approvals.set(record.id, record);
    expect(await call(world, fence, { ...input, approvalId: record.id })).toMatchObject(
      fencedBy('attested'),
    );
  });
  test('another execution’s term is stale', async () => {
    const world = createWorld();
    world.lease = fencing({ term: t(3), claim: run('two') });
    await expect(call(world, fence, input)).rejects.toMatchObject({ name: 'StaleTerm' });
  });
  test('an existing proof is returned again after a lost response', async () => {
    const world = createWorld();
    world.reports.set(amber, makeReport({ relinquished: { term: t(2), watermark: null } }));
    world.loseReply = true;
    await expect(call(world, fence, input)).rejects.toMatchObject({ name: 'LeaseUnreachable' });
    expect(await call(world, fence, input)).toMatchObject(fencedBy('relinquished'));
  });
});

describe('a power switch outside EC2', () => {
  const input = { ...fenceInput, waitedMs: 20_000 };
  const remote = (evidence: string[] = ['relinquished', 'powered-off']): FakeWorld => {
    const world = new FakeWorld();
    world.lease = fencing();
    world.config = makeConfig((item) => {
      item['policy'] = { approvers: ['role/approver'], evidence };
      const power = { kind: 'webhook', url: 'https://hooks.example/power', parameter: 'amber' };
      (item['nodes'] as Record<string, unknown>[])[0] = {
        ...(item['nodes'] as Record<string, unknown>[])[0],
        power,
      };
    });
    return world;
  };
  const request = { validator: v, node: amber, term: 2, nonce: 'n' };
  const off = {
    kind: 'webhook' as const,
    host: 'hooks.example',
    sent: request,
    received: { ...request, state: 'off' },
    wasOn: true,
  };
  const withPower = (
    world: FakeWorld,
    webhook: Partial<ReturnType<FakeWorld['deps']>['remotePower']['webhook']>,
  ) => {
    const deps = world.deps();
    return {
      ...deps,
      remotePower: { ...deps.remotePower, webhook: { ...deps.remotePower.webhook, ...webhook } },
    };
  };
  test('is ordered off, then polled, and its confirmation is a proof', async () => {
    const world = remote();
    const heard: string[] = [];
    const deps = withPower(world, {
      off: async ({ node }) => heard.push(`off ${node}`) > 0,
      state: async ({ node }) => {
        heard.push(`state ${node}`);
        return off;
      },
    });
    expect(await call(world, fence, input, deps)).toMatchObject(fencedBy('powered-off'));
    expect(heard).toEqual([`off ${amber}`, `state ${amber}`]);
    expect([world.powerOffs, world.lease?.evidence?.by]).toEqual([0, 'webhook hooks.example']);
  });
  test('gives no proof if the order was not accepted or throws', async () => {
    for (const order of [async () => false, () => Promise.reject(new Error('no'))]) {
      const world = remote();
      const deps = withPower(world, { off: order, state: async () => off });
      expect(await call(world, fence, input, deps)).toMatchObject({
        state: 'pending',
      });
      expect(world.lease?.phase).toBe('FENCING');
    }
  });
  test('that responds slowly delays no other proof, and is cancelled', async () => {
    const world = remote(['stopped', 'powered-off']);
    let ended = false;
    const deps = withPower(world, {
      off: async (_, signal) => {
        signal.addEventListener('abort', () => {
          ended = true;
        });
        await world.clock.sleep(durationMs(6_000), signal);
        return false;
      },
    });
    deps.fenceCommand.result = async () => {
      await world.clock.sleep(durationMs(100));
      return { outcome: 'done', output: makeFenceOutput({ nonce: deriveFenceNonce(fencing()) }) };
    };
    expect(await call(world, fence, input, deps)).toMatchObject(fencedBy('stopped'));
    expect(world.clock.monotonicMs()).toBe(100);
    expect(ended).toBe(true);
  });
});
