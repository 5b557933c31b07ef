import type { Context } from 'aws-lambda';
import { describe, expect, test } from 'vitest';
import { makeFailoverEvents } from '../../test/support/console.ts';
import { amber, makeLease, proof, makeApproval, run } from '../../test/support/core.ts';
import { toFactories, type FakeWorld } from '../../test/support/deps.ts';
import { findTexts, getHeadline } from '../../test/support/page-text.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { makeFleetDeps, makeHealthyWorld } from '../../test/support/survey.ts';
import { healthTag } from '../console/parts.ts';
import { toHtmlString } from '../console/html.ts';
import { console as contract } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { consolePage } from './console.ts';
import { createWidgetHandler } from './console-widget.ts';

const endpoint = 'arn:aws:lambda:us-east-1:123456789012:function:baton-console';
const context = (remainingMs = 25_000) =>
  ({
    getRemainingTimeInMillis: () => remainingMs,
    invokedFunctionArn: endpoint,
  }) as unknown as Context;

/** A fixture whose watcher has just begun a round. */
const watched = async (): Promise<{ world: FakeWorld; deps: Deps }> => {
  const world = makeHealthyWorld();
  await world.recordRound();
  return { world, deps: world.deps() };
};

const show = async (
  event: unknown,
  fixture?: { world: FakeWorld; deps: Deps },
  remainingMs?: number,
): Promise<string> => {
  const { world, deps } = fixture ?? (await watched());
  const handler = createWidgetHandler(
    { name: 'Console', ...contract },
    consolePage,
    toFactories(deps),
  ) as unknown as (event: unknown, context: Context) => Promise<string>;
  return world.clock.run(handler(event, context(remainingMs)));
};

const expectHealth = (page: string, health: 'healthy' | 'unknown'): void => {
  expect(page).toContain(toHtmlString(healthTag(health)));
  expect(getHeadline(page)).toEqual(wording('hub-1'));
};

test('a describe request returns the parameter documentation', async () => {
  expect(await show({ describe: true, widgetContext: { theme: 'dark' } })).toEqual({
    markdown: expect.stringContaining('| page |') as string,
  });
});

describe('the fleet', () => {
  test('is read once and shown', async () => {
    const at = await watched();
    const text = await show({ widgetContext: { theme: 'dark', locale: 'en' } }, at);
    expectHealth(text, 'healthy');
    expect(text).toContain('data-theme="dark"');
    expect(text).toContain(`endpoint="${endpoint}"`);
    expect(at.world.clock.monotonicMs()).toBe(0);
  });
  test('has unknown health if the watcher is dead, however healthy it was', async () => {
    const world = makeHealthyWorld();
    const text = await show({}, { world, deps: world.deps() });
    expectHealth(text, 'unknown');
    expect(findTexts(text, 'class="banner')).toContainEqual(wording('WatcherSilent'));
  });
  test('links to the runbooks if the stack has their URL', async () => {
    const world = makeHealthyWorld();
    const deps = { ...world.deps(), runbooks: 'https://wiki.example.com/baton/' };
    expect(await show({}, { world, deps })).toContain(
      'href="https://wiki.example.com/baton/WatcherSilent.md"',
    );
    expect(await show({}, { world, deps: world.deps() })).toContain(
      'docs/runbooks/WatcherSilent.md',
    );
  });
  test('of a thousand has a bounded page, and is read twenty at a time', async () => {
    const at = await watched();
    const deps = makeFleetDeps(at.world, 1_000);
    let [now, peak] = [0, 0];
    const read: Deps['lease']['read'] = (id) => deps.lease.read(id);
    const counted: Deps = {
      ...deps,
      lease: {
        ...deps.lease,
        read: async (id) => {
          peak = Math.max(peak, (now += 1));
          const found = await read(id);
          now -= 1;
          return found;
        },
      },
    };
    const text = await show({}, { world: at.world, deps: counted });
    expect(getHeadline(text)).toEqual(wording(1000));
    expect(Buffer.byteLength(text)).toBeLessThan(2_000_000);
    expect(peak).toBeLessThanOrEqual(20);
  });
  test("can be filtered by the page's form, which overrides the parameters", async () => {
    const forms = { all: { find: 'birch', show: 'waiting', sort: 'nonsense' } };
    expect(await show({ find: 'hub', widgetContext: { forms } })).toContain('value="birch"');
    expect(await show({ find: 'hub', show: 'stuck' })).toContain('value="hub"');
  });
});

