import type { Health } from '../../chains/interface/node/driver.ts';
import type { MemberDriver, MemberKey } from '../../chains/interface/node/member-driver.ts';
import { BatonError } from '../../core/errors.ts';
import {
  toDistress,
  formatDistress,
  healthUnknown,
  type Distress,
} from '../../core/guard/distress.ts';
import { hasSigningKey, type Member } from '../../core/guard/member.ts';
import { getReportIntervalMs } from '../../core/guard/pace.ts';
import { durationMs, elapsedMs, type Clock } from '../../core/safety/time.ts';
import { ActionQueue } from './action-queue.ts';
import type { GuardConfig } from '../config/config.ts';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import type { GateState } from '../companions/supervisor.ts';
import type { GuardStatus } from '../reporting/metrics.ts';
import { isAcknowledged, type Reporter } from '../reporting/reporter.ts';
import type { Loop } from '../machine/watchdog.ts';
import type { IdentityFollower } from '../aws/identity-follower.ts';

/**
 * The guard for active-active signing (`custody: gate`). It holds the key while its node is a
 * member, and wipes it when a read shows that the membership has ended or changed. There is no
 * deadline: a node that cannot reach the table cannot reach the arbiter, and without the arbiter no
 * signature leaves.
 */

const healthTimeoutMs = durationMs(2_000);
const loopIntervalMs = durationMs(500);
const maxActionMs = 60_000;

export interface MemberGuardOptions {
  readonly config: Pick<GuardConfig, 'validator' | 'node' | 'timing'>;
  readonly clock: Clock;
  /**
   * A consistent read, which rejects if the table does not respond in time. TableReplaced and
   * GuardRefused mean that this node must not sign.
   */
  readonly readMember: (signal: AbortSignal) => Promise<Member | undefined>;
  /**
   * Returns the member's key, which is wiped once the driver has it, or a handle to the key in KMS.
   */
  readonly openKey: (member: Member, signal: AbortSignal) => Promise<MemberKey>;
  readonly follower?: Pick<IdentityFollower, 'onRead' | 'onDemoted'> | undefined;
  readonly reporter: Pick<Reporter, 'start' | 'write' | 'health' | 'distress'>;
  /** `maySign` is true while this node is a member. It applies in addition to the arbiter. */
  readonly driver: (maySign: () => boolean) => MemberDriver;
  readonly log: (message: string) => void;
  /** Called after every iteration of a loop, to feed the watchdog. */
  readonly onCycle?: (loop: Loop) => void;
  /** Called once the first demotion is verified. */
  readonly onReady?: () => void;
}

export class MemberGuard {
  readonly #options: MemberGuardOptions;
  readonly #driver: MemberDriver;
  readonly #actions: ActionQueue;
  /** The version of the membership in the last read, or null if the node is not a member. */
  #memberVersion: number | null = null;
  /** The version of the membership whose key is loaded. */
  #loadedVersion: number | null = null;
  /** Why the last refused read yielded no membership. */
  #refusal: Distress | null = null;
  #lastMessage = '';
  #readMs: number | null = null;
  #readFailed = false;

