import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { Agent, request, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { systemClock as clock } from '../../adapters/os/clock.ts';
import { durationMs } from '../../core/safety/time.ts';
import { fork } from '../../test/support/chains/ethereum.ts';
import { percentile } from '../figures.ts';
import { startCometbft, startEthereum, type Client } from './clients.ts';
import { GuardProcess } from './guard-process.ts';
import { startStack, waitFor } from './stack.ts';

/** How long a vote waits for the guard's other work. */

interface Site {
  /** The bundled guard.mjs. */
  readonly program: string;
  readonly folder: string;
}

export const syncMs = 200;
export const burstKeys = 1_000;
const votes = 40;
const bursts = 5;

const startHolder = async (client: Client, site: Site & { syncMs?: number }) => {
  const stack = await startStack(client);
  const guard = new GuardProcess({ ...site, client, stack });
  await stack.enrol(client.skip(1));
  await waitFor('a signature', () => client.sign());
  return guard;
};

const timeVote = async (client: Client): Promise<number> => {
  const startedMs = clock.monotonicMs();
  if (!(await client.sign())) throw new Error('the guard refused a vote');
  return clock.monotonicMs() - startedMs;
};

export const measureSlowSyncs = async (
  site: Site,
): Promise<{ medianMs: number; maxMs: number }> => {
  const folder = mkdtempSync(join(site.folder, 'syncs-'));
  const client = await startCometbft(folder);
  const guard = await startHolder(client, { ...site, folder, syncMs });
  const times: number[] = [];
  for (let vote = 0; vote < votes; vote += 1) {
    await clock.sleep(durationMs(300 + 7 * vote));
    times.push(await timeVote(client));
  }
  await guard.kill();
  return { medianMs: percentile(times, 0.5), maxMs: percentile(times, 1) };
};

/** Requests each key's selection proof. @returns once as many are sent as there are connections. */
const startBurst = async ({ chain, settings }: Client, agent: Agent) => {
  const { signerPort: port } = settings as { signerPort: number };
  const body = { type: 'AGGREGATION_SLOT', fork_info: fork, aggregation_slot: { slot: '1' } };
  const requests = (chain['publicKeys'] as string[]).map((key) => {
    const options = { host: '127.0.0.1', port, method: 'POST', agent };
    return request({ ...options, path: `/api/v1/eth2/sign/${key}` }).end(JSON.stringify(body));
  });
  const responses = requests.map(async (sent) => {
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const reply = await text(response);
    if (response.statusCode !== 200) throw new Error(`the guard refused a proof: ${reply}`);
  });
  await Promise.all(requests.slice(0, agent.maxSockets).map((sent) => once(sent, 'finish')));
  return { done: Promise.all(responses) };
};

export interface BurstResult {
  readonly connections: number;
  /** Each burst opens its own connections. */
  readonly areNew: boolean;
  readonly voteMs: number;
  readonly burstMs: number;
}

export const measureBursts = async (site: Site): Promise<BurstResult[]> => {
  const client = await startEthereum(burstKeys, 'close');
  const guard = await startHolder(client, {
    ...site,
    folder: mkdtempSync(join(site.folder, 'b-')),
  });
  const results: BurstResult[] = [];
  for (const [connections, areNew] of [
    [32, false],
    [burstKeys, false],
    [burstKeys, true],
  ] as const) {
    const agent = new Agent({
      keepAlive: true,
      maxSockets: connections,
      maxFreeSockets: burstKeys,
    });
    const times = { votes: [] as number[], bursts: [] as number[] };
    for (let burst = 0; burst < bursts; burst += 1) {
      const startedMs = clock.monotonicMs();
      const { done } = await startBurst(client, agent);
      times.votes.push(await timeVote(client));
      await done;
      times.bursts.push(clock.monotonicMs() - startedMs);
      if (areNew) agent.destroy();
      await clock.sleep(durationMs(500));
    }
    agent.destroy();
    const voteMs = percentile(times.votes, 0.5);
    const burstMs = percentile(times.bursts, 0.5);
    results.push({ connections, areNew, voteMs, burstMs });
  }
  await guard.kill();
  return results;
};
