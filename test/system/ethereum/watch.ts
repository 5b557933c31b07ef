import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { systemClock } from '../../../adapters/os/clock.ts';
import { root } from '../../../adapters/os/installation.ts';
import { beacon, send } from '../../../chains/ethereum/protocol/beacon.ts';
import { ethereumMonitor } from '../../../chains/ethereum/observe/monitor.ts';
import { chains, RoundCache } from '../../../chains/queries/index.ts';
import { registry } from '../../../chains/registries/chains.ts';
import { createEndpoint } from '../../../chains/shared/rpc/round-cache.ts';
import type { Notice } from '../../../core/approvals/notice.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { parseValidatorsFile } from '../../../core/config/validators-file.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { summarizeHealth } from '../../../core/health/summary.ts';
import { HealthMonitor } from '../../../functions/watch/duty-health/health-monitor.ts';
import { stopSupervised } from '../../support/guard/supervised-process.ts';
import { readMonitor } from '../../support/health-reader.ts';
import { describeSource, recordProbe } from './probe.ts';
import { epochLengths } from './prysm/genesis.ts';
import { ethereumClients, installEthereum } from './prysm/install.ts';
import { PrysmNet, withKeys } from './prysm/net.ts';
import { createRecorder, writeFixture } from './recording.ts';
import { derivePublicKeys, plainMachine } from './team.ts';

/**
 * `npm run chains:ethereum-watch`: the health watch on a real Prysm chain, for a set of 1 key and one
 * of 64. Both must stay quiet while they are healthy. Then the single key and one of the 64 stop, and
 * must be named; then both start again, and their alerts must resolve. The watcher restarts often.
 *
 * - `-- --slot-seconds N`: for a busy machine.
 * - `-- --record`: rewrites the recordings of the beacon API.
 */

const { values } = parseArgs({
  options: {
    'slot-seconds': { type: 'string', default: '2' },
    record: { type: 'boolean', default: false },
  },
});
const secondsPerSlot = Number(values['slot-seconds']);
const never = new AbortController().signal;
const log = (line: string): void => {
  process.stderr.write(`${line}\n`);
};

const singleKey = 0;
const stoppedKey = 64;
const sets = { single: '0', many: '1-64' };
const healthyEpochs = 5;
const restartRounds = 15;
const problemExitCode = 7;

/** By the clock, so that one slow response does not end the run. */
const createSlotClock = async ({ url }: PrysmNet): Promise<() => number> => {
  const genesisSeconds = await beacon.genesisSeconds(createEndpoint(url, never));
  return () => Math.floor((systemClock.epochMs() / 1_000 - genesisSeconds) / secondsPerSlot);
};

const findFleet = async (
  url: string,
  queries: Readonly<Record<string, string>>,
): Promise<readonly MonitoredConfig[]> => {
  const validators = await Promise.all(
    Object.entries(queries).map(async ([id, query]) => ({
      id,
      chain: (await ethereumMonitor.findValidator(createEndpoint(url, never), query))?.chain,
      vantages: [{ name: 'local', url }],
    })),
  );
  return parseValidatorsFile({ version: 1, validators }, registry).monitored ?? [];
};

class Watcher {
  readonly alerts: Notice[] = [];
  readonly #getSlot: () => number;
  readonly #fleet: readonly MonitoredConfig[];
  #monitor: HealthMonitor;
  #rounds = 0;

  constructor(getSlot: () => number, fleet: readonly MonitoredConfig[]) {
    this.#getSlot = getSlot;
    this.#fleet = fleet;
    this.#monitor = this.#start([]);
  }