  constructor(options: MemberGuardOptions) {
    this.#options = options;
    this.#actions = new ActionQueue(options.clock, (message) => {
      this.#log(message);
    });
    this.#driver = options.driver(() => this.#maySignNow());
  }

  #maySignNow(): boolean {
    return this.#loadedVersion !== null && this.#loadedVersion === this.#memberVersion;
  }

  get status(): GuardStatus {
    const { health, distress } = this.#options.reporter;
    return {
      // The arbiter is in the same table, so a guard that cannot read it gets no signature out.
      maySign: this.#maySignNow() && !this.#readFailed,
      term: null,
      readMs: this.#readMs,
      health,
      isRefusing: distress !== null,
    };
  }

  /** Unlike `status`, it ignores a failed read, which is no reason to restart a companion. */
  get gateState(): GateState {
    if (this.#maySignNow()) return 'open';
    return this.#readMs !== null && this.#memberVersion === null ? 'closed' : 'pending';
  }

  #log(message: string): void {
    if (message === this.#lastMessage) return;
    this.#lastMessage = message;
    this.#options.log(message);
  }

  /** Runs until the signal aborts, then closes the gate, wipes the key and verifies that. */
  async run(signal: AbortSignal): Promise<void> {
    const { reporter, config, clock, onReady } = this.#options;
    const running = this.#driver.run(signal);
    await this.#driver.demote(signal);
    onReady?.();
    await reporter.start(signal);
    await this.#report(signal);
    const stopLoops = new AbortController();
    const loopSignal = AbortSignal.any([signal, stopLoops.signal]);
    try {
      await Promise.all([
        this.#readLoop(loopSignal),
        this.#watchdogLoop(loopSignal),
        this.#reportLoop(loopSignal),
      ]);
    } finally {
      stopLoops.abort();
      this.#memberVersion = null;
      this.#driver.closeGate();
    }
    await this.#actions.drain();
    await this.#driver.demote(clock.timeout(durationMs(config.timing.stopMs * 2)));
    this.#loadedVersion = null;
    this.#options.follower?.onDemoted();
    await running;
  }

  async #readLoop(signal: AbortSignal): Promise<void> {
    const { clock, config, readMember, onCycle } = this.#options;
    while (!signal.aborted) {
      try {
        const stored = await readMember(
          AbortSignal.any([signal, clock.timeout(config.timing.readTimeoutMs)]),
        );
        if (!signal.aborted) this.#applyMembership(stored, signal);
      } catch (error) {
        if (!signal.aborted) this.#onReadError(error);
      }
      onCycle?.('read');
      await clock.sleep(config.timing.pollMs, signal).catch(() => undefined);
    }
  }

  #onReadError(error: unknown): void {
    this.#readFailed = true;
    if (
      !(error instanceof BatonError) ||
      (error.code !== 'TableReplaced' && error.code !== 'GuardRefused')
    ) {
      // Keep the key: the arbiter decides whether it signs.
      this.#log(`The membership of this node cannot be read (${(error as Error).name}).`);
      return;
    }
    this.#memberVersion = null;
    if (this.#loadedVersion !== null) this.#dropKey();
    this.#refusal = { code: error.code, message: `${error.message} Next: ${error.fix}` };
    this.#options.reporter.distress = this.#refusal;
    this.#log(formatDistress(this.#refusal));
  }

  #applyMembership(stored: Member | undefined, signal: AbortSignal): void {
    const { reporter, clock } = this.#options;
    this.#readFailed = false;
    this.#readMs = clock.epochMs();
    if (reporter.distress === this.#refusal) reporter.distress = null;
    const member = stored && hasSigningKey(stored) ? stored : null;
    this.#memberVersion = member?.version ?? null;
    this.#options.follower?.onRead({
      revision: `${stored?.version}`,
      isHolder: Boolean(member?.sealed),
    });
    if (this.#loadedVersion !== null && this.#loadedVersion !== this.#memberVersion) {
      this.#log(
        member === null
          ? 'This node is no longer a member.'
          : 'The membership of this node has changed.',
      );
      this.#dropKey();
      return;
    }
    if (member === null) this.#log('This node is not a member: it signs nothing.');
    else if (this.#loadedVersion === null && this.#actions.idle) {
      this.#actions.add('open', () => this.#open(member, signal));
    }
  }

  #dropKey(): void {
    this.#driver.closeGate();
    this.#loadedVersion = null;
    this.#actions.add('close', () => this.#close());
  }

  async #close(): Promise<void> {
    // A stop may take longer than `stopMs`. It is still verified.
    await this.#driver.demote(
      this.#options.clock.timeout(durationMs(this.#options.config.timing.stopMs * 4)),
    );
    this.#log('The key is wiped.');
  }

  async #open(member: Member, signal: AbortSignal): Promise<void> {
    const { openKey, reporter } = this.#options;
    const { version } = member;
    try {
      const key = await openKey(member, signal);
      try {
        if (this.#memberVersion !== version) return;
        await this.#driver.activate(key, signal);
      } finally {
        if (Buffer.isBuffer(key)) key.fill(0);
      }
      this.#loadedVersion = version;
      if (this.#memberVersion !== version) {
        this.#dropKey();
        return;
      }
      reporter.distress = null;
      this.#log('This node signs, and the arbiter decides each signature.');
    } catch (error) {
      reporter.distress = toDistress(error);
      await this.#close().catch(logAndReturn('Closing after a failed open', undefined));
      throw error;
    }
  }

  async #watchdogLoop(signal: AbortSignal): Promise<void> {
    const { clock, config, onCycle } = this.#options;
    while (!signal.aborted) {
      if (!this.#actions.isStuck(maxActionMs + config.timing.stopMs * 4)) onCycle?.('gate');
      await clock.sleep(loopIntervalMs, signal).catch(() => undefined);
    }
  }

  /** @returns whether the table acknowledged the report. */
  #report(signal: AbortSignal): Promise<boolean> {
    return isAcknowledged(
      this.#options.reporter.write({ floor: 0, signing: this.#loadedVersion !== null }, signal),
      (reason) => {
        this.#log(reason);
      },
    );
  }

  async #reportLoop(signal: AbortSignal): Promise<void> {
    const { clock, config, reporter, onCycle } = this.#options;
    let lastMs = clock.monotonicMs();
    let lastState = '';
    let failed = false;
    while (!signal.aborted) {
      const health: Health = await this.#driver
        .health(
          this.#loadedVersion !== null,
          AbortSignal.any([signal, clock.timeout(healthTimeoutMs)]),
        )
        .catch((error: unknown) => {
          if (!signal.aborted) logFailure('The health check', error);
          return { synced: false, height: null, distress: healthUnknown };
        });
      reporter.health = health;
      // The next read opens the key again, from the state on disk.
      if (health.stalled === true && this.#loadedVersion !== null) this.#dropKey();
      const state = `${this.#loadedVersion ?? ''} ${health.synced} ${formatDistress(health.distress)} ${formatDistress(reporter.distress)}`;
      if (
        state !== lastState ||
        elapsedMs(lastMs, clock.monotonicMs()) >=
          getReportIntervalMs({ alert: false, holds: false, failed }, config.timing)
      ) {
        lastState = state;
        lastMs = clock.monotonicMs();
        failed = !(await this.#report(signal));
      }
      onCycle?.('report');
      await clock.sleep(loopIntervalMs, signal).catch(() => undefined);
    }
  }
}
