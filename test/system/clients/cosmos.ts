import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { root } from '../../../adapters/os/installation.ts';
import { request } from '../../../chains/shared/rpc/http.ts';
import type { ChangeEvent, WatchEvent } from '../../../cli/commands/watch/json.ts';
import type { ConditionType } from '../../../core/config/health.ts';
import { until } from '../../../local/until.ts';
import { buildCosmosApp, CosmosNet } from './cosmos-net.ts';
import { recordScene, writeRecording, type Scene } from './cosmos-recording.ts';

/**
 * `baton watch`, given only a URL and a name, follows a validator of a real Cosmos SDK chain through
 * downtime, jail, unjail and an upgrade. The chain's own events are the reference.
 */

/** From cosmos-app/genesis.go. */
const windowBlocks = 120;
const plan = 'v2-cedar';
const blocksToUpgrade = 50;

const soon = <T>(what: string, poll: () => Promise<T | null | undefined | false>): Promise<T> =>
  until(clock, 240_000, what, poll);

const check = (holds: boolean, line: string): string => `${holds ? 'ok' : 'failed:'} ${line}`;

class Watcher {
  readonly events: ChangeEvent[] = [];
  readonly stop: () => void;

  constructor(url: string, log: (line: string) => void) {
    const args = ['watch', '--rpc', url, '--validator', 'amber', '--json', '--no-state'];
    const child = spawn(process.execPath, [join(root, 'cli', 'baton.ts'), ...args], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    createInterface(child.stdout).on('line', (line) => {
      const event = JSON.parse(line) as WatchEvent;
      log(`  baton watch: ${event.message.split('\n')[0]}`);
      if ('health' in event) this.events.push(event);
    });
    this.stop = (): void => void child.kill('SIGTERM');
  }

  waitFor(event: 'firing' | 'cleared', condition: ConditionType): Promise<ChangeEvent> {
    return soon(`${event} ${condition}`, async () =>
      this.events.find((entry) => entry.event === event && entry.condition === condition),
    );
  }

  listFired(): ConditionType[] {
    return [
      ...new Set(
        this.events.flatMap(({ event, condition }) => (event === 'firing' && condition) || []),
      ),
    ];
  }
}

interface Stage {
  readonly net: CosmosNet;
  readonly watcher: Watcher;
  readonly record: (scene: Scene) => Promise<void>;
}

const waitForHeight = (net: CosmosNet, height: number): Promise<boolean> =>
  soon(`height ${height}`, async () => (await net.head()) >= height);

const downtime = async function* ({ net, watcher, record }: Stage): AsyncGenerator<string> {
  await waitForHeight(net, windowBlocks / 2);
  const { health } = await soon('a reading', async () =>
    watcher.events.findLast((event) => event.health.status),
  );
  yield check(health.status === 'active', `found by name: ${health.validator}, ${health.summary}`);
  // It holds the last of two seats.
  yield check(
    watcher.listFired().join() === 'NearSetEdge',
    `while it signs: ${watcher.listFired().join()}`,
  );
  await record('healthy');

  await net.stop('amber');
  const stopped = await net.head();
  const warning = (await watcher.waitFor('firing', 'PenaltyAhead')).health;
  await record('missing');
  const jail = await watcher.waitFor('firing', 'Jailed');
  const actual = await soon('the jailing event', () => net.findJailing(stopped));
  const remaining = actual - Number(warning.head);
  const predicted = Number(warning.gauges['penaltyHeight']);
  yield check(
    remaining > 0,
    `stopped at ${stopped}, warned at ${warning.head}, jailed at ${actual}`,
  );
  yield check(
    Math.abs(predicted - actual) <= remaining / 10,
    `predicted height ${predicted}, with ${remaining} blocks to go`,
  );
  const seconds = (jail.atMs - Number(warning.readAtMs)) / 1_000;
  yield check(
    jail.health.status === 'jailed' && jail.message.includes('missing too many blocks'),
    `named the jailing at ${jail.health.head}, after ${seconds.toFixed(0)} s; predicted ${warning.gauges['penaltyInSeconds']} s`,
  );
  await record('jailed');

  net.start('amber');
  // The chain refuses it until the jail time is over.
  const unjailed = await soon('the unjail transaction', () => net.send('unjail', 'amber'));
  const free = (await watcher.waitFor('cleared', 'Jailed')).health;
  yield check(free.status === 'active', `unjailed at ${unjailed}, seen at ${free.head}`);
  await soon('its signatures', async () => watcher.events.at(-1)?.health.verdict === 'healthy');
};

const upgrade = async function* ({ net, watcher, record }: Stage): AsyncGenerator<string> {
  const height = (await net.head()) + blocksToUpgrade;
  await net.send('plan', plan, String(height));
  const { message, health, atMs } = await watcher.waitFor('firing', 'UpgradePlanned');
  await record('planned');
  await waitForHeight(net, height);
  const actualMs = clock.epochMs() - atMs;
  const expectedMs = Number(health.gauges['upgradeTimestampSeconds']) * 1_000 - atMs;
  yield check(
    message.includes(plan) &&
      health.gauges['upgradeHeight'] === height &&
      Number(health.head) < height,
    `announced the upgrade at ${height}: expected in ${Math.round(expectedMs / 1_000)} s, came in ${Math.round(actualMs / 1_000)} s`,
  );
  const halt = await watcher.waitFor('firing', 'ChainHalted');
  yield check(halt.message.includes(plan), 'the halt names the plan');
  await record('halted');
  // As cosmovisor does.
  for (const name of ['anchor', 'amber'] as const) await net.stop(name);
  for (const name of ['anchor', 'amber'] as const) net.start(name, plan);
  await watcher.waitFor('cleared', 'ChainHalted');
  await watcher.waitFor('cleared', 'UpgradePlanned');
  const fired = watcher.listFired().sort().join();
  const expected =
    'ChainHalted,Jailed,MissingDuties,NearSetEdge,NotSigning,PenaltyAhead,UpgradePlanned';
  yield check(fired === expected, `the upgrade is over; in all: ${fired}`);
};

export const cosmosChecks = async (options: {
  readonly record: boolean;
  readonly say: (line: string) => void;
}): Promise<string[]> => {
  const { say: log } = options;
  const dir = mkdtempSync(join(tmpdir(), 'baton-cosmos-'));
  log(`The Cosmos SDK chain logs to ${dir}`);
  const net = await CosmosNet.create(await buildCosmosApp(() => undefined), dir);
  const exchanges: Awaited<ReturnType<typeof recordScene>> = [];
  const record = async (scene: Scene): Promise<void> => {
    if (options.record) exchanges.push(...(await recordScene(scene, net.url, request)));
  };
  const checks: string[] = [];
  let watcher: Watcher | undefined;
  try {
    net.start('anchor');
    net.start('amber');
    await waitForHeight(net, 30);
    watcher = new Watcher(net.url, log);
    for (const part of [downtime, upgrade]) {
      for await (const line of part({ net, watcher, record })) {
        log(line);
        checks.push(line);
      }
    }
  } finally {
    watcher?.stop();
    await Promise.all([net.stop('anchor'), net.stop('amber')]);
  }
  rmSync(dir, { recursive: true });
  if (options.record) writeRecording(exchanges);
  return checks;
};
