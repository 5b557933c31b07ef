import type { ChainConfig } from '../../../core/config/config.ts';
import type { Distress } from '../../../core/guard/distress.ts';
import type { PublishFacts } from '../../../core/guard/facts.ts';
import type { ClientStatus, KeyMode } from '../../../core/guard/next-action.ts';
import type { ClientTraits } from '../../../core/guard/outage-rule.ts';
import type { Term } from '../../../core/safety/ids.ts';
import type { MonotonicMs } from '../../../core/safety/time.ts';
import type { Timing } from '../../../core/safety/timing.ts';
import type { Ceiling, Watermark } from '../../../core/safety/watermark.ts';
import type { CommandResult, runCommand, Systemctl } from '../../../adapters/os/commands.ts';
import type { ClientRun } from '../../shared/node/client-run.ts';
import type { StateFile } from '../../shared/signer/watermark-file.ts';
import type { GuardClock } from './guard-clock.ts';
import type { ClientLaunch } from './launch.ts';

export interface Health {
  readonly synced: boolean;
  readonly height: number | null;
  readonly distress: Distress | null;
  /** The node holds the term but has stopped signing. It must be demoted and activated again. */
  readonly stalled?: boolean;
  /** Absent if the gate does not depend on the client. */
  readonly client?: ClientStatus;
  /** The result of `declare` has changed, so the guard should report now. */
  readonly wantsReport?: boolean;
  /** The validator's latest duties are missing from this node's own view of the chain. */
  readonly doubts?: boolean;
}

export interface Activation {
  readonly key: Buffer;
  readonly floor: Watermark;
  /** For drivers that keep their own record of the term. */
  readonly term?: Term;
  /**
   * This node may already have signed above `floor`: an earlier guard process declared this term, the
   * daemon has ended in it, or the term has returned to a node that signed on. A power cut or a crash
   * may have erased the daemon's record of that. The driver must start above anything that it could
   * have signed.
   */
  readonly isResumed?: boolean;
  /** Data from the previous holder. Untrusted: the driver uses only what it can verify. */
  readonly handover?: Buffer | null;
}

/**
 * What the next holder needs to sign immediately. It is valid only for the term in which this node
 * signed.
 */
export interface Handover {
  readonly term: Term;
  /** At most 16 KB. */
  readonly bytes: Buffer;
}

/**
 * A commitment that the driver makes in one report. It binds the driver even before the report is
 * sent.
 */
export interface Declaration {
  readonly reportFields: { readonly ceiling?: Ceiling };
  /**
   * Called when the table has acknowledged the report, so that no earlier report can still be
   * stored there.
   */
  readonly acknowledged: () => void;
}

export interface SigningClient {
  readonly kind: 'signing';
  readonly term: Term;
  /** The last run that was allowed to sign. Null if it is unknown. */
  readonly run: string | null;
  /** The term's starting watermark. Earlier releases did not record it. */
  readonly floor?: Watermark | undefined;
}

/** How the previous guard of this boot left a client that signs by itself. */
export type InheritedClient =
  { readonly kind: 'keyless'; readonly usedRun?: Driver['usedRun'] } | SigningClient;

