import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { findNodeSite } from '../../core/config/site.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import { acceptsEvidence } from '../../core/safety/proofs.ts';
import { elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import type { Silence } from '../../core/watch/holder-health.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * While Watch waits for the holder's guard, it sends the SSM agent the document `inspect`, which
 * changes nothing. Fence then knows at once whether the machine is alive, so it neither cuts the
 * power of a live one nor waits for a lost one.
 */

/** A guard that is already alert responds within this time, and needs no ping. */
const sendAfterMs = 300;
/** A live agent has finished the command by the time that Fence looks, if it is this old now. */
const minAgeMs = 2_500;

type PingDeps = Pick<Deps, 'clock' | 'randomHex' | 'inspectCommand'>;

interface PingTarget {
  readonly config: ValidatorConfig;
  readonly node: NodeId;
  readonly vantage: string;
}

/** Only the home stack has the document, and Watch has no role at other sites. */
const isUseful = ({ config, node, vantage }: PingTarget): boolean =>
  vantage === homeVantage &&
  config.policy.mode !== 'watch' &&
  acceptsEvidence(config.policy, 'stopped') &&
  acceptsEvidence(config.policy, 'powered-off') &&
  config.nodes.some(({ id, power }) => id === node && power !== false) &&
  findNodeSite(config, node) === undefined;

export class AgentPing {
  readonly #deps: PingDeps;
  readonly #target: PingTarget;
  #isStarted = false;
  #sent: { readonly ping: Silence['ping']; readonly sentMs: MonotonicMs } | undefined;

  constructor(deps: PingDeps, target: PingTarget) {
    this.#deps = deps;
    this.#target = target;
  }

  /** Sends the ping once, in the background. */
  sendIfDue(sinceWakeMs: number, signal: AbortSignal): void {
    if (this.#isStarted || sinceWakeMs < sendAfterMs || !isUseful(this.#target)) return;
    this.#isStarted = true;
    const { clock, randomHex, inspectCommand } = this.#deps;
    const { config, node } = this.#target;
    inspectCommand
      .sendOnce({ node, validator: config.id, nonce: randomHex(16), isNew: true }, signal)
      .then((commandId) => {
        this.#sent = { ping: { commandId, atMs: clock.epochMs() }, sentMs: clock.monotonicMs() };
      })
      .catch(logAndReturn(`Pinging the SSM agent of ${node}`, undefined));
  }

  /** The ping, if the agent has had enough time for it. */
  getIfOverdue(): Silence['ping'] {
    const sent = this.#sent;
    return sent && elapsedMs(sent.sentMs, this.#deps.clock.monotonicMs()) >= minAgeMs
      ? sent.ping
      : undefined;
  }
}