describe('secrets never appear on a page', () => {
  test.each(['fleet', 'validator', 'failover'])(
    'a task token, a grant or a sealed key: %s',
    async (page) => {
      const at = await watched();
      at.world.lease = makeLease({
        evidence: proof(),
        sealed: {
          node: amber,
          term: 1 as never,
          box: 'BOX-SECRET',
          dataKey: 'DATA-SECRET',
          grantToken: 'GRANT-SECRET',
        },
      });
      const record = makeApproval({
        token: 'TASK-TOKEN',
        expiresAtMs: at.world.clock.epochMs() + 900_000,
      });
      at.world.approvals.set(record.id, record);
      at.world.execution = { status: 'RUNNING' };
      at.world.running = true;
      at.world.events = makeFailoverEvents(true).map((event, id) => ({
        id,
        ...event,
        input: '{"token":"TASK-TOKEN"}',
      }));
      const text = await show({ page, validator: 'hub-1', execution: 'hub-1.t1.9c2e' }, at);
      expect(text).not.toMatch(/TASK-TOKEN|SECRET/);
      expect(text).toContain(page === 'failover' ? 'bt-time-t' : 'baton approve hub-1 --plan');
    },
  );
});

describe('a failover', () => {
  test('is rendered from its history', async () => {
    const at = await watched();
    at.world.execution = { status: 'SUCCEEDED', sentence: 'birch signs.' };
    at.world.events = makeFailoverEvents(false).map((event, id) => ({ id, ...event }));
    expect(await show({ page: 'failover', execution: run('hub-1.t1.9c2e') }, at)).toContain(
      'id="bt-time-t"',
    );
  });
  test('that Step Functions no longer has is reported as such', async () => {
    expect(getHeadline(await show({ page: 'failover', execution: 'hub-1.t1.old' }))).toEqual(
      wording(),
    );
  });
});

describe('an error is rendered as a page', () => {
  test.each([
    [
      'a parameter that there is not',
      { pages: 'fleet' },
      'InputInvalid',
      'docs/reference/metrics.md#the-console',
    ],
    [
      'a page that there is not',
      { page: 'keys' },
      'InputInvalid',
      'docs/reference/metrics.md#the-console',
    ],
    ['no validator', { page: 'validator' }, 'InputInvalid', 'validator'],
    ['no execution', { page: 'failover' }, 'InputInvalid', 'execution'],
    ['a stranger', { page: 'validator', validator: 'hub-9' }, 'ValidatorUnknown', 'baton status'],
    [
      'markup',
      { page: 'validator', validator: '<script>alert(1)</script>' },
      'InputInvalid',
      'docs/reference/metrics.md#the-console',
    ],
    ['nothing at all', null, 'InputInvalid', 'docs/reference/metrics.md#the-console'],
  ])('%s', async (_, event, code, next) => {
    const text = await show(event);
    expect(getHeadline(text)).toContain(code);
    expect(findTexts(text, 'id="bt-main"')).toEqual([wording(next)]);
    expect(text).not.toMatch(/<script/);
  });
  test.each(['fleet', 'breaker', 'executions'])('%s is unreachable', async (service) => {
    const world = makeHealthyWorld();
    world.down.add(service);
    const text = await show(
      service === 'executions' ? { page: 'failover', execution: 'one' } : {},
      { world, deps: world.deps() },
    );
    expect(getHeadline(text)).toEqual(wording('LeaseUnreachable'));
    expect(world.measured.figures).toContain('Failed/Console 1');
  });
  test('an unexpected failure reveals no details', async () => {
    const at = await watched();
    at.deps.records.readFleet = () => Promise.reject(new Error('SECRET'));
    const text = await show({}, at);
    expect(getHeadline(text)).toEqual(wording('Unexpected'));
    expect(text).not.toContain('SECRET');
  });
  test('a read error for one validator does not hide the others', async () => {
    const at = await watched();
    at.world.broken.add('lease');
    const text = await show({}, at);
    expectHealth(text, 'unknown');
    expect(text).toContain('lease#hub-1');
  });
  test('an unreadable watcher item is treated as unknown', async () => {
    const world = makeHealthyWorld();
    world.broken.add('watcher');
    expectHealth(await show({}, { world, deps: world.deps() }), 'unknown');
  });
});

describe('several watchers', () => {
  const withSilent = async (silent: readonly string[], page: object = {}): Promise<string> => {
    const { world, deps } = await watched();
    for (const name of ['home', 'home#1', 'home#2']) {
      await world.recordRound(name, silent.includes(name) ? 30_000 : 29_999);
    }
    return show(page, { world, deps: { ...deps, watchShards: 3 } });
  };
  test('all alive: no banner', async () => {
    const text = await withSilent([]);
    expectHealth(text, 'healthy');
    expect(text).not.toContain('WatcherSilent');
  });
  test('a silent one is named, and health is known from the others', async () => {
    for (const item of ['home', 'home#2']) {
      const text = await withSilent([item]);
      expect(findTexts(text, 'class="banner')).toEqual([wording(item)]);
      expectHealth(text, 'healthy');
    }
    expect(findTexts(await withSilent(['home', 'home#1']), 'class="banner')).toEqual([
      wording('home, home#1'),
    ]);
  });
  test('all silent: health is unknown', async () => {
    const text = await withSilent(['home', 'home#1', 'home#2']);
    expect(findTexts(text, 'class="banner')).toContainEqual(wording('WatcherSilent'));
    expectHealth(text, 'unknown');
  });
});
