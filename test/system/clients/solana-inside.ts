import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pollUntil } from '../../../chains/shared/node/node.ts';
import type { PreviousProbe } from '../../../chains/interface/probe.ts';
import { createEndpoint } from '../../../chains/shared/rpc/round-cache.ts';
import { callRpc } from '../../../chains/shared/rpc/rpc.ts';
import { fetchBlockProduction } from '../../../chains/solana/observe/cluster.ts';
import { ticketsByFeature } from '../../../chains/solana/observe/feature-gates.ts';
import { parseKeys } from '../../../chains/solana/keys/keys.ts';
import {
  fetchGenesisHash,
  fetchSlot,
  fetchSlotMs,
} from '../../../chains/solana/protocol/node-rpc.ts';
import { solanaProbe } from '../../../chains/solana/observe/probe.ts';
import {
  isValidVotesFile,
  readVotes,
  getVotesStamp,
} from '../../../chains/solana/node/saved-votes.ts';
import { fetchVoteAccount } from '../../../chains/solana/observe/vote-accounts.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { agaveValidator } from '../chains/fakes/solana/agave-validator.ts';
import { stopSupervised, startSupervised } from '../../support/guard/supervised-process.ts';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { makeConfig } from '../../support/core.ts';
import { agave } from './solana-build.ts';
import { getAbsentee, writeAbsentees } from './solana-genesis.ts';
import { checkHealth } from './solana-health.ts';
import { noting, runQueries, type SolanaExchange, type SolanaRecording } from './solana-queries.ts';

/**
 * `solana-inside.ts FOLDER CONSENSUS COMMAND…`: what solana.ts runs inside the validator's network
 * namespace. It prints a line for each passing check, and writes FOLDER/recording.json.
 */

const [folder = '', consensus = '', ...command] = process.argv.slice(2);
const ledger = join(folder, 'ledger');
const url = 'http://127.0.0.1:8899';
const signal = clock.timeout(durationMs(840_000));

const ok = (check: string): void => void process.stdout.write(`ok ${consensus}: ${check}\n`);
const soon = async (what: string, is: () => Promise<boolean>): Promise<void> => {
  const how = { clock, signal, timeoutMs: 360_000, intervalMs: durationMs(1_000) };
  assert.ok(await pollUntil(how, () => is().catch(() => false)), `waited in vain for ${what}`);
};
const readKey = (name: string): Buffer => readFileSync(join(ledger, `${name}-keypair.json`));

const checkReaders = async (identity: string, voteAccount: string): Promise<SolanaExchange[]> => {
  const exchanges: SolanaExchange[] = [];
  const read = await runQueries(noting(callRpc, exchanges), { url, identity, voteAccount }, signal);
  assert.partialDeepStrictEqual(read, {
    version: { 'solana-core': agave.version },
    identity,
    consensus,
    account: { node: identity, admitted: true, delinquent: false },
    strangersAccount: null,
    leadsLater: null,
  });
  assert.ok((read.leads?.length ?? 0) > 0.7 * (read.epoch.end - read.epoch.start));
  assert.deepEqual(read.strangerLeads, []);
  ok('every reply that Baton asks for is read');
  return exchanges;
};

const checkMonitor = async (identity: string, voteAccount: string): Promise<SolanaExchange[]> => {
  await soon('the dead validator to skip three turns', async () => {
    const { byIdentity } = await fetchBlockProduction(createEndpoint(url, signal));
    return (byIdentity.get(getAbsentee('dead').identity)?.slots ?? 0) >= 12;
  });
  const exchanges: SolanaExchange[] = [];
  const kind = consensus === 'tower' ? 'tower' : 'alpenglow';
  await checkHealth(
    noting(callRpc, exchanges),
    { url, identity, voteAccount, consensus: kind },
    signal,
  );
  ok('the monitor tells a healthy, a delinquent and an unadmitted validator apart');
  return exchanges;
};