/** How the guard starts and stops signing for one kind of validator. */
export interface Driver extends Partial<ClientTraits> {
  /** Default: `remote`. */
  readonly keyMode?: KeyMode;
  /** Each run of the client needs its own activation. Default: true in key mode `cold`. */
  readonly runsOnce?: boolean;
  /** The client would sign from its start even without an activation, so only the guard starts it. */
  readonly signsOnStart?: boolean;
  /**
   * After a demotion: the run that may have had the key, and must not get it again. Null if there is
   * none, and undefined if that is unknown.
   */
  readonly usedRun?: string | null | undefined;
  /** systemd's id of the run that was activated, if a later run must not sign. */
  readonly keyRun?: string | null;
  /**
   * For an activation of many steps: when the current step times out, or the last one ended. The
   * guard's own limit on the action counts from there.
   */
  readonly busyUntilMs?: MonotonicMs | null;
  /** For a client that keeps a connection to its guard: it has none now. */
  readonly isDisconnected?: boolean;
  /** Continues as if this driver had done the last activation or demotion. Called before either. */
  inherit?(client: InheritedClient): void;
  /** The inherited client goes on signing, in a term with this starting watermark. */
  onAdopted?(floor: Watermark): void;
  /** Starts the client, after `health` has allowed that. It does not wait for a response. */
  start?(signal: AbortSignal): Promise<void>;
  /** Runs what both holder and standby need, until the signal aborts. */
  run(signal: AbortSignal): Promise<void>;
  /**
   * Called after each lease read, with the lease's version if it names this node as the next
   * holder, or else null. It grants no right to sign.
   */
  expectKey?(version: number | null): void;
  /**
   * Persists the starting watermark before the term is declared.
   * @param since no other signer has had the key since that term began, so this node's record of
   * that term or a later one still holds.
   */
  prepare(floor: Watermark, term?: Term, handover?: Buffer | null, since?: Term | null): void;
  /** Enables signing. A demotion follows any failure but a NotReadyError. */
  activate(activation: Activation, signal: AbortSignal): Promise<void>;
  /** Takes effect synchronously: from now on, this process releases no signature. */
  closeGate(): void;
  /**
   * Resolves only after verifying that nothing can sign and that the key is gone.
   * @throws if that cannot be verified.
   */
  demote(signal: AbortSignal): Promise<void>;
  /**
   * The last duty that may have been signed, or null if it is not known exactly. Called after
   * `demote`, or at any time if the guard is the signer.
   */
  watermark(): Promise<Watermark | null>;
  /** True if a duty was signed earlier and its record is lost. */
  lostWatermark(): boolean;
  /** Called after `demote`. Returns null unless the data is complete and final. */
  handover?(): Promise<Handover | null>;
  /** Called for every report, in the order in which reports are written. */
  declare?(releasedTerm: Term | undefined): Declaration;
  health(isHolder: boolean, signal: AbortSignal): Promise<Health>;
  /**
   * Schedules a restart of the validator for a time without duties. Requested on the node, for
   * maintenance.
   * @returns a description of what will happen.
   * @throws Error if it cannot be scheduled.
   */
  restartQuietly?(signal: AbortSignal): Promise<string>;
  /** Cancels the scheduled restart. */
  cancelRestart?(): Promise<string>;
}

/** The part of the guard's configuration that a driver needs. `Node` is the chain-specific part. */
export interface DriverConfig<Node extends ChainConfig = ChainConfig> {
  readonly chain: Node;
  /** The validator's own systemd unit. */
  readonly unit: string;
  readonly paths: { readonly keyDir: string; readonly stateDir: string };
  readonly timing: Timing;
}

export interface DriverOptions<Node extends ChainConfig = ChainConfig> {
  readonly config: DriverConfig<Node>;
  readonly state: StateFile;
  readonly clock: GuardClock;
  /** The uid that the validator's unit runs as. Defaults to the guard's own user. */
  readonly unitUid?: (() => Promise<number | null>) | undefined;
  /**
   * The host uid of the unit's container: undefined if the unit has no container, and null if the
   * uid cannot be found.
   */
  readonly containerUid?: (() => Promise<number | null | undefined>) | undefined;
  readonly systemctl: Systemctl;
  /** False if the unit is down but something that it launched may still be running. */
  readonly isStopConfirmed?: (() => boolean) | undefined;
  /** True if the key inventory has shown that the client has no key of its own. */
  readonly startsWithoutKey?: (() => boolean) | undefined;
  /** How the unit starts the client. Without it, that is unknown. */
  readonly readLaunch?: (() => Promise<ClientLaunch>) | undefined;
  /** Runs the configured commands, each as its owner. Without it, they run as the guard. */
  readonly run?: typeof runCommand | undefined;
  /** Runs a command as root, outside the guard's sandbox. */
  readonly runOutside?: ((argv: readonly string[]) => Promise<CommandResult>) | undefined;
  readonly publishFacts?: PublishFacts | undefined;
  /** Without it, the driver does not learn of the client's restarts. */
  readonly clientRun?: ClientRun | undefined;
  /**
   * Whether this node may sign now. Checked before each signature, and again before it is released.
   */
  readonly maySign: () => boolean;
}

/** Resolves when the signal aborts. For drivers that have nothing to run on a standby. */
export const untilAborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal.aborted) resolve();
    signal.addEventListener(
      'abort',
      () => {
        resolve();
      },
      { once: true },
    );
  });
