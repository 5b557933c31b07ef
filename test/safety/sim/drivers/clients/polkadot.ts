import { join } from 'node:path';
import type { PolkadotNode } from '../../../../../chains/polkadot/config.ts';
import { countRepeats } from '../../../../system/chains/fakes/node-head.ts';
import {
  createSessionKeys,
  FakePolkadot,
  listKeys,
  sessionBlocks,
  type FakePolkadotNode,
} from '../../../../system/chains/fakes/polkadot/server.ts';
import { deriveSessionKeys } from '../../../../system/chains/fakes/polkadot/session-keys.ts';
import { replyTo } from '../../../../system/chains/fakes/rpc-server.ts';
import { json, type Request, type Response } from '../loopback.ts';
import { clientUrl, publicUrl } from '../network.ts';
import type { Client, DriverModel, Network, Site } from '../network.ts';
import { toPlainLaunch } from '../../../../support/guard/plain-launch.ts';

const blockMs = 6_000;
/** A node reports that it is syncing only if its peers are further ahead than this. */
const syncingLag = 5;
const catchUp = { waits: 0, speed: 20 };
const firstKeys = deriveSessionKeys();

const serve = (node: FakePolkadotNode, { body }: Request): Response =>
  json(replyTo(body, (method, params) => node.answer(method, (params ?? []) as unknown[])));

class Relay implements Network {
  readonly chain;
  readonly key = Buffer.from(JSON.stringify({ keys: listKeys(firstKeys) }));
  readonly publicKey = listKeys(firstKeys)
    .map((key) => key.public)
    .join(' ');
  readonly watermark = { kind: 'slot', slot: 1 } as const;
  readonly #fake = new FakePolkadot(firstKeys);
  readonly #mode: PolkadotNode['mode'];
  readonly #vantage: FakePolkadotNode;
  readonly #sites = new Map<string, Site>();
  /** Each key's last GRANDPA vote, and the node whose database has it. */
  readonly #lastVotes = new Map<string, { height: number; knownTo: string | null }>();
  #equivocations = 0;

  constructor(mode: PolkadotNode['mode'], folder: string) {
    const { genesisHash, stash } = this.#fake;
    this.chain = { kind: 'polkadot', genesisHash, stash, mode };
    this.#mode = mode;
    this.#vantage = this.#fake.node({ name: 'vantage', keystore: join(folder, 'vantage') });
    while (this.#fake.finalized <= this.watermark.slot) this.#fake.tick();
  }

  #hasKey(node: FakePolkadotNode): boolean {
    node.readKeystore();
    return node.has('gran', this.#fake.votingKey);
  }

  createClient(site: Site): Client {
    const { name, home, keyDir, process } = site;
    const [fake, mode] = [this.#fake, this.#mode];
    const hasOwnKey = site.hasOwnKey || mode === 'distinct-keys';
    const keys = mode === 'distinct-keys' && name !== 'amber' ? createSessionKeys(name) : firstKeys;
    const node = fake.node({ name, keystore: hasOwnKey ? join(home, 'keystore') : keyDir });
    this.#sites.set(name, site);
    if (hasOwnKey) {
      node.keepAll(keys);
    }
    const serveWithKeys = (request: Request): Response => {
      node.readKeystore();
      return serve(node, request);
    };
    const commandLine = `/usr/bin/polkadot --validator --rpc-methods unsafe --keystore-path ${node.keystore}`;
    return {
      commandLine,
      driverOptions: { readLaunch: async () => toPlainLaunch(commandLine) },
      guardChain: {
        kind: 'polkadot',
        mode,
        stash: fake.stash,
        rpc: clientUrl,
        ...(mode === 'distinct-keys'
          ? { witness: publicUrl }
          : { sessionKeys: keys.all, babeKey: keys.babe }),
      },
      hasKey: () => this.#hasKey(node),
      onStage: (stage) => {
        node.up = stage === 'running';
        // Until its peers announce a block, it does not know that it is behind.
        node.syncing = false;
      },
      onExit: (ending) => {
        // ParityDB loses the writes that are still in its queue.
        const isLossy = ending !== 'orderly' && node.up;
        for (const vote of this.#lastVotes.values()) {
          if (isLossy && vote.knownTo === name) vote.knownTo = null;
        }
        node.up = false;
        node.head.backTo(node.head.at(fake.height) - (isLossy ? 2 : 0), catchUp);
      },
      serve: (request) =>
        request.body.includes('"author_')
          ? process.admin(() => serveWithKeys(request))
          : serve(node, request),
    };
  }

  #updateSync(node: FakePolkadotNode): void {
    const { height } = this.#fake;
    node.syncing = height - node.head.at(height) > syncingLag;
  }

  /** A voter that does not know of a vote in a round that is still open votes in it again. */
  #vote({ name, head }: FakePolkadotNode): void {
    const { votingKey, finalized, height } = this.#fake;
    const last = this.#lastVotes.get(votingKey);
    if (last && last.knownTo !== name && last.height > finalized) this.#equivocations += 1;
    this.#lastVotes.set(votingKey, { height: head.at(height), knownTo: name });
  }

  tick(): void {
    const fake = this.#fake;
    const known = fake.bitfields.length;
    const running = fake.nodes.filter(({ up }) => up);
    for (const node of running) if (this.#hasKey(node)) this.#vote(node);
    fake.tick();
    for (const node of running) this.#updateSync(node);
    for (const { node } of fake.bitfields.slice(known)) this.#sites.get(node)?.onSigned(true);
  }

  serve(request: Request): Response {
    return serve(this.#vantage, request);
  }

  countConflicts(): number {
    return this.#equivocations + countRepeats(this.#fake.authored.map(({ height }) => height));
  }

  stallFinality(isStalled: boolean): void {
    this.#fake.finalityLimit = isStalled ? this.#fake.finalized : Infinity;
  }

  /** Polkadot's own procedure makes fresh keys each time. */
  setKeys(name: string): number {
    const node = this.#fake.nodes.findLast((candidate) => candidate.name === name);
    if (node) this.#fake.setKeys(node.rotate());
    return (2 * sessionBlocks + 3) * blockMs;
  }
}

export const polkadot = (mode: PolkadotNode['mode']): DriverModel => ({
  kind: 'polkadot',
  tickMs: blockMs,
  dutyMs: blockMs,
  sessionMs: sessionBlocks * blockMs,
  pace: { loadMs: 150_000, replayMs: 5_000, stopMs: 5_000, adminMs: 10 },
  allowsAuto: false,
  hasDistinctKeys: mode === 'distinct-keys',
  createNetwork: (folder) => new Relay(mode, folder),
});
