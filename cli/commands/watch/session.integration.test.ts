import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Recipient } from '../../../adapters/alerts/notifier.ts';
import { createChains, type Chains } from '../../../chains/queries/index.ts';
import type { Notice } from '../../../core/approvals/notice.ts';
import { conditionTitles } from '../../../core/health/summary.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { createCosmosChain } from '../../../test/support/chains/cosmos/chain.ts';
import { PlainCometbft } from '../../../test/support/chains/plain-cometbft.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { watchJson, type WatchEvent } from './json.ts';
import { parseFleet } from '../../operations/discovery/fleet.ts';
import { WatchSession } from './session.ts';
import { StateFile } from './state-file.ts';
import { toStableText } from '../../../test/support/wording.ts';

type Message = Notice & { readonly id: string };

const isOutage = ({ subject }: Message): boolean => subject.endsWith(conditionTitles.NotSigning);

class Inbox implements Recipient {
  readonly name: string;
  readonly received: Message[] = [];
  readonly attempts: Message[] = [];
  refuses: (alert: Message) => boolean = () => false;

  constructor(name: string) {
    this.name = name;
  }

  /** Only the verdict's alerts, because a stopped validator also has conditions of duty health. */
  get outages(): object[] {
    return this.received.filter(isOutage).map(({ validator, over }) => ({ validator, over }));
  }

  readonly deliver: Recipient['deliver'] = async ({ notice, id }) => {
    const alert = { ...notice, id };
    const taken = !this.refuses(alert);
    this.attempts.push(alert);
    if (taken) this.received.push(alert);
    return { name: this.name, kind: 'webhook', taken, how: taken ? 'taken' : 'status 503' };
  };
}

interface RunOptions {
  readonly entries?: readonly unknown[];
  readonly recipients?: readonly Recipient[];
  /** Ends without a final save. */
  readonly crash?: boolean;
  readonly isDiskFull?: boolean;
  readonly chains?: Chains;
  /** What the files hold at a reload. */
  readonly edited?: Pick<RunOptions, 'entries' | 'recipients'>;
  /** Runs instead of a plain wait. */
  readonly script?: (session: WatchSession) => Promise<void>;
}

const setUp = async () => {
  const clock = new VirtualClock();
  const chain = new PlainCometbft(clock);
  const folder = tempDirForTest('watch-');
  const state = await StateFile.open(join(folder, 'state.json'));
  onTestFinished(state.close);
  const pager = new Inbox('pager');
  const events: WatchEvent[] = [];
  const counts = { saves: 0, pings: 0 };
  const wait = (seconds: number): Promise<void> => clock.sleep(durationMs(seconds * 1_000));
  const ping = async (): Promise<null> => {
    counts.pings += 1;
    return null;
  };
  const run = async (seconds: number, options: RunOptions = {}): Promise<WatchSession> => {
    const { entries = [chain.getEntry(0), chain.getEntry(1)], recipients = [pager] } = options;
    let hasCrashed = false;
    const session = new WatchSession({
      clock,
      chains: options.chains ?? createChains(() => chain.request),
      fleet: parseFleet({ version: 1, validators: entries }),
      state: {
        load: (...args) => state.load(...args),
        save: (...args) => {
          if (options.isDiskFull) throw new Error('ENOSPC');
          counts.saves += 1;
          if (!hasCrashed) state.save(...args);
        },
      },
      notifier: { recipients, ping },
      loadSetup: async () => ({
        fleet: parseFleet({ version: 1, validators: options.edited?.entries ?? entries }),
        notifier: { recipients: options.edited?.recipients ?? recipients, ping },
      }),
      report: (added) => events.push(...added),
    });
    const stop = new AbortController();
    const script = async (): Promise<void> => {
      await options.script?.(session);
      await wait(seconds);
      hasCrashed = options.crash ?? false;
      stop.abort();
    };
    await clock.run(Promise.all([session.run(stop.signal), script()]), Infinity);
    return session;
  };
  const getMessages = (kind: WatchEvent['event']): string[] =>
    events.filter(({ event }) => event === kind).map(({ message }) => message);
  return { clock, chain, folder, state, pager, events, counts, wait, run, getMessages };
};

const firing = { validator: 'hub-0', over: false };
const resolved = { validator: 'hub-0', over: true };