  #start(saved: ReturnType<HealthMonitor['list']>): HealthMonitor {
    const notify = async (notice: Notice): Promise<boolean> => {
      log(`${notice.subject}\n${notice.message}`);
      return this.alerts.push(notice) > 0;
    };
    return new HealthMonitor({
      clock: systemClock,
      chains,
      notify: { send: notify },
      load: async (id) => saved.find(({ config }) => config.id === id)?.record,
    });
  }

  /** @returns the slots until `isDone`, or null if that takes more than `epochs`. */
  async run(epochs: number, isDone = (): boolean => false): Promise<number | null> {
    const first = this.#getSlot();
    for (let slots = 0; slots < epochs * epochLengths.electra;) {
      this.#rounds += 1;
      if (this.#rounds % restartRounds === 0) this.#monitor = this.#start(this.#monitor.list());
      await this.#monitor.round(this.#fleet, never);
      await this.#monitor.sendAlerts(never);
      if (isDone()) return slots;
      await systemClock.sleep(durationMs(secondsPerSlot * 500));
      slots = this.#getSlot() - first;
    }
    return null;
  }

  find(subject: string): Notice | undefined {
    return this.alerts.find((alert) => alert.subject === `Baton: ${subject}`);
  }

  /** A resolution is named after the worst condition of its incident, so only the key links them. */
  isResolved(subject: string): boolean {
    const opened = this.find(subject);
    const later = opened ? this.alerts.slice(this.alerts.indexOf(opened)) : [];
    return later.some(({ page, over }) => over === true && page === opened?.page);
  }

  summarize() {
    return this.#monitor.list().map((health) => {
      const { validator, level, verdict, summary, recent, duties, gauges } = summarizeHealth(
        health,
        systemClock.epochMs(),
      );
      return { validator, level, verdict, summary, recent, duties, gauges };
    });
  }
}

/** What the monitor assumes: rewards are ready two epochs later, and a miss is negative. */
const checkRewards = async (net: PrysmNet) => {
  const epoch = Math.floor((await net.nowSlot()) / net.slotsPerEpoch);
  const read = (ago: number): ReturnType<typeof send> =>
    send(createEndpoint(net.url, never), `/eth/v1/beacon/rewards/attestations/${epoch - ago}`, {
      body: [String(stoppedKey - 1), String(stoppedKey)],
    });
  const [current, ready] = await Promise.all([read(0), read(2)]);
  const { data } = JSON.parse(ready.text) as { data: { total_rewards: Record<string, string>[] } };
  const [running, stopped] = data.total_rewards;
  const isRight =
    current.status === 404 && Number(stopped?.['source']) < 0 && Number(stopped?.['target']) < 0;
  return { isRight, running, stopped };
};

