import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EthereumNode } from '../../../../../chains/ethereum/config.ts';
import { loadBls } from '../../../../../chains/ethereum/keys/bls.ts';
import { hashKeySet } from '../../../../../chains/ethereum/keys/key-set.ts';
import { systemClock } from '../../../../../adapters/os/clock.ts';
import { buildReply, makeBeaconState } from '../../../../support/chains/beacon.ts';
import {
  chainRoot,
  findConflicts,
  makeVoteRequest,
  type TestVote,
} from '../../../../support/chains/ethereum.ts';
import { TestClient, token } from '../../../../support/chains/keymanager.ts';
import { currentSockets, json, type Handler, type Request, type Response } from '../loopback.ts';
import { beaconUrl, clientUrl } from '../network.ts';
import type { Client, DriverModel, Network, Site } from '../network.ts';

/**
 * One key attests in each slot. The validator client has a fallback beacon node, so it signs
 * while the machine's own is down. Its slashing protection is synced, and loses nothing.
 */

const slotsPerEpoch = 32;
const slotMs = 12_000;
/** A client tries a duty again within its slot, so a fast restart or move can repeat it. */
const ticksPerSlot = 3;
const secrets = Array.from({ length: slotsPerEpoch }, (_, index) => Buffer.alloc(32, index + 1));
const bls = await loadBls();
const publicKeys = secrets.map((secret) => bls(secret).publicKey);
/** Fresh deposits, which an operator may add. The vantages do not know them yet. */
export const spareKeys = [40, 41, 42].map((fill) => {
  const secret = Buffer.alloc(32, fill);
  return { secret: secret.toString('hex'), publicKey: bls(secret).publicKey };
});

type Duty = TestVote & { readonly slot: number };
type Attester = Omit<Client, 'commandLine'> & { attest(duty: Duty): Promise<boolean> };

const createKeymanagerClient = ({ home, process, hasOwnKey }: Site): Attester => {
  let handler: Handler | null = null;
  const sockets = {
    clock: systemClock,
    send: () => undefined,
    listen: (listener: Handler | null) => (handler = listener),
  };
  const fake = currentSockets.run(sockets, () => new TestClient(home));
  void fake.listen();
  const tokenFile = join(home, 'api-token.txt');
  writeFileSync(tokenFile, token);
  if (hasOwnKey) for (const key of publicKeys) fake.plant(key);
  const keystoreDirs = [fake.keystoreDir];
  return {
    guardChain: { keymanager: { url: clientUrl, tokenFile, restartProves: true, keystoreDirs } },
    hasKey: () => fake.signsWith.length > 0,
    onStage: () => void fake.start(),
    onExit: () => fake.crash(),
    serve: (request) => process.admin(() => handler?.(request) ?? null),
    attest: async (duty) => {
      if (!fake.wouldVote(duty.key, duty.source, duty.target)) return false;
      fake.sign(duty.key, duty);
      return true;
    },
  };
};

const createRemoteClient = ({ callGuard, process }: Site): Attester => {
  const call = async (method: string, path: string, body = ''): Promise<string | null> => {
    const headers = { host: '127.0.0.1' };
    const response = await callGuard({ method, url: `/api/v1/eth2/${path}`, headers, body });
    return response?.status === 200 ? response.text : null;
  };
  let listed = '';
  return {
    guardChain: { signerPort: 7_450, declareSource: true },
    hasKey: () => false,
    onStage: (stage) => {
      if (stage !== 'running') return;
      // A client that takes its list of keys from the signer cannot start without it.
      void call('GET', 'publicKeys').then((keys) => {
        listed = keys ?? '';
        if (keys === null) process.end('orderly', 1);
      });
    },
    onExit: () => undefined,
    attest: async ({ key, source, target, fill, slot }) => {
      if (!listed.includes(key)) return false;
      const request = makeVoteRequest(source, target, fill);
      const attestation = { ...(request['attestation'] as object), slot: String(slot) };
      return (
        (await call('POST', `sign/${key}`, JSON.stringify({ ...request, attestation }))) !== null
      );
    },
  };
};

class BeaconChain implements Network {
  readonly chain;
  readonly key = Buffer.from(secrets.map((secret) => secret.toString('hex')).join('\n'));
  readonly publicKey = hashKeySet(publicKeys);
  readonly watermark = { kind: 'eip3076', slot: 100, source: 2, target: 3 } as const;
  readonly #state = { ...makeBeaconState(), slotsPerEpoch, keys: new Map(publicKeys.entries()) };
  readonly #clients: { site: Site; attester: Attester; lastDone: string }[] = [];
  readonly votes: Duty[] = [];
  #ticks: number;

  constructor(mode: EthereumNode['mode'], firstSlot: number) {
    this.chain = { kind: 'ethereum', mode, publicKeys, genesisValidatorsRoot: chainRoot };
    this.#ticks = firstSlot * ticksPerSlot;
    for (let slot = 0; slot <= firstSlot; slot += 1) this.#state.voted.add(slot);
    this.tick();
  }

  createClient(site: Site): Client {
    const isRemote = this.chain.mode === 'signer' && !site.hasOwnKey;
    const attester = isRemote ? createRemoteClient(site) : createKeymanagerClient(site);
    this.#clients.push({ site, attester, lastDone: '' });
    return {
      ...attester,
      commandLine: `/usr/local/bin/validator --datadir=${site.home}`,
      guardChain: { ...this.chain, beacon: beaconUrl, ...attester.guardChain },
    };
  }

  tick(): void {
    this.#ticks += 1;
    const slot = Math.floor(this.#ticks / ticksPerSlot);
    const target = Math.floor(slot / slotsPerEpoch);
    Object.assign(this.#state, { head: slot, finalized: target - 2, justified: target - 1 });
    for (const [index, client] of this.#clients.entries()) {
      const { process, onSigned } = client.site;
      const attempt = `${process.pid} ${slot}`;
      if (process.stage !== 'running' || client.lastDone === attempt) continue;
      // Each attempt sees another head.
      const fill = `${index}${this.#ticks % ticksPerSlot}`;
      const key = publicKeys[slot % slotsPerEpoch] ?? '';
      const duty = { key, source: target - 1, target, fill, slot };
      const spare = spareKeys[slot % slotsPerEpoch];
      if (spare) {
        const extra = { ...duty, key: spare.publicKey };
        void client.attester.attest(extra).then((isSigned) => isSigned && this.votes.push(extra));
      }
      void client.attester.attest(duty).then((isSigned) => {
        if (!isSigned) return;
        client.lastDone = attempt;
        this.votes.push(duty);
        this.#state.voted.add(slot);
        onSigned(true);
      });
    }
  }

  serve({ url, body }: Request): Response {
    if (url === '/eth/v1/node/health') return { status: 200, text: '' };
    const reply = buildReply(this.#state, new URL(url, beaconUrl), body);
    return reply === null ? { status: 404, text: '' } : json(reply);
  }

  countConflicts(): number {
    return findConflicts(this.votes).length;
  }
}

export const ethereum = (mode: EthereumNode['mode']): DriverModel => ({
  kind: 'ethereum',
  tickMs: slotMs / ticksPerSlot,
  dutyMs: slotMs,
  keyDutyMs: 32 * slotMs,
  pace: { loadMs: 20_000, replayMs: 0, stopMs: 3_000, adminMs: 100 },
  allowsAuto: true,
  createNetwork: (_folder, random) =>
    new BeaconChain(mode, 5 * slotsPerEpoch + random.int(slotsPerEpoch)),
});