describe('a running watch', () => {
  test('is quiet about healthy validators, and saves once a minute', async () => {
    const { run, pager, events, counts } = await setUp();
    await run(600);
    expect(pager.received).toEqual([]);
    expect(events.map(({ event }) => event)).toEqual(['verdict', 'status', 'verdict', 'status']);
    expect(counts.saves).toBeLessThanOrEqual(12);
    expect(counts.pings).toBe(11);
  });

  test('reports an outage, when Baton would have failed over, and how long it lasted', async () => {
    const { run, chain, pager, events, wait, getMessages } = await setUp();
    const script = async (): Promise<void> => {
      await wait(21);
      chain.stop(0);
      await wait(120);
      chain.start(0);
    };
    await run(120, { script });
    expect(pager.outages).toEqual([firing, resolved]);
    expect(pager.received.filter(isOutage).map(({ subject }) => subject)).toMatchSnapshot();
    expect(getMessages('would-fail-over')).toEqual([expect.stringContaining('5040')]);
    expect(getMessages('outage-ended')).toEqual([expect.stringContaining('1 min 55 s')]);
    expect(getMessages('cleared')).toMatchSnapshot();
    for (const event of events) watchJson.parse(event);
  });

  test('reads duty health again when an outage begins', async () => {
    const { run, chain } = await setUp();
    chain.stop(0);
    const [down, up] = (await run(26)).summarize();
    expect(down?.readAtMs).toBe((down?.wouldHaveFailedOver[0]?.atMs ?? 0) + 5_000);
    expect(up?.readAtMs).toBeLessThan(down?.readAtMs ?? 0);
  });

  test('probes each validator at its own timing.probeMs', async () => {
    const { run, chain } = await setUp();
    const real = createChains(() => chain.request);
    const probes: string[] = [];
    const probe: Chains['probe'] = (config, ...rest) => {
      probes.push(config.id);
      return real.probe(config, ...rest);
    };
    const entries = [2_000, 30_000].map((probeMs, member) => ({
      ...chain.getEntry(member),
      timing: { probeMs },
    }));
    await run(59, { entries, chains: { ...real, probe } });
    expect(['hub-0', 'hub-1'].map((id) => probes.filter((p) => p === id).length)).toEqual([30, 2]);
  });

  test('reports a vantage once it has failed for 30 s, for all its validators', async () => {
    const { run, chain, wait, getMessages } = await setUp();
    let isDown = true;
    const chains = createChains(
      ({ name }) =>
        (...args) =>
          name === 'other' && isDown ? Promise.reject(new Error('down')) : chain.request(...args),
    );
    const vantages = ['own', 'other'].map((name) => ({ name, url: `http://${name}` }));
    const entries = [0, 1].map((member) => ({ ...chain.getEntry(member), vantages }));
    const script = async (): Promise<void> => {
      await wait(61);
      isDown = false;
    };
    await run(10, { entries, chains, script });
    expect(getMessages('vantage')).toEqual([
      expect.stringContaining('30 s'),
      expect.stringContaining('1 min 5 s'),
    ]);
    expect(getMessages('vantage')).toMatchSnapshot();
  });
});

