import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { load } from './load.mjs';

/** The part of leaves.mjs for what 32ff8cbb began to store. */

/** A rented server with an order under way, a recorded vote, and an overloaded watcher. */
export const storeItems = async ({ custodian: { records, clock }, world, out }) => {
  const { applyLoad } = await load('core/watch/overload.ts');
  const { validators } = JSON.parse(readFileSync(join(out, 'validators.json'), 'utf8'));
  const [{ id: node, power }] = validators.find(({ id }) => id === 'rented').nodes;
  const atMs = clock.epochMs();
  const guards = [{ validator: 'rented', node, term: 2, writer: 'a'.repeat(32) }];
  const server = {
    read: { id: 'b'.repeat(16), state: 'on' },
    nextReadMs: atMs + 5_000,
    order: { id: 'c'.repeat(16), target: 'off', dueMs: atMs + 300_000, guards, status: 'sent' },
  };
  await records.servers.update(power, () => server, clock.timeout(10_000));
  await records.servers.writeConfirmation(node, power, { isConfirmed: true, by: 'user/sam', atMs });
  const watermark = { kind: 'consensus', height: 50, round: 1, step: 2 };
  await records.votes.append('changed', [{ node: world.amber.id, watermark }]);
  const shardLoad = { shard: 0, overloaded: true, overdue: ['drill'] };
  await records.updateOverload('home', (before) => applyLoad(before, shardLoad, atMs));
  const summary = { atMs, shards: 2, totals: { GuardSilent: 1 }, held: { [world.birch.id]: 1 } };
  await records.journal.writeShardSummary(1, summary);
};

/** Adds to the guards' folders that leaves.mjs has made in `dir`. */
export const storeFiles = async ({ dir }) => {
  const { recordImport, recordImportedFiles } = await load('chains/ethereum/import-record.ts');
  const { LastStop } = await load('chains/last-stop.ts');
  const { FinalVotes } = await load('chains/solana/final-votes.ts');
  const keymanager = join(dir, 'ethereum-keymanager');
  recordImport(keymanager, { kind: 'eip3076', slot: 64, source: 1, target: 2 });
  recordImportedFiles(keymanager, { '/var/lib/teku/keys/one.json': 'd'.repeat(64) });
  new FinalVotes(join(dir, 'solana')).record(Buffer.from('tower'));
  const clock = { monotonicMs: () => 0 };
  const lastStop = new LastStop({ clock, minBlockMs: 500, stateDir: join(dir, 'near') });
  lastStop.onHead(700);
  lastStop.record();
};
