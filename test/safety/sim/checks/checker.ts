import { isDeepStrictEqual } from 'node:util';
import { unmarshall } from '@aws-sdk/util-dynamodb';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { hashJson } from '../../../../core/canonical.ts';
import type { NodeConfig, ValidatorConfig } from '../../../../core/config/config.ts';
import { endClaim, type Lease } from '../../../../core/safety/lease.ts';
import { covers, type Watermark } from '../../../../core/safety/watermark.ts';
import { parseLoweringOrder } from '../../../../chains/cometbft/node/own-vote.ts';
import {
  voteTypes,
  type Proposal,
  type Vote,
} from '../../../../chains/cometbft/node/privval/read.ts';
import type { NodeReport } from '../../../../core/safety/report.ts';
import type { RunResult } from '../../../../local/asl/interpreter.ts';
import type { ApprovalLedger } from './approval-ledger.ts';
import { ViolationReporter, type Violations } from './violations.ts';
import { Freeze } from '../breaker.ts';
import type { Machine } from '../node/machine.ts';
import type { Scheduler } from '../scheduler.ts';
import type { Execution } from '../cloud/step-functions.ts';
import type { TableWrite } from '../cloud/table.ts';

/** The invariants of one validator. The checker sees the whole world, and runs after every event. */

export interface CheckerOptions {
  readonly scheduler: Scheduler;
  readonly config: () => ValidatorConfig;
  readonly machines: ReadonlyMap<string, Machine>;
  readonly approvals: ApprovalLedger;
  readonly endStates: ReadonlySet<string>;
  readonly secrets: readonly string[];
  /** Shared by the checkers of all validators. `prefix` begins each entry of this one. */
  readonly verdict: Violations;
  readonly prefix: string;
  readonly log: (message: string) => void;
  /** Whether a function kept running past its timeout in this run. */
  readonly hasZombies: () => boolean;
  /** How long ago the request that is being served was sent. */
  readonly getTransitMs: () => number;
  /**
   * Whether the table was restored, in which case the next term is above all that the nodes have
   * seen.
   */
  readonly isRestored: () => boolean;
  /** A node's stored report. */
  readonly getReport: (node: string) => NodeReport | undefined;
}

const silenceCheckMs = 1_000;
/**
 * The maximum time between a function's read of the breaker and its write: its requests, plus a
 * zombie's pause.
 */
const maxFrozenMs = { usual: 12_000, zombie: 80_000 };

export class InvariantChecker extends ViolationReporter {
  /** The term of each node's last release. `#signedTerms` has the terms in which it signed. */
  readonly #releasedTerm = new Map<string, number>();
  readonly #signedTerms = new Set<string>();
  /** Each term that was taken, with the node that it fences. */
  readonly #fencingTerms = new Set<string>();
  /** When the current term was taken. */
  /** The lease that the last approved move wrote. */
  #approvedMove: Lease | undefined;
  #fencedMs = 0;
  #takenMs = 0;
  signatures = 0;
  doubleSignatures = 0;
  readonly #options: CheckerOptions;
  readonly #duties = new Map<
    string,
    { readonly signature: string; readonly description: string }
  >();
  readonly #published = new Set<string>();
  readonly #watermarks = new Map<string, Watermark>();
  readonly #freeze = new Freeze();
  readonly #usedApprovals = new Map<string, string>();
  #overlapped = false;
  /** The holder. `#fenced` is whether it is currently proven fenced. */
  #holder = '';
  #fenced = false;
  #isInactive = false;
  #lastSilenceCheckMs = 0;
  /** Since when the holder believes that it can sign, but cannot. */
  #silentSinceMs: number | null = null;

  constructor(options: CheckerOptions) {
    super(options.log, options.verdict, options.prefix);
    this.#options = options;
  }