/** The command of a new user, who has only a URL and the indices. */
const runOnce = async ({ url }: PrysmNet): Promise<{ exitCode: number | null; output: string }> => {
  const args = ['watch', '--rpc', url, '--validator', sets.many, '--once', '--json'];
  const child = spawn(process.execPath, [join(root, 'cli/baton.ts'), ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [output] = await Promise.all([text(child.stdout), once(child, 'exit')]);
  return { exitCode: child.exitCode, output };
};

/** On a busy machine a running key may really lose its block, and that alert is true. */
const dropLostBlocks = async ({ url }: PrysmNet, alerts: readonly Notice[]): Promise<string[]> => {
  const messages: string[] = [];
  for (const { message } of alerts.filter(({ over }) => !over)) {
    const slot = /^.*missed its proposal in slot (\d+)/.exec(message)?.[1];
    const path = `/eth/v2/beacon/blocks/${slot}`;
    const isLost =
      slot !== undefined && (await send(createEndpoint(url, never), path)).status === 404;
    if (!isLost) messages.push(message);
  }
  return messages;
};

const recordReading = async ({ url }: PrysmNet): Promise<void> => {
  const { replies, request } = createRecorder();
  const cache = new RoundCache().forVantage({ kind: 'ethereum', vantage: 'local', url });
  const endpoint = { url, signal: never, cache, request };
  const query = `${stoppedKey - 3}-${stoppedKey}`;
  await ethereumMonitor.findValidator(endpoint, query);
  for (const config of await findFleet(url, { recorded: query })) {
    await readMonitor(ethereumMonitor, { config, endpoint, memory: {}, open: new Set(), nowMs: 0 });
  }
  const source = describeSource('chains:ethereum-watch');
  writeFixture('prysm-monitor.json', { source, query, stoppedKey, replies });
};

const run = async (net: PrysmNet) => {
  await net.start();
  log(`The chain answers at ${net.url}; logs in ${net.folder}`);
  const startClient = (first: number, count: number) =>
    net.client(`keys-${first}`, { url: net.url, args: withKeys(first, count) });
  // The proxy shows what these keys signed. It is too slow for the sync messages of all.
  const indices = [1, 2, 3, 4];
  const { proxy } = await plainMachine({ net, indices }, 'recorded');
  startClient(indices.length + 1, stoppedKey - indices.length - 1);
  const clients = [singleKey, stoppedKey].map((index) => startClient(index, 1));
  // Clients miss duties while they start, and the first reading looks three epochs back.
  await net.untilSlot(5 * net.slotsPerEpoch);
  const watcher = new Watcher(await createSlotClock(net), await findFleet(net.url, sets));
  await watcher.run(healthyEpochs);
  const healthy = {
    alerts: await dropLostBlocks(net, watcher.alerts),
    sets: watcher.summarize(),
  };

  if (values.record) await recordProbe(net, indices, () => proxy.published.map(({ slot }) => slot));

  log(`Stopping the keys ${singleKey} and ${stoppedKey}.`);
  await Promise.all(clients.map((client) => stopSupervised(client)));
  const expected = ['single on ethereum: not signing', 'many on ethereum: missing duties'];
  const foundInSlots = await watcher.run(8, () => expected.every((name) => watcher.find(name)));
  const rewards = await checkRewards(net);
  if (values.record) await recordReading(net);
  const command = await runOnce(net);
  const stopped = { foundInSlots, sets: watcher.summarize() };

  log('Starting them again.');
  for (const index of [singleKey, stoppedKey]) startClient(index, 1);
  const resolvedInSlots = await watcher.run(16, () =>
    expected.every((name) => watcher.isResolved(name)),
  );

  // On so small a chain every key is in the sync committee, and soon has a proposal.
  const [publicKey = ''] = await derivePublicKeys([stoppedKey]);
  const keyName = `Key ${stoppedKey} (${publicKey.slice(0, 10)}…) `;
  const others = watcher.alerts.filter(({ validator }) => validator !== 'single');
  const falseAlerts = (await dropLostBlocks(net, others)).filter(
    (message) => !message.startsWith(`many on ethereum: ${keyName}`),
  );
  const ok =
    healthy.alerts.length + falseAlerts.length === 0 &&
    healthy.sets.every(
      ({ verdict, duties }) => verdict === 'healthy' && duties['attestation']?.done,
    ) &&
    foundInSlots !== null &&
    resolvedInSlots !== null &&
    command.exitCode === problemExitCode &&
    command.output.includes(keyName) &&
    rewards.isRight;
  const named = watcher.find('many on ethereum: missing duties')?.message;
  return { ok, healthy, stopped, named, falseAlerts, resolvedInSlots, rewards, command };
};

const net = new PrysmNet({
  programs: await installEthereum(log),
  fork: 'electra',
  clock: systemClock,
  validators: 72,
  firstOwn: stoppedKey + 1,
  secondsPerSlot,
  // Otherwise nearly every key aggregates in every slot, which overloads the node.
  settings: ['TARGET_AGGREGATORS_PER_COMMITTEE: 1', 'TARGET_AGGREGATORS_PER_SYNC_SUBCOMMITTEE: 1'],
});
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => process.exit(1));
process.exitCode = 1;
try {
  const result = await run(net);
  process.stdout.write(
    `${JSON.stringify({ client: ethereumClients, secondsPerSlot, ...result })}\n`,
  );
  if (result.ok) process.exitCode = 0;
} finally {
  await net.close({ keepLogs: process.exitCode !== 0 });
}
// The recording proxy listens until the end.
process.exit();
