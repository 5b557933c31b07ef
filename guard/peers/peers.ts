import type { KeyObject } from 'node:crypto';
import type { PublishFacts } from '../../core/guard/facts.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import {
  respondToRequest,
  checkUnanimous,
  type PromiseResponse,
  type PromiseRequest,
  type PromiseRound,
} from '../../core/safety/peer-promises.ts';
import { maySign, type HoldState } from '../../core/safety/right-to-sign.ts';
import { durationMs, elapsedMs, type Clock } from '../../core/safety/time.ts';
import { randomHex } from '../../adapters/os/clock.ts';
import { getRawPublicKey, toPublicKey } from '../../adapters/os/ed25519.ts';
import type { GuardConfig } from '../config/config.ts';
import { logFailure } from '../../adapters/os/failure-log.ts';
import type { Reporter } from '../reporting/reporter.ts';
import { requestPromise, type Peer } from './client.ts';
import { parseAddress, type PeersConfig } from '../config/peers.ts';
import { PeerServer } from './server.ts';

/**
 * Policy `ask`. Runs next to the guard's own loops: it responds to the other guards, and requests
 * their promises while the lease cannot be read.
 */

/** What `Peers` may read from its guard, and the one change that it may make. */
export interface GuardView {
  hold(): HoldState;
  /** True if the validator is verified to be stopped, and no action on it is pending. */
  idle(): boolean;
  /** True if the last read of the lease failed. */
  readFailed(): boolean;
  /** Extends the deadline after all peers have promised. */
  extend(round: PromiseRound): void;
}

export interface PeersOptions {
  readonly config: Pick<GuardConfig, 'validator' | 'node' | 'timing'> & {
    readonly peers: PeersConfig;
  };
  readonly clock: Clock;
  readonly reporter: Pick<Reporter, 'writer' | 'promises' | 'recordPromises' | 'lastReport'>;
  readonly privateKey: KeyObject;
  readonly log: (message: string) => void;
  readonly publishFacts?: PublishFacts | undefined;
}

const pollIntervalMs = durationMs(100);

export class Peers {
  readonly #options: PeersOptions;
  readonly #nodes: ReadonlyMap<NodeId, Peer>;
  #lastMessage = '';
  /** Unlike the reporter's promises, this leaves out those that a new guard must assume. */
  #promisingUntilMs = -Infinity;

  constructor(options: PeersOptions) {
    this.#options = options;
    this.#nodes = new Map(
      options.config.peers.nodes.map(({ node, address, publicKey }) => [
        node,
        { ...parseAddress(address), publicKey: toPublicKey(Buffer.from(publicKey, 'base64')) },
      ]),
    );
  }

  /** The peers that the holder declares for its term. */
  get peerIds(): NodeId[] {
    return [...this.#nodes.keys()];
  }

  /** Rejects if it cannot listen. */
  async run(view: GuardView, signal: AbortSignal): Promise<void> {
    const { clock, config, privateKey, publishFacts } = this.#options;
    publishFacts?.({
      peers: {
        publicKey: getRawPublicKey(privateKey).toString('base64'),
        nodes: config.peers.nodes.map(({ node, publicKey }) => ({ node, publicKey })),
      },
    });
    const server = new PeerServer({
      clock,
      privateKey,
      keys: new Map([...this.#nodes].map(([node, { publicKey }]) => [node, publicKey])),
      timeoutMs: config.timing.readTimeoutMs,
      respond: (request) => this.#respond(view, request),
    });
    await server.listen(parseAddress(config.peers.listen), signal);
    let lastRoundMs = null;
    while (!signal.aborted) {
      const now = clock.monotonicMs();
      publishFacts?.({ isPromising: now < this.#promisingUntilMs });
      const due = lastRoundMs === null || elapsedMs(lastRoundMs, now) >= config.timing.pollMs;
      if (due && view.readFailed() && maySign(view.hold(), now)) {
        lastRoundMs = now;
        await this.#runRound(view, signal);
      }
      await clock.sleep(pollIntervalMs, signal).catch(() => undefined);
    }
  }

  // The node's last report counts too, because it may name a higher term than this guard has read.
  #respond(view: GuardView, request: PromiseRequest): PromiseResponse {
    const { clock, config, reporter } = this.#options;
    const hold = view.hold();
    const highestTermSeen = Math.max(hold.highestTermSeen, reporter.lastReport?.floor ?? 0);
    const { validator } = config;
    const responder = {
      validator,
      hold: { ...hold, highestTermSeen },
      promises: reporter.promises,
      writer: reporter.writer,
      idle: view.idle(),
      peers: this.peerIds,
    };
    const { answer: response, promises } = respondToRequest(
      responder,
      request,
      clock.monotonicMs(),
    );
    if (promises !== null) reporter.recordPromises(promises);
    if (response.outcome === 'promised') {
      this.#promisingUntilMs = clock.monotonicMs() + request.promiseMs;
    }
    return response;
  }

  #logOnce(message: string): void {
    if (message !== this.#lastMessage) this.#options.log(message);
    this.#lastMessage = message;
  }

  async #runRound(view: GuardView, signal: AbortSignal): Promise<void> {
    const { clock, config, reporter } = this.#options;
    const { validator, node, timing } = config;
    const { term } = view.hold();
    const peerIds = reporter.lastReport?.armedTerm === term ? reporter.lastReport?.asks : undefined;
    if (term === null || peerIds === undefined) return;
    const sentMs = clock.monotonicMs();
    const { promiseMs } = timing;
    const nonce = (): string => randomHex(32);
    const requests = peerIds.map((peerId): PromiseRequest => ({
      validator,
      asker: node,
      asked: peerId,
      term,
      promiseMs,
      nonce: nonce(),
    }));
    const round: PromiseRound = { term, sentMs, promiseMs, requests };
    const roundSignal = AbortSignal.any([signal, clock.timeout(timing.readTimeoutMs)]);
    const responses = await Promise.all(
      requests.map((request) => this.#send(request, roundSignal)),
    );
    const reason = checkUnanimous(round, peerIds, responses);
    if (reason === null) view.extend(round);
    this.#logOnce(
      reason === null
        ? `The lease cannot be read, but every peer has promised not to take over, so term ${term} continues.`
        : `Not every peer has promised to wait: ${reason}.`,
    );
  }

  async #send(request: PromiseRequest, signal: AbortSignal): Promise<PromiseResponse | null> {
    const peer = this.#nodes.get(request.asked);
    if (!peer) return null;
    try {
      return await requestPromise(peer, request, this.#options.privateKey, signal);
    } catch (error) {
      // A missing response is not a promise, whatever the cause.
      logFailure(`Requesting a promise from ${request.asked}`, error);
      return null;
    }
  }
}