describe('a restart', () => {
  test.each([
    ['a stop', false, 1],
    ['a crash', true, 1],
    ['a crash and a day', true, 86_400],
  ])('after %s neither repeats nor forgets an alert', async (_, crash, pauseSeconds) => {
    const { run, clock, chain, pager, wait } = await setUp();
    chain.stop(0);
    await run(31, { crash });
    expect(pager.outages).toEqual([firing]);
    await clock.run(wait(pauseSeconds), Infinity);
    await run(120, { crash });
    expect(pager.outages).toEqual([firing]);
    chain.start(0);
    await run(120, { crash });
    await run(120, { crash });
    expect(pager.outages).toEqual([firing, resolved]);
    const pages = pager.received.filter(isOutage);
    expect(new Set(pages.map(({ page }) => page)).size).toBe(1);
  });

  test('resolves the alert of a validator that was removed', async () => {
    const { run, chain, pager } = await setUp();
    chain.stop(0);
    await run(31);
    await run(10, { entries: [chain.getEntry(1)] });
    await run(10, { entries: [chain.getEntry(1)] });
    expect(pager.outages).toEqual([firing, resolved]);
    expect(pager.received.findLast(isOutage)?.subject).toMatchSnapshot();
    const { page } = pager.received.find(isOutage) ?? {};
    expect(pager.received.findLast((alert) => alert.page === page)?.over).toBe(true);
  });

  test('gives no history to an id that names another key', async () => {
    const { run, chain, pager } = await setUp();
    chain.stop(0);
    await run(31);
    const session = await run(10, { entries: [{ ...chain.getEntry(2), id: 'hub-0' }] });
    expect(session.summarize()).toMatchObject([{ level: 'ok', wouldHaveFailedOver: [] }]);
    expect(session.summarize()[0]?.recent).toMatch(/^\++$/);
    expect(pager.outages).toEqual([firing, resolved]);
    expect(pager.received.findLast(isOutage)?.subject).toMatchSnapshot();
  });

  test('sends an open alert to a new destination only', async () => {
    const { run, chain, pager } = await setUp();
    const chat = new Inbox('chat');
    chain.stop(0);
    await run(31, { recipients: [] });
    await run(10);
    await run(10, { recipients: [pager, chat] });
    expect([pager.outages, chat.outages]).toEqual([[firing], [firing]]);
  });

  test('still resolves an alert that ended during a run without alerts', async () => {
    const { run, chain, pager } = await setUp();
    chain.stop(0);
    await run(31);
    chain.start(0);
    await run(120, { recipients: [] });
    await run(10);
    expect(pager.outages).toEqual([firing, resolved]);
  });

  test.each([
    ['is damaged', (text: string) => text.slice(0, 200)],
    ['is empty', () => ''],
    ['was written by a newer Baton', (text: string) => text.replace('"version":1', '"version":2')],
  ])('sets a state file aside that %s', async (_, change) => {
    const { run, state, folder, getMessages } = await setUp();
    await run(10);
    const text = change(readFileSync(state.path, 'utf8'));
    writeFileSync(state.path, text);
    await run(10);
    expect(getMessages('warning')).toHaveLength(1);
    expect(toStableText(getMessages('warning'))).toMatchSnapshot();
    const aside = readdirSync(folder).find((name) => name.includes('unreadable')) ?? '';
    expect(readFileSync(join(folder, aside), 'utf8')).toBe(text);
  });
});

describe('a reload', () => {
  test('neither repeats nor forgets an alert, and resets no counter', async () => {
    const { run, chain, pager, wait } = await setUp();
    chain.stop(0);
    const script = async (session: WatchSession): Promise<void> => {
      await wait(31);
      const { alerts, startedMs, lastRoundMs } = session.getView();
      const missed = session.summarize()[0]?.duties['vote']?.missed ?? Infinity;
      await Promise.all([session.reload(), session.reload()]);
      await wait(1);
      expect(session.getView()).toMatchObject({ alerts, startedMs });
      expect(session.getView().lastRoundMs).toBeGreaterThan(lastRoundMs ?? Infinity);
      expect(session.summarize()[0]?.duties['vote']?.missed).toBeGreaterThanOrEqual(missed);
      chain.start(0);
    };
    await run(600, { script });
    expect(pager.outages).toEqual([firing, resolved]);
  });

  test('that is repeated quickly does not make a healthy validator fail', async () => {
    const { run, pager, wait, getMessages } = await setUp();
    const script = async (session: WatchSession): Promise<void> => {
      for (let count = 0; count < 30; count += 1) {
        await wait(0.05);
        await session.reload();
      }
    };
    await run(10, { script });
    expect([pager.received, getMessages('verdict').length]).toEqual([[], 2]);
  });

  test.each([
    ['is removed', 'hub-2', { added: ['hub-2'], changed: [], removed: ['hub-0'] }],
    ['gets another key', 'hub-0', { added: [], changed: ['hub-0'], removed: [] }],
  ])('closes the alert of a validator that %s', async (_, id, changes) => {
    const { run, chain, pager, events, wait, getMessages } = await setUp();
    chain.stop(0);
    const script = async (session: WatchSession): Promise<void> => {
      await wait(31);
      await session.reload();
    };
    const entries = [{ ...chain.getEntry(2), id }, chain.getEntry(1)];
    const session = await run(10, { script, edited: { entries } });
    expect(pager.outages).toEqual([firing, resolved]);
    expect(session.summarize()[0]).toMatchObject({
      validator: id,
      level: 'ok',
      wouldHaveFailedOver: [],
    });
    expect(watchJson.parse(events.find(({ event }) => event === 'reloaded'))).toMatchObject(
      changes,
    );
    expect(getMessages('cleared')).toEqual([]);
  });

  test('sends open alerts to a new destination and to a repaired one', async () => {
    const { run, chain, pager, wait } = await setUp();
    const broken = new Inbox('chat');
    const recipients = [pager, new Inbox('chat'), new Inbox('new')];
    broken.refuses = () => true;
    chain.stop(0);
    const script = async (session: WatchSession): Promise<void> => {
      await wait(31);
      await session.reload();
    };
    await run(1, { script, recipients: [pager, broken], edited: { recipients } });
    expect(recipients.map(({ outages }) => outages)).toEqual([[firing], [firing], [firing]]);
  });

  test('of an invalid file keeps the old configuration until a valid one is loaded', async () => {
    const { run, chain, pager, wait, getMessages } = await setUp();
    const edited = { entries: [{ ...chain.getEntry(1), vantages: [] }] as unknown[] };
    const script = async (session: WatchSession): Promise<void> => {
      expect([await session.reload()]).toEqual(getMessages('reload-failed'));
      chain.stop(0);
      await wait(60);
      expect([pager.outages, session.getView().hasReloadFailed]).toEqual([[firing], true]);
      edited.entries = [chain.getEntry(1)];
      expect(await session.reload()).toBeNull();
    };
    const session = await run(1, { script, edited });
    expect(session.getView()).toMatchObject({
      hasReloadFailed: false,
      validators: [{ config: { id: 'hub-1' } }],
    });
  });
});

