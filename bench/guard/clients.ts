import { createServer } from 'node:http';
import { join } from 'node:path';
import { getRawPublicKey, toPrivateKey } from '../../adapters/os/ed25519.ts';
import { loadBls } from '../../chains/ethereum/keys/bls.ts';
import { getAppendLimit } from '../../chains/ethereum/node/signer/store.ts';
import type { ChainConfig } from '../../core/config/config.ts';
import { estimateWatermark, type Watermark } from '../../core/safety/watermark.ts';
import { freePort, listen } from '../../local/loopback.ts';
import { makeBeaconState, serveBeacon, slotsPerEpoch } from '../../test/support/chains/beacon.ts';
import { chainRoot, makeVoteRequest } from '../../test/support/chains/ethereum.ts';
import { chainId, GuardSocket } from '../failover/guard-socket.ts';

/** Fake validator clients, which ask a guard for one duty after another through its real protocol. */

export interface Client {
  /** The chain in validators.yaml, and what the guard's file adds to it. */
  readonly chain: ChainConfig;
  readonly settings: object;
  readonly key: Buffer;
  /** On a main network. */
  readonly dutiesPerDay: number;
  /** The store is largest one duty before each multiple of this number. */
  readonly compactsAfter: number;
  /** Advances the chain without signing. Returns a watermark just below the next duty. */
  skip(days: number): Watermark;
  /** Returns false if the guard refuses the next duty, or does not respond. */
  sign(): Promise<boolean>;
}

const blocksPerDay = 14_400;
const epochsPerDay = 225;

export const startCometbft = async (folder: string): Promise<Client> => {
  const key = Buffer.alloc(32, 3);
  const publicKey = getRawPublicKey(toPrivateKey(key)).toString('base64');
  const path = join(folder, 'privval.sock');
  const socket = new GuardSocket(path, 'amber');
  let height = 0;
  const rpc = createServer((request, response) => {
    const result = { sync_info: { latest_block_height: String(height), catching_up: false } };
    response.writeHead(request.url === '/status' ? 200 : 404).end(JSON.stringify({ result }));
  });
  return {
    chain: { kind: 'cometbft', chainId, publicKey },
    settings: { socket: `unix://${path}`, rpc: await listen(rpc) },
    key,
    dutiesPerDay: 2 * blocksPerDay,
    compactsAfter: 1,
    skip: (days) => {
      height += Math.ceil(days * blocksPerDay);
      return estimateWatermark(height, { kind: 'consensus' });
    },
    sign: async () => {
      const isSigned = await socket.sign(height + 1);
      if (isSigned) height += 1;
      return isSigned;
    },
  };
};

/** @param connection `close` opens a new one for each vote. */
export const startEthereum = async (
  keyCount: number,
  connection = 'keep-alive',
): Promise<Client> => {
  const bls = await loadBls();
  const secrets = Array.from({ length: keyCount }, (_, index) =>
    String(index).padStart(63, 'a').padStart(64, '0'),
  );
  const publicKeys = secrets.map((secret) => bls(Buffer.from(secret, 'hex')).publicKey);
  const beacon = makeBeaconState();
  const signerPort = await freePort();
  let votes = 0;
  const getEpoch = (): number => Math.floor(votes / keyCount);
  const network = { genesisValidatorsRoot: chainRoot, slotsPerEpoch };
  return {
    chain: { kind: 'ethereum', mode: 'signer', publicKeys, ...network },
    settings: { beacon: (await serveBeacon(beacon)).url, signerPort },
    key: Buffer.from(secrets.join('\n')),
    dutiesPerDay: keyCount * epochsPerDay,
    compactsAfter: getAppendLimit(keyCount),
    skip: (days) => {
      votes += Math.ceil(days * epochsPerDay) * keyCount;
      beacon.head = (getEpoch() - 2) * slotsPerEpoch;
      return estimateWatermark(beacon.head, { kind: 'eip3076', slotsPerEpoch });
    },
    sign: async () => {
      const epoch = getEpoch();
      beacon.head = epoch * slotsPerEpoch;
      const url = `http://127.0.0.1:${signerPort}/api/v1/eth2/sign/${publicKeys[votes % keyCount]}`;
      const response = await fetch(url, {
        method: 'POST',
        headers: { 'content-type': 'application/json', connection },
        body: JSON.stringify(makeVoteRequest(epoch - 1, epoch)),
      }).catch(() => null);
      await response?.arrayBuffer();
      if (response?.ok) votes += 1;
      return response?.ok === true;
    },
  };
};