  /** Checks that no two gates are open, and that a node that is proven fenced cannot sign. */
  afterEvent(): void {
    if (this.#options.scheduler.nowMs - this.#lastSilenceCheckMs > silenceCheckMs)
      this.#checkSilentHolder();
    if (this.#fenced) {
      const proven = this.#options.machines.get(this.#holder);
      if (proven?.canSign() === true) {
        this.#fenced = false;
        this.violate(`${proven.name} is proven fenced and can sign`);
      }
    }
    let mayCount = 0;
    for (const machine of this.#options.machines.values()) {
      if (machine.guard && machine.up && machine.guard.maySign()) mayCount += 1;
    }
    if (mayCount < 2 || this.#options.config().custody === 'gate') {
      this.#overlapped = false;
      return;
    }
    const open = [...this.#options.machines.values()]
      .filter((machine) => machine.canSign())
      .map(({ name }) => name);
    if (open.length > 1 && !this.#overlapped) {
      this.#overlapped = true;
      this.violate(`${open.join(' and ')} could sign at the same instant`);
    }
  }

  /**
   * A holder that cannot sign although nothing blocks it must report distress, or no operator would
   * know.
   */
  #checkSilentHolder(): void {
    const { nowMs } = this.#options.scheduler;
    this.#lastSilenceCheckMs = nowMs;
    const machine = this.#options.machines.get(this.#holder);
    const guard = machine?.guard;
    const isUnblocked =
      machine?.reachable === true && guard && !guard.proc.paused && guard.maySign();
    if (!isUnblocked || machine.canSign()) {
      this.#silentSinceMs = null;
      return;
    }
    this.#silentSinceMs ??= nowMs;
    if (
      nowMs - this.#silentSinceMs < machine.maxSilentMs ||
      this.#options.getReport(machine.id)?.distress !== null
    ) {
      return;
    }
    this.violateLiveness(
      `${machine.name} holds the term and signs nothing, and its guard tells nobody`,
    );
  }

  onSigned(node: Machine, duty: Vote | Proposal, signature: string): void {
    this.signatures += 1;
    const step = duty.kind === 'proposal' ? 1 : duty.type === voteTypes.prevote ? 2 : 3;
    const key = `${duty.height}/${duty.round}/${step}`;
    const content = Buffer.from(duty.blockId.hash).toString('hex');
    const known = this.#duties.get(key);
    // Repeating an identical signature is harmless, on any node.
    if (known !== undefined && known.signature !== signature) {
      this.doubleSignatures += 1;
      this.violate(
        `${node.name} signed ${key} with ${content}; before it was ${known.description}`,
      );
    }
    this.#duties.set(key, { signature, description: `${node.name} ${content}` });
    this.onDuty(node, key);
  }

  /** A node has signed, on any chain. */
  onDuty(node: Machine, key: string): void {
    if (node.id !== this.#holder) {
      this.violate(`${node.name} signed ${key}, and ${this.#getName(this.#holder)} is the holder`);
    }
    this.#signedTerms.add(`${node.id}/${this.#releasedTerm.get(node.id) ?? 1}`);
  }

  onDurable(node: string, text: string): void {
    const watermark = JSON.parse(text.split('\n')[0] ?? 'null') as Watermark;
    const before = this.#watermarks.get(node);
    if (before && !covers(watermark, before)) {
      this.violate(
        `the durable watermark of ${node} fell from ${JSON.stringify(before)} to ${JSON.stringify(watermark)}`,
      );
    }
    this.#watermarks.set(node, watermark);
  }

  onFenceCommand(node: string, term: number): void {
    if (this.#fencingTerms.has(`${node}/${term}`)) return;
    this.violate(`a command stops ${this.#getName(node)}, which term ${term} does not fence`);
  }

  /** It would get no key, but the guard's own rule must hold without that second barrier. */
  onOpening(node: string, { phase, term }: Lease): void {
    if (phase !== 'FENCING' && phase !== 'FENCED') return;
    this.violate(`${node} tried to open its gate in term ${term}, which fences it`);
  }

  /** Also those that the configuration does not list at present. */
  get #nodes(): NodeConfig[] {
    return [...this.#options.machines.values()].map(({ options }) => options.node);
  }

  /** A node decrypted the key. */
  onDecrypt(arn: string, context: Readonly<Record<string, string>>): void {
    const node = this.#nodes.find(({ principal }) => principal === arn);
    if (
      !node ||
      context['node'] !== node.id ||
      !this.#published.has(`${node.id}/${context['term'] ?? ''}`)
    ) {
      this.violate(`${arn} opened a key that was not released to it: ${JSON.stringify(context)}`);
    }
  }

  onWrite(write: TableWrite): void {
    this.#freeze.onWrite(write, this.#options.scheduler.nowMs);
    const { id } = this.#options.config();
    const member = this.#nodes.find((node) => write.pk === itemKeys.member(id, node.id));
    const memberTerm = write.after?.['sealed']?.M?.['term']?.N;
    if (member && memberTerm) this.publish(member.id, Number(memberTerm));
    if (write.pk !== itemKeys.lease(id)) return;
    const before = write.before && (unmarshall(write.before) as Lease);
    const after = write.after && (unmarshall(write.after) as Lease);
    // A wake-up signal is not a transition.
    if (before && after && isDeepStrictEqual({ ...before, call: after.call }, after)) return;
    if (after) {
      if (after.holder !== this.#holder) this.#silentSinceMs = null;
      this.#holder = after.holder;
      this.#fenced = after.phase === 'FENCED';
    }
    if (!before || !after) return;
    this.#options.log(
      `Lease: term ${after.term} ${after.phase}, holder ${this.#getName(after.holder)}, claim ${after.claim} (${write.by}).`,
    );
    if (after.version !== before.version + 1) {
      this.violate('the version of the lease did not rise by one');
    }
    if (after.term < before.term || (after.term > before.term + 1 && !this.#options.isRestored())) {
      this.violate(`the term went from ${before.term} to ${after.term}`);
    }
    const hasFallen =
      before.watermark && (!after.watermark || !covers(after.watermark, before.watermark));
    if (hasFallen && !this.#acceptLowering(before, after)) {
      this.violate('the watermark of the lease fell');
    }
    if (after.phase === 'FENCING' && after.term > before.term) this.#onTaken(before, after);
    const isTakeOver = after.term === before.term && after.claim !== before.claim;
    if (isTakeOver && after.claim !== endClaim) this.#requireApproval(before, after);
    const keepsProof =
      before.phase === 'FENCED' && isDeepStrictEqual(before.evidence, after.evidence);
    if (after.phase === 'FENCED' && !(isTakeOver && keepsProof)) this.#onFenced(before, after);
    if (after.phase === 'RELEASED') this.#onReleased(before, after);
    if (before.phase === 'RELEASED' && after.phase === 'HELD') this.#onSettled(after);
    if (after.holder !== before.holder && after.phase !== 'RELEASED') {
      this.violate(`the holder changed in ${after.phase}`);
    }
  }

  /** After an approved `baton lower-floor`, the holder's own watermark may fall just as far. */
  #acceptLowering(before: Lease, after: Lease): boolean {
    const { approvals, config } = this.#options;
    const handover = Buffer.from(after.sealed?.handover ?? '', 'base64');
    const to = parseLoweringOrder(handover, after.term)?.lowerFloor.to;
    if (!to || !isDeepStrictEqual(to, after.watermark) || after.holder !== before.holder)
      return false;
    if (!approvals.findApproval(before, after, hashJson(config()))) return false;
    this.#watermarks.set(this.#getName(after.holder), to);
    return true;
  }

  #getName(id: string): string {
    return this.#options.machines.get(id)?.name ?? id;
  }

  /**
   * No term is taken and no key released while the fleet is frozen, except by a function that read
   * the breaker earlier. The network can delay its write, so the time of sending counts.
   */
  #requireNotFrozen(description: string): void {
    const forMs = this.#freeze.forMs(this.#options.scheduler.nowMs - this.#options.getTransitMs());
    if (forMs !== null && forMs > maxFrozenMs[this.#options.hasZombies() ? 'zombie' : 'usual']) {
      this.violate(`${description}, and the fleet is frozen for ${Math.floor(forMs)} ms`);
    }
  }

  #onTaken(before: Lease, after: Lease): void {
    this.#requireNotFrozen(`term ${after.term} was taken`);
    this.#fencingTerms.add(`${after.holder}/${after.term}`);
    this.#takenMs = this.#options.scheduler.nowMs;
    this.#requireApproval(before, after);
  }