describe('a pause', () => {
  const paused = [validatorId.parse('hub-0')];
  const pause = { by: 'alice', reason: 'new disk', atMs: 0 };

  test('holds back one validator across a crash and a reload, until it expires', async () => {
    const { run, clock, chain, pager, events, getMessages } = await setUp();
    const script = async (session: WatchSession): Promise<void> => {
      expect(session.setPause(paused, { ...pause, untilMs: clock.epochMs() + 300_000 })).toBeNull();
    };
    await run(1, { script, crash: true });
    chain.stop(0);
    await run(200, { script: async (session) => void (await session.reload()) });
    expect(pager.received).toEqual([]);
    chain.stop(1);
    await run(60);
    expect(pager.outages).toEqual([{ ...firing, validator: 'hub-1' }]);
    await run(60);
    expect(pager.outages.slice(1)).toEqual([firing]);
    expect(getMessages('resumed')).toHaveLength(1);
    for (const event of events) watchJson.parse(event);
  });

  test('sends nothing about an outage that ends within it', async () => {
    const { run, chain, pager, wait } = await setUp();
    const script = async (session: WatchSession): Promise<void> => {
      session.setPause(paused, pause);
      chain.stop(0);
      await wait(120);
      chain.start(0);
      await wait(600);
      session.setPause(paused, null);
    };
    const session = await run(120, { script });
    expect([pager.received, session.getView().pauses.size]).toEqual([[], 0]);
  });

  test.each([
    { hours: 1, isSent: false },
    { hours: 2.5, isSent: true },
    { hours: undefined, isSent: true },
  ])('of $hours h, with a jailing in 3 h, alerts: $isSent', async ({ hours, isSent }) => {
    const { run, clock, chain, pager } = await setUp();
    const cosmos = createCosmosChain({
      seats: 20,
      candidates: 20,
      window: 2_000,
      missRate: (validator, atMs) => Number(validator === 10 && atMs > 0),
    });
    const chains = createChains(() => async ({ pathname, search }) => {
      return cosmos.respond({ path: pathname + search }, clock.monotonicMs());
    });
    const entries = [{ ...chain.getEntry(0), chain: cosmos.getConfig(10) }];
    const untilMs = hours && clock.epochMs() + hours * 3_600_000;
    const script = async (session: WatchSession): Promise<void> => {
      session.setPause(paused, { ...pause, untilMs });
    };
    const [health] = (await run(600, { entries, chains, script })).summarize();
    expect(health?.conditions.map(({ type }) => type)).toContain('PenaltyAhead');
    expect(pager.received.length > 0).toBe(isSent);
  });

  test('still resolves an alert from before it', async () => {
    const { run, chain, pager } = await setUp();
    chain.stop(0);
    await run(31);
    chain.start(0);
    await run(600, { script: async (session) => void session.setPause(paused, pause) });
    expect(pager.outages).toEqual([firing, resolved]);
  });

  test('holds on a full disk, and warns that it is not saved', async () => {
    const { run, chain, pager } = await setUp();
    chain.stop(0);
    const script = async (session: WatchSession): Promise<void> => {
      expect(session.setPause(paused, pause)).not.toBeNull();
    };
    await run(60, { script, isDiskFull: true });
    expect(pager.received).toEqual([]);
  });
});

