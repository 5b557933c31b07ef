import { describe, expect, test } from 'vitest';
import { hashJson } from '../../../core/canonical.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getExcludedNodes } from '../../../core/drain/record.ts';
import { createAttempt } from '../../../core/failover/attempts.ts';
import { failoverName } from '../../../core/failover/execution-names.ts';
import {
  maxRequestBytes,
  operatorRequest,
  type DrainRequest,
  type StartRequest,
} from '../../../core/failover/requests/request.ts';
import type { BatchId, NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import { dayMs, durationMs } from '../../../core/safety/time.ts';
import { drainId } from '../../../test/support/batch.ts';
import {
  alex,
  amber,
  birch,
  cedar,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  run,
  t,
  v,
} from '../../../test/support/core.ts';
import { never } from '../../../test/support/deps.ts';
import { WatchedStack } from '../../../test/support/cli/watched-stack.ts';
import { wording, errorNamed } from '../../../test/support/message-matchers.ts';
import type { Deps } from '../../middleware/deps.ts';
import { executeDrainRequest } from '../../operators/request-drain.ts';
import { parseEvent } from '../../operators/take-request.ts';
import { DrainDriver } from './drain-driver.ts';

/** TakeRequest and Watch's driver over the simulator's table. The test plays the executions. */

const config = makeConfig();
const onBirch = makeLease({ holder: birch, candidate: birch });
const otherId = 'f'.repeat(12) as BatchId;
const move = { validator: v, from: amber, to: birch, term: t(1), config: hashJson(config) };
const idle: StartRequest = {
  want: 'moves',
  id: drainId,
  kind: 'drain',
  machines: [amber],
  reason: 'Kernel update.',
  moves: [],
};

class Stack extends WatchedStack {
  running: string[] = [];
  readonly started: { name: string; input: Record<string, unknown> }[] = [];
  isPeerAlive = true;

  override deps(actor: string): Deps {
    const deps = super.deps(actor);
    deps.records.readReport = async (validator, node) => {
      const sequence = this.isPeerAlive ? this.clock.monotonicMs() + 1 : 1;
      return makeReport({ validator, node, sequence, signing: true });
    };
    return {
      ...deps,
      lease: this.world.stores.lease,
      workflow: {
        ...deps.workflow,
        start: async (execution) => this.started.push(execution) > 0,
        list: async () => this.running.map((name) => ({ name, status: 'RUNNING', startedMs: 0 })),
      },
    };
  }

  request(request: DrainRequest, by = robin): ReturnType<typeof executeDrainRequest> {
    return executeDrainRequest(by, request, this.deps('TakeRequest'), never);
  }

  /** Two new watchers, which poll every five seconds. */
  async drive(seconds: number): Promise<void> {
    const drivers = [1, 2].map((number) => {
      const deps = { ...this.deps('Watch'), randomHex: () => `${number}` };
      return new DrainDriver(deps, () => true, never);
    });
    for (let left = seconds; left > 0; left -= 5) {
      for (const driver of drivers) driver.poll();
      await this.wait(5_000);
    }
    await Promise.all(drivers.map((driver) => driver.stop()));
  }

  wait(ms: number): Promise<void> {
    return this.world.clock.run(this.clock.sleep(durationMs(ms)), Infinity);
  }

  async getEnd(): Promise<string | undefined> {
    return (await this.records.drains.read()).drains.at(-1)?.end?.state;
  }

  listSubjects(): string[] {
    return this.notices.map(({ subject }) => subject.replace('Baton: ', ''));
  }
}

const createStack = async (stored: ValidatorConfig = config): Promise<Stack> => {
  const stack = new Stack();
  stack.world.lease = onBirch;
  await stack.add(stored);
  return stack;
};

describe('the request', () => {
  test('takes the requester from the signature, and starts the lead once', async () => {
    const stack = await createStack();
    stack.world.lease = makeLease();
    const request = { ...idle, moves: [move] };
    const list = { id: drainId, attached: false };
    expect(await stack.request(request)).toEqual({ by: robin, list });
    expect((await stack.request(request)).list).toEqual(list);
    expect((await stack.request({ ...request, id: otherId }, alex)).list).toEqual({
      ...list,
      attached: true,
    });
    expect(stack.started).toMatchObject([
      { input: { to: birch, batch: drainId, cause: { by: robin } } },
    ]);
    expect(operatorRequest.safeParse({ ...request, requester: alex }).success).toBe(false);
  });

  test.each<[string, Partial<StartRequest>, string]>([
    ['an old term', { moves: [{ ...move, term: t(2) }] }, 'PlanChanged'],
    ['another holder', { moves: [{ ...move, from: cedar }] }, 'PlanChanged'],
    ['another configuration', { moves: [{ ...move, config: 'a'.repeat(64) }] }, 'PlanChanged'],
    ['a target that is no node', { moves: [{ ...move, to: cedar }] }, 'InputInvalid'],
    ['a target that is drained too', { moves: [move], machines: [amber, birch] }, 'InputInvalid'],
    [
      'an unknown validator',
      { moves: [{ ...move, validator: 'x' as ValidatorId }] },
      'ValidatorUnknown',
    ],
    ['an unknown machine', { machines: [cedar] }, 'InputInvalid'],
  ])('with %s stores nothing', async (_, change, code) => {
    const stack = await createStack();
    stack.world.lease = makeLease();
    await expect(stack.request({ ...idle, ...change })).rejects.toMatchObject({ code });
    expect((await stack.records.drains.read()).version).toBe(0);
    expect(await stack.records.batches.read(drainId)).toBeUndefined();
  });

  test('is refused if a running drain has only some of its machines', async () => {
    const stack = await createStack();
    await stack.request(idle);
    await expect(
      stack.request({ ...idle, id: otherId, machines: [amber, birch] }),
    ).rejects.toMatchObject({ code: 'MovePlanned' });
  });

  test('can be repeated after it stored the list and failed, but only by its requester', async () => {
    const stack = await createStack();
    stack.beforeCall = (action, [key]) => {
      if (action === 'PutItem' && key === 'config##drains') throw new Error('down');
    };
    await expect(stack.request(idle)).rejects.toMatchObject({ code: 'LeaseUnreachable' });
    stack.beforeCall = () => undefined;
    await stack.wait(1_000);
    await expect(stack.request(idle, alex)).rejects.toMatchObject({ field: 'id' });
    expect((await stack.request(idle)).list?.id).toBe(drainId);
  });

  test('may hold a thousand moves with the longest ids', () => {
    const [from, to] = ['a', 'b'].map((digit) => `mi-${digit.repeat(17)}` as NodeId);
    const moves = Array.from({ length: 1_000 }, (_, index) => ({
      ...move,
      from,
      to,
      term: 999_999,
      validator: `${index}`.padStart(40, 'a'),
    }));
    const machines = moves.map(() => from);
    const body = JSON.stringify({ ...idle, reason: 'é'.repeat(1_000), machines, moves });
    const requestContext = { authorizer: { iam: { userArn: robin } } };
    expect(parseEvent({ body, requestContext }).request).toMatchObject({ moves });
    expect(() => parseEvent({ body: body.padEnd(maxRequestBytes + 1), requestContext })).toThrow(
      errorNamed('InputInvalid'),
    );
  });

  test('to cancel ends the list for TakeTerm and keeps the exclusion, which an undo removes', async () => {
    const stack = await createStack();
    await stack.request(idle);
    await stack.request({ want: 'cancel-moves', id: drainId }, alex);
    expect(await stack.records.batches.readEnd(drainId)).toMatchObject({
      state: 'cancelled',
      by: alex,
    });
    expect(await stack.records.drains.readExcluded()).toEqual({ [amber]: 'draining' });
    for (const _ of ['once', 'again'])
      await stack.request({ want: 'undo-drain', machines: [amber] });
    expect(await stack.records.drains.readExcluded()).toEqual({});
    expect(stack.listSubjects()).toEqual([wording('amber')]);
  });
});

describe('the driver', () => {
  const startMove = async (): Promise<Stack> => {
    const stack = await createStack();
    stack.world.lease = makeLease();
    await stack.request({ ...idle, moves: [move] });
    return stack;
  };

  test('stops a drain in a dry run with the reason of the refusal', async () => {
    const stack = await startMove();
    const cause = { kind: 'operator', by: robin, reason: 'Test.' } as const;
    const execution = run(stack.started[0]?.name ?? '');
    const what = 'Dry run: nothing was done.';
    const end = { name: 'Refused', atMs: 0, what, next: '', answeredBy: [], downMs: null };
    await stack.records.journal.recordAttempt(v, {
      ...createAttempt({ execution, cause }, 0),
      end,
    });
    await stack.drive(5);
    expect(stack.notices.at(-1)).toMatchObject({
      severity: 'warning',
      execution,
      message: wording(what, 'amber'),
    });
    expect(await stack.records.batches.readEnd(drainId)).toMatchObject({ state: 'failed' });
  });

  test('stops a drain whose validator has a malformed item', async () => {
    const stack = await startMove();
    const Item = { pk: { S: 'history#hub-1#attempts' }, attempts: { S: 'none' } };
    stack.table.handle('PutItem', { TableName: 'baton', Item }, 'test', null);
    await stack.drive(5);
    expect(await stack.getEnd()).toBe('stopped');
  });
});

describe('safe to reboot', () => {
  const contender = run('hub-1.t1.by-hand-1');

  test('waits for an execution that may have missed the exclusion, and then sees its term', async () => {
    const stack = await createStack();
    stack.running = [contender];
    await stack.request(idle);
    await stack.drive(20);
    expect(await stack.getEnd()).toBeUndefined();
    expect(await stack.records.drains.readExcluded()).toEqual({ [amber]: 'drained' });

    stack.running = [];
    stack.world.lease = makeLease({ term: t(2), claim: contender });
    await stack.drive(5);
    expect(await stack.getEnd()).toBe('blocked');
    expect(await stack.records.drains.readExcluded()).toEqual({ [amber]: 'draining' });
  });

  test('finds such an execution in the journal, and waits only as long as TakeTerm can run', async () => {
    const stack = await createStack();
    const cause = { kind: 'operator', by: robin, reason: 'Test.' } as const;
    const attempt = createAttempt({ execution: contender, cause }, stack.clock.epochMs());
    await stack.records.journal.recordAttempt(v, attempt);
    await stack.request(idle);
    await stack.drive(30);
    expect(await stack.getEnd()).toBeUndefined();
    stack.running = [contender];
    await stack.drive(35);
    expect(await stack.getEnd()).toBe('safe');
  });

  test('is withheld while a failover back to the machine waits for its approval', async () => {
    const stack = await createStack();
    const cause = { kind: 'verdict', by: 'watch', reason: 'Birch died.' } as const;
    const nowMs = stack.clock.epochMs();
    await stack.records.journal.recordAttempt(v, {
      ...createAttempt({ execution: failoverName({ ...onBirch, episode: 'e' }), cause }, nowMs),
      move: { basis: '', to: amber, lowersFloor: false, answerByMs: nowMs + 900_000 },
    });
    await stack.request(idle);
    await stack.drive(130);
    expect(await stack.getEnd()).toBe('blocked');
    expect(await stack.records.drains.readExcluded()).toEqual({ [amber]: 'draining' });
  });

  test('reads the leases again after it has found no such execution', async () => {
    const stack = await createStack();
    await stack.request(idle);
    stack.beforeCall = (_, keys) => {
      if (keys.includes('history#hub-1'))
        stack.world.lease = fencing({ holder: birch, candidate: amber });
    };
    await stack.drive(10);
    expect(await stack.getEnd()).toBeUndefined();
  });

  test.each([
    [true, 'safe'],
    [false, 'blocked'],
  ])('needs a new report from a peer of an active-active member: %s', async (isAlive, end) => {
    const stack = await createStack({ ...config, custody: 'gate' });
    stack.world.lease = undefined;
    stack.isPeerAlive = isAlive;
    await stack.request(idle);
    await stack.drive(45);
    expect(await stack.getEnd()).toBe(end);
  });

  test('is not stored over an undo that came in between', async () => {
    const stack = await createStack();
    await stack.request(idle);
    stack.beforeCall = async (action, [key]) => {
      if (action !== 'PutItem' || key?.endsWith('#end') !== true) return;
      stack.beforeCall = () => undefined;
      await stack.request({ want: 'undo-drain', machines: [amber] });
    };
    await stack.drive(10);
    expect(getExcludedNodes(await stack.records.drains.read())).toEqual({});
  });
});

describe('the notices', () => {
  test('are sent once by two watchers, and the end again if the topic refused it', async () => {
    const stack = await createStack();
    await stack.request(idle);
    stack.publish = ({ over }) => over !== true;
    await stack.drive(10);
    stack.publish = () => true;
    await stack.drive(15);
    expect(stack.listSubjects()).toEqual([wording('amber'), wording('amber')]);
    expect(stack.notices.map(({ severity }) => severity)).toEqual(['info', 'info']);
  });

  test('mention a forgotten drain once a day, at the cost of one read a round', async () => {
    const stack = await createStack();
    await stack.request(idle);
    await stack.drive(10);
    for (const _ of ['first', 'second']) {
      await stack.wait(dayMs);
      await stack.drive(10);
    }
    expect(stack.listSubjects().slice(2)).toEqual([wording('amber'), wording('amber')]);
    expect(stack.notices.at(-1)?.message).toContain('baton drain amber --undo');

    stack.calls.length = 0;
    await stack.drive(5);
    // One for each of the two watchers.
    expect(stack.calls).toHaveLength(2);

    await stack.request({ want: 'undo-drain', machines: [amber] });
    await stack.drive(5);
    expect(await stack.records.drains.read()).toMatchObject({ drains: [], exclusions: [] });
  });
});