  /** Only the move in progress, or the way back to its holder, needs no approval of its own. */
  #requireApproval(previous: Lease, after: Lease): void {
    const { approvals } = this.#options;
    const config = this.#options.config();
    const { policy } = config;
    if (policy.mode === 'auto' || after.claim === endClaim) return;
    const isMidMove = ['FENCING', 'FENCED'].includes(previous.phase) && previous.claim !== endClaim;
    if (isMidMove && [previous.candidate, previous.holder].includes(after.candidate)) return;
    const approved = this.#approvedMove;
    const isSoon =
      this.#options.scheduler.nowMs - this.#fencedMs < 2 * config.timing.verifyDeadlineMs;
    const isWayBack =
      approved?.term === previous.term &&
      approved.holder === after.candidate &&
      (approved.claim === after.claim || isSoon);
    // An execution that moves on to another node requests approval again.
    const used = approvals.findApproval(previous, after, hashJson(config));
    if (isWayBack && (!used || this.#usedApprovals.has(used.id))) return;
    this.#approvedMove = after;
    if (!used || approvals.countApprovers(used) < policy.quorum) {
      this.violate(`term ${after.term} was taken by ${after.claim} without approval`);
      return;
    }
    const before = this.#usedApprovals.get(used.id);
    if (before !== undefined) {
      this.violate(`one approval served twice: ${before} and term ${after.term}`);
    }
    this.#usedApprovals.set(used.id, `term ${after.term}`);
  }

  /** The proof must be true of the simulated machine. */
  #onFenced(before: Lease, after: Lease): void {
    this.#fencedMs = this.#options.scheduler.nowMs;
    const { evidence } = after;
    if (!evidence || evidence.term !== after.term || evidence.node !== before.holder) {
      this.violate(`FENCED without evidence of term ${after.term} for ${before.holder}`);
      return;
    }
    // `retire --attest` needs neither the policy nor a request, and its lease releases no key.
    const isRetirement = evidence.kind === 'attested' && after.claim === endClaim;
    if (!isRetirement && !this.#options.config().policy.evidence.includes(evidence.kind)) {
      this.violate(`evidence ${evidence.kind} is not accepted by the policy`);
    }
    const machine = this.#options.machines.get(before.holder);
    if (!machine) return;
    if (machine.canSign()) {
      this.violate(`${machine.name} is said to be fenced (${evidence.kind}) and can sign`);
    }
    if (evidence.kind === 'attested' && !isRetirement) this.#onAttested(after);
    if (evidence.kind === 'powered-off' && !machine.wasStoppedSince(this.#takenMs)) {
      this.violate(`${machine.name} is said to be powered off and is ${machine.power}`);
    }
  }

  #onAttested(after: Lease): void {
    const { approvals } = this.#options;
    const found = approvals.findAttestation(after);
    if (!found || approvals.countApprovers(found) < found.quorum) {
      this.violate('attested, but no quorum of others attested this term and node');
    }
  }