describe('a destination that fails', () => {
  test('is retried with the same id, also after a crash, and the others get no copy', async () => {
    const { run, chain, pager } = await setUp();
    const chat = new Inbox('chat');
    const recipients = [pager, chat];
    pager.refuses = () => true;
    chain.stop(0);
    await run(600, { recipients, crash: true });
    expect(pager.attempts.filter(isOutage).length).toBeLessThan(15);
    pager.refuses = () => false;
    await run(10, { recipients });
    expect([pager.outages, chat.outages]).toEqual([[firing], [firing]]);
    const ids = pager.attempts.filter(isOutage).map(({ id }) => id);
    expect(new Set(ids).size).toBe(1);
  });

  test('receives only the resolution of a problem that has ended meanwhile', async () => {
    const { run, chain, pager, wait } = await setUp();
    pager.refuses = () => true;
    chain.stop(0);
    const script = async (): Promise<void> => {
      await wait(31);
      chain.start(0);
      await wait(120);
      pager.refuses = () => false;
    };
    await run(70, { script });
    expect(pager.outages).toEqual([resolved]);
  });

  test('on one message still receives the others', async () => {
    const { run, chain, pager, wait } = await setUp();
    pager.refuses = ({ validator }) => validator === 'hub-0';
    chain.stop(0);
    const script = async (): Promise<void> => {
      await wait(600);
      chain.stop(1);
    };
    await run(90, { script });
    expect(pager.outages).toEqual([{ ...firing, validator: 'hub-1' }]);
  });
});

test('a full disk is reported once, and alerts are still sent', async () => {
  const { run, chain, pager, getMessages } = await setUp();
  chain.stop(0);
  await run(200, { isDiskFull: true });
  expect(pager.outages).toEqual([firing]);
  expect(getMessages('warning')).toEqual([expect.stringContaining('ENOSPC')]);
});

describe('the heartbeat', () => {
  test('stops while a probe is stuck', async () => {
    const { run, chain, counts, wait } = await setUp();
    const real = createChains(() => chain.request);
    let isStuck = false;
    const probe: Chains['probe'] = (config, vantage, previous, signal, round) =>
      isStuck && config.id === 'hub-1'
        ? new Promise((_, reject) => signal.addEventListener('abort', reject))
        : real.probe(config, vantage, previous, signal, round);
    const script = async (): Promise<void> => {
      await wait(20);
      isStuck = true;
      await wait(70);
      expect(counts.pings).toBeGreaterThan(0);
      counts.pings = 0;
    };
    await run(300, { chains: { ...real, probe }, script });
    expect(counts.pings).toBe(0);
  });

  test('stops while no destination can be reached', async () => {
    const { run, chain, pager, counts, wait } = await setUp();
    pager.refuses = () => true;
    chain.stop(0);
    const script = async (): Promise<void> => {
      await wait(31);
      counts.pings = 0;
      await wait(300);
      expect(counts.pings).toBe(0);
      pager.refuses = () => false;
    };
    await run(70, { script });
    expect(counts.pings).toBeGreaterThan(0);
  });
});

test('the view counts an alert as pending until it is delivered', async () => {
  const { run, chain, pager } = await setUp();
  pager.refuses = () => true;
  chain.stop(0);
  const entries = [{ ...chain.getEntry(0), health: { mute: ['MissingDuties'] } }];
  const { alerts } = (await run(60, { entries })).getView();
  expect(alerts).toMatchObject({ sent: 0, pending: 1 });
  expect(alerts.failed).toBeGreaterThan(0);
  pager.refuses = () => false;
  expect((await run(60, { entries })).getView().alerts).toEqual({ sent: 1, failed: 0, pending: 0 });
});
