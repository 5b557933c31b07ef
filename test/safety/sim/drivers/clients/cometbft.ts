import { AsyncLocalStorage } from 'node:async_hooks';
import type { CometbftOptions } from '../../../../../chains/cometbft/node/driver.ts';
import { toAddress } from '../../../../../chains/cometbft/protocol/identity.ts';
import type { ConnectionOptions } from '../../../../../chains/cometbft/node/privval/connection.ts';
import { voteTypes, type Vote } from '../../../../../chains/cometbft/node/privval/read.ts';
import { untilAborted } from '../../../../../chains/interface/node/driver.ts';
import { getJson } from '../../../../../chains/shared/rpc/http.ts';
import { consensusState, voterAddresses } from '../../../../support/chains/cometbft-round.ts';
import { makeCommit, makeStatus, makeValidators } from '../../../../support/chains/cometbft-rpc.ts';
import { countRepeats } from '../../../../system/chains/fakes/node-head.ts';
import { publicKey, seed } from '../../enrolment.ts';
import { chainId } from '../../node/guard-run.ts';
import { getSockets, json, type Handler, type Request, type Response } from '../loopback.ts';
import { clientUrl, type Client, type DriverModel, type Network, type Site } from '../network.ts';
import { CometbftHome } from './cometbft-home.ts';

/**
 * Every running node asks its guard for one precommit at each height, and again after a restart.
 * Each request is for another block, so any second signature of a height conflicts.
 */

const blockMs = 2_000;
const ticksPerBlock = 2;
const firstHeight = 100;
const address = toAddress(publicKey);
const begun = { step: 1, prevotes: [] };
/** A round that lacks only this validator's precommit. */
const waiting = { step: 6, prevotes: [...voterAddresses, address], precommits: voterAddresses };

interface Duty {
  readonly height: number;
  readonly fill: number;
  readonly chainId: string;
}

interface Node {
  readonly site: Site;
  readonly files: CometbftHome;
  lastRequest: string;
}

const toVote = ({ height, fill }: Duty): Vote => ({
  kind: 'vote',
  type: voteTypes.precommit,
  height: BigInt(height),
  round: 0,
  blockId: { hash: Buffer.alloc(32, fill), parts: { total: 1, hash: Buffer.alloc(32, fill) } },
  timestamp: { seconds: 1_700_000_000n, nanos: 0 },
  address: Buffer.from(address, 'hex'),
  index: 0,
  extension: new Uint8Array(),
});

/** The guard's end of the privval socket, without its wire format. */
const servePrivval =
  ({ beforeDuty, horizon, signer }: ConnectionOptions): Handler =>
  async ({ url, body }) => {
    if (url === '/public-key') return json(publicKey);
    const duty = JSON.parse(body) as Duty;
    await beforeDuty?.(duty.height);
    if ((await horizon.check(duty.height)) !== null) return null;
    return (await signer.sign(toVote(duty), duty.chainId)).ok ? json(duty) : null;
  };

const ask = async (site: Site, url: string, duty?: Duty): Promise<boolean> => {
  const request = { method: 'POST', url, headers: {}, body: JSON.stringify(duty ?? null) };
  return (await site.callGuard(request)) !== null;
};

class Hub implements Network {
  readonly chain = { kind: 'cometbft', chainId, publicKey };
  readonly key = seed;
  readonly keyFile = seed.toString('base64');
  readonly watermark = { kind: 'consensus', height: firstHeight, round: 0, step: 3 } as const;
  readonly #nodes: Node[] = [];
  readonly #signed: number[] = [];
  readonly #committed = new Set<number>();
  #ticks = firstHeight * ticksPerBlock;
  #requests = 0;
  #chainId = chainId;
  #isHalted = false;
  #isJailed = false;
  #needsValidator = false;
  readonly #isAgreed: (height: number) => boolean;

  /** @param isAgreed whether all nodes ask for the same block at this height. */
  constructor(isAgreed: (height: number) => boolean = () => false) {
    this.#isAgreed = isAgreed;
  }

  get #head(): number {
    return Math.floor(this.#ticks / ticksPerBlock);
  }

