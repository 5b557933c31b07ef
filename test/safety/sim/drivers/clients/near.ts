import { writeFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { withShutdownAt } from '../../../../../chains/near/node/config-file.ts';
import { FakeNear, FakeNearNode } from '../../../../system/chains/fakes/near/server.ts';
import { replyTo } from '../../../../system/chains/fakes/rpc-server.ts';
import type { Prng } from '../../prng.ts';
import { writeWatched } from '../file-events.ts';
import { json, type Request, type Response } from '../loopback.ts';
import {
  clientUrl,
  type Client,
  type ClientFiles,
  type DriverModel,
  type Site,
} from '../network.ts';

/** The driver assumes that a power cut loses fewer than 30. */
const unsyncedBlocks = 25;
const blocksUntilWindow = 100;
const keyName = 'validator_key.json';
const syncingLag = 2;
const catchUp = { waits: 15, speed: 4 };

const serve = (chain: FakeNear, node: FakeNearNode, { url, body }: Request): Response =>
  json(
    url === '/status'
      ? chain.status(node)
      : replyTo(body, (method, params) => chain.answer(node, method, params)),
  );

const createClient = (chain: FakeNear, site: Site, random: Prng): Client => {
  const { name, home, keyDir, hasOwnKey } = site;
  const keyFiles = { own: join(home, keyName), guard: join(keyDir, keyName) };
  const node = chain.node({ name, home, keyFile: hasOwnKey ? keyFiles.own : keyFiles.guard });
  const files: ClientFiles = {
    writeKeys: () => writeFileSync(keyFiles.own, JSON.stringify(chain.key)),
    writeSettings: (signer) => {
      const settings = { ...node.config, validator_key_file: keyFiles[signer] };
      writeWatched(join(home, 'config.json'), JSON.stringify(settings));
    },
  };
  if (hasOwnKey) files.writeKeys();
  node.head.backTo(chain.height, catchUp);
  return {
    files,
    commandLine: `/usr/local/bin/neard --home ${home} run`,
    guardChain: {
      kind: 'near',
      accountId: chain.account,
      publicKey: chain.key.public_key,
      home,
      rpc: clientUrl,
    },
    hasKey: () => node.signer !== null,
    onStage: (stage) => {
      // It reads its key before it opens its database.
      if (stage === 'loading') node.signer = node.readKey();
      node.up = stage === 'running';
    },
    onExit: (ending) => {
      const lost = ending === 'power cut' && node.up ? random.int(unsyncedBlocks) : 0;
      node.up = false;
      node.head.backTo(node.head.at(chain.height) - lost, catchUp);
    },
    reload: () => void node.hangUp(),
    serve: (request) => serve(chain, node, request),
  };
};

export const near = (role: 'producer' | 'endorser'): DriverModel => ({
  kind: 'near',
  tickMs: 600,
  dutyMs: 600,
  pace: { loadMs: 120_000, replayMs: 0, stopMs: 10_000, adminMs: 100 },
  allowsAuto: true,
  createNetwork: (folder, random) => {
    const chain = new FakeNear();
    chain.onlyEndorses = role === 'endorser';
    const vantage = new FakeNearNode(chain, { name: 'vantage', home: folder });
    const sites = new Map<string, Site>();
    return {
      chain: { kind: 'near', chainId: 'mainnet', accountId: chain.account },
      key: Buffer.from(JSON.stringify(chain.key)),
      publicKey: `${chain.account} ${chain.key.public_key}`,
      watermark: { kind: 'slot', slot: chain.height },
      createClient: (site) => {
        sites.set(site.name, site);
        return createClient(chain, site, random);
      },
      tick: () => {
        const known = chain.produced.length;
        for (const node of chain.nodes) {
          node.syncing = chain.height - node.head.at(chain.height) > syncingLag;
        }
        const running = chain.nodes.filter(({ up }) => up);
        void chain.tick();
        // It has reached `expected_shutdown`.
        for (const { name, up } of running) if (!up) sites.get(name)?.process.end('orderly', 0);
        for (const { node, height } of chain.produced.slice(known)) {
          sites.get(node)?.onSigned(height === chain.height);
        }
      },
      serve: (request) => serve(chain, vantage, request),
      planRestart: (name) => {
        const file = join(sites.get(name)?.home ?? '', 'config.json');
        writeFileSync(
          file,
          withShutdownAt(readFileSync(file, 'utf8'), chain.height + blocksUntilWindow),
        );
      },
      countConflicts: () => chain.doubles,
    };
  },
});