  #onReleased(before: Lease, after: Lease): void {
    this.#requireNotFrozen(`${after.holder} was released in term ${after.term}`);
    const reinstated = after.term === before.term + 1 && after.holder === before.holder;
    if (!reinstated) {
      if (
        before.phase !== 'FENCED' ||
        after.term !== before.term ||
        before.evidence?.term !== after.term
      ) {
        this.violate(
          `released in term ${after.term} from ${before.phase} without proof of this term`,
        );
      }
      const old = this.#options.machines.get(before.holder);
      if (old && before.holder !== after.holder && old.canSign()) {
        this.violate(`released while ${old.name} can sign`);
      }
    }
    if (after.sealed?.node !== after.holder || after.sealed.term !== after.term) {
      this.violate('the key is sealed for another node or term');
    }
    if (!after.watermark) this.violate('released without a floor');
    this.#published.add(`${after.holder}/${after.term}`);
    this.#releasedTerm.set(after.holder, after.term);
  }

  /** The validator has left the active set, so a term can succeed without a signature. */
  onInactive(): void {
    this.#isInactive = true;
  }

  #onSettled({ holder, term }: Lease): void {
    if (this.#isInactive || this.#signedTerms.has(`${holder}/${term}`)) return;
    this.violate(`term ${term} is settled, and ${this.#getName(holder)} has signed nothing in it`);
  }

  /** The last holder gets a plain key, which the proof that ended the lease does not cover. */
  onHandBack(): void {
    this.#fenced = false;
  }

  /** Registers a key that was released before the run began. */
  publish(node: string, term: number): void {
    this.#published.add(`${node}/${term}`);
  }

  onEnd(execution: Execution, result: RunResult): void {
    // Its request was no longer needed, so it claims no move.
    const isCalledOff = execution.entered.has('Withdrawn') || execution.entered.has('Cancelled');
    if (result.status === 'SUCCEEDED' && isCalledOff) {
      this.#options.log(`Execution ${execution.name} is withdrawn.`);
      return;
    }
    if (result.status === 'SUCCEEDED') {
      const { holder, term } = result.output as { holder: string; term: number };
      this.#options.log(`Execution ${execution.name} succeeds: ${this.#getName(holder)} signs.`);
      if (!this.#isInactive && !this.#signedTerms.has(`${holder}/${term}`)) {
        this.violate(
          `${execution.name} succeeded, and ${this.#getName(holder)} has signed nothing in term ${term}`,
        );
      }
      return;
    }
    this.#options.log(`Execution ${execution.name} ends: ${result.error}.`);
    if (result.status === 'ABORTED') return;
    if (!this.#options.endStates.has(result.error)) {
      this.violateLiveness(
        `${execution.name} ended in ${result.error}, which is no named end: ${result.cause.slice(0, 300)}`,
      );
    }
    this.onOutput(result.cause);
  }

  /** Checks everything that is logged or sent to operators for secrets. */
  onOutput(text: string): void {
    for (const secret of this.#options.secrets) {
      if (text.includes(secret)) this.violate(`a secret was told: …${secret.slice(0, 12)}…`);
    }
  }
}