  get #lacksVote(): boolean {
    return this.#needsValidator && !this.#committed.has(this.#head + 1);
  }

  createClient(site: Site): Client {
    const { process } = site;
    const files = new CometbftHome(site);
    this.#nodes.push({ site, files, lastRequest: '' });
    const dial: CometbftOptions['dial'] = (options) => {
      getSockets().listen(AsyncLocalStorage.bind(servePrivval(options)));
      return {
        get connected() {
          return process.stage === 'running' && files.signer === 'guard';
        },
        run: () => untilAborted(options.signal),
      };
    };
    return {
      files,
      commandLine: `/usr/local/bin/gaiad start --home ${site.home}`,
      guardChain: { ...this.chain, socket: files.socket, rpc: clientUrl },
      driverOptions: { dial, fetchJson: getJson },
      hasKey: () => files.signer === 'own' && process.stage !== 'loading',
      onStage: (stage) => {
        if (stage === 'loading') files.load();
        if (stage !== 'running' || files.signer !== 'guard') return;
        void ask(site, '/public-key').then((isKnown) => isKnown || process.end('orderly', 1));
      },
      onExit: (ending) => files.unload(ending),
      serve: (request) =>
        request.url === '/status'
          ? this.#serveStatus({ validator_info: files.validatorInfo })
          : this.serve(request),
    };
  }

  setChainId(id: string | null): void {
    this.#isHalted = id === null;
    this.#chainId = id ?? this.#chainId;
  }

  deactivateKeys(): void {
    this.#isJailed = true;
  }

  requireValidator(): void {
    this.#needsValidator = true;
  }

  tick(): void {
    if (this.#isHalted) return;
    const endsHeight = (this.#ticks + 1) % ticksPerBlock === 0;
    if (!endsHeight || !this.#lacksVote) this.#ticks += 1;
    const height = this.#head + 1;
    for (const node of this.#nodes) {
      const { stage, pid } = node.site.process;
      const request = `${pid} ${height}`;
      if (stage !== 'running' || node.lastRequest === request) continue;
      node.lastRequest = request;
      void this.#vote(node, height);
    }
  }

  async #vote({ site, files }: Node, height: number): Promise<void> {
    if (this.#isJailed || files.signer === 'throwaway' || site.isFullNode?.()) return;
    this.#requests += 1;
    const isSigned =
      files.signer === 'own'
        ? files.sign(height)
        : await ask(site, '/vote', {
            height,
            chainId: this.#chainId,
            fill: this.#isAgreed(height) ? 0 : this.#requests % 256,
          });
    if (!isSigned) return;
    this.#signed.push(height);
    if (height > this.#head) this.#committed.add(height);
    site.onSigned(height > this.#head);
  }

  #serveStatus(fields: object = {}): Response {
    const status = makeStatus({ head: this.#head });
    return json({ result: { ...status, node_info: { network: this.#chainId }, ...fields } });
  }

  serve({ url }: Request): Response {
    const { pathname, searchParams } = new URL(url, clientUrl);
    const head = this.#head;
    const height = Number(searchParams.get('height') ?? head);
    if (height > head) return { status: 500, text: '' };
    switch (pathname) {
      case '/status':
        return this.#serveStatus();
      case '/commit': {
        const isSigned = height <= firstHeight || this.#committed.has(height);
        return json({ result: makeCommit({ height, signer: isSigned ? address : null }) });
      }
      case '/validators': {
        const power = this.#needsValidator ? 10 : undefined;
        return json({ result: makeValidators(this.#isJailed ? [] : [address], power) });
      }
      case '/consensus_state':
        return json(consensusState({ height: head + 1, ...(this.#lacksVote ? waiting : begun) }));
      default:
        return { status: 404, text: '' };
    }
  }

  countMissed(): number {
    const committed = [...this.#committed].filter((height) => height <= this.#head);
    return this.#head - firstHeight - committed.length;
  }

  countConflicts(): number {
    return countRepeats(this.#signed.filter((height) => !this.#isAgreed(height)));
  }
}

export const cometbft: DriverModel = {
  kind: 'cometbft',
  tickMs: blockMs / ticksPerBlock,
  dutyMs: blockMs,
  pace: { loadMs: 30_000, replayMs: 0, stopMs: 2_000, adminMs: 0 },
  allowsAuto: true,
  createNetwork: () => new Hub(),
};

/** Active-active members agree on every second block, and each then gets its signature. */
export const cometbftMembers: DriverModel = {
  ...cometbft,
  createNetwork: () => new Hub((height) => height % 2 === 0),
};