const checkProbe = async (identity: string, voteAccount: string): Promise<void> => {
  const genesisHash = await fetchGenesisHash(callRpc, url, signal);
  const config = { ...makeConfig(), chain: { kind: 'solana', genesisHash, voteAccount, identity } };
  let before: PreviousProbe | null = null;
  for (let probes = 0; probes < 3; probes += 1) {
    const { result, memory } = await solanaProbe.observe(
      config,
      createEndpoint(url, signal),
      before,
    );
    assert.equal(result.observation, 'signing', result.sentence);
    before = { memory, agoMs: 5_000 };
    await soon(
      'more slots',
      async () => (await fetchSlot(callRpc, url, signal)) > (result.head ?? 0) + 12,
    );
  }
  const last = before?.memory.lastSigned ?? 0;
  assert.equal(
    (await solanaProbe.findSignature(config, createEndpoint(url, signal), last)).signed,
    true,
  );
  assert.equal(
    (await solanaProbe.findSignature(config, createEndpoint(url, signal), last + 10_000)).signed,
    false,
  );
  ok('the probe sees votes land');
};

/** Here the fake command line talks to the real admin socket. */
const checkVoter = async (identity: string): Promise<void> => {
  const voter = (...args: string[]): Promise<void> =>
    agaveValidator(['-l', ledger, 'authorized-voter', ...args], readKey('vote-account').toString());
  const isQuiet = async (): Promise<boolean> => {
    const stamp = getVotesStamp(ledger, identity);
    await clock.sleep(durationMs(3_000));
    return getVotesStamp(ledger, identity) === stamp;
  };
  await assert.rejects(voter('add'), /already present/);
  assert.equal(await isQuiet(), false);
  await voter('remove-all');
  await soon('a quiet tower', isQuiet);
  await voter('add');
  ok('the tower is quiet once the voter is taken away');
};

const checkTower = (identity: string): string => {
  const tower = readVotes(ledger, identity, 'tower');
  assert.ok(tower, 'the tower is not read');
  assert.equal(isValidVotesFile(tower.subarray(0, -1), identity, 'tower'), false);
  ok(`its tower of ${tower.length} bytes is read`);
  return tower.toString('base64');
};

const flags = [
  '--ledger',
  ledger,
  '--log',
  '--bind-address',
  '127.0.0.1',
  ...writeAbsentees(folder),
];
// It leads most slots, and a list of 432,000 is more than the probe reads.
flags.push('--slots-per-epoch', '8192');
// This build is unoptimised. With a tower it needs seconds for the usual 64 ticks. Under Alpenglow it
// skips every block that is late, so the slots are made longer.
const longSlots = Object.keys(ticketsByFeature).flatMap((id) => ['--deactivate-feature', id]);
const alpenglowFlags = ['--alpenglow', '--ticks-per-slot', '256', ...longSlots];
flags.push(...(consensus === 'alpenglow' ? alpenglowFlags : ['--ticks-per-slot', '16']));
const validator = startSupervised(folder, 'validator', [
  'env',
  'RUST_LOG=warn',
  ...command,
  ...flags,
]);
try {
  // It takes its first sample after a minute.
  await soon('a sample of slots', async () => (await fetchSlotMs(callRpc, url, signal)) > 0);
  await soon('a final slot', async () => (await fetchSlot(callRpc, url, signal, 'finalized')) > 0);
  const { identity } = parseKeys(readKey('validator'));
  const voteAccount = parseKeys(readKey('vote-account')).identity;
  await soon('a vote', async () => {
    const account = await fetchVoteAccount(createEndpoint(url, signal), voteAccount);
    return account?.delinquent === false;
  });
  const exchanges = await checkReaders(identity, voteAccount);
  await checkProbe(identity, voteAccount);
  const health = await checkMonitor(identity, voteAccount);
  const saved = consensus === 'tower' ? { tower: checkTower(identity) } : {};
  if (consensus === 'tower') await checkVoter(identity);
  const recording: SolanaRecording = {
    client: 'solana-test-validator',
    version: agave.version,
    identity,
    voteAccount,
    exchanges,
    health,
    ...saved,
  };
  writeFileSync(join(folder, 'recording.json'), `${JSON.stringify(recording, null, 2)}\n`);
} catch (error) {
  process.stdout.write(
    `failed ${consensus}: ${(error as Error).message.replaceAll(/\s+/g, ' ').slice(0, 2_000)}\n`,
  );
  process.exitCode = 1;
} finally {
  await stopSupervised(validator);
}
