import type { SecretsStatus } from '../../../adapters/aws/secrets/secrets.ts';
import type { KmsKeyInfo } from '../../../core/config/kms-key.ts';
import type { NamedSite } from '../../../core/config/site.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import type { Observed } from '../../../core/observed.ts';
import type { InstanceFacts } from '../../../core/failover/readiness/proof-outlook.ts';

/**
 * The read-only AWS queries of `baton doctor`. Each rejects with a BatonError if it gets no
 * response.
 */

export interface AlarmFacts {
  readonly name: string;
  readonly state: string;
  readonly actionsEnabled: boolean;
  /** The number of actions that run when it fires. */
  readonly actions: number;
  /** When it entered this state, by CloudWatch's clock. */
  readonly sinceMs: number;
}

export interface StackReader {
  /** The stack's name, taken from the prefix of the state machine's name. */
  readonly stack: string;
  /**
   * A reader for the documents, agents and machines of another site. Undefined for the home site.
   */
  at(site: NamedSite): StackReader | undefined;
  /** The values of the stack's parameters. */
  parameters(signal: AbortSignal): Promise<Readonly<Record<string, string | undefined>>>;
  /** During an update, the parameters already show values that are not in effect. */
  isUpdating(signal: AbortSignal): Promise<boolean>;
  /** The account's unreserved Lambda concurrency. */
  concurrency(signal: AbortSignal): Promise<number>;
  /** The parsed content of an SSM document. */
  document(name: string, signal: AbortSignal): Promise<unknown>;
  /** The state of the custody key, which is `Enabled` if it can be used. */
  keyState(signal: AbortSignal): Promise<string>;
  alarms(signal: AbortSignal): Promise<readonly AlarmFacts[]>;
  /** Null if no topic is configured. */
  subscriptions(
    signal: AbortSignal,
  ): Promise<{ readonly confirmed: number; readonly pending: number } | null>;
  schedules(
    signal: AbortSignal,
  ): Promise<readonly { readonly name: string; readonly state: string }[]>;
  /** How far this machine's clock is ahead of AWS's, accurate to about a second. */
  clockAheadMs(signal: AbortSignal): Promise<number>;
  /** The ping status of each agent that SSM knows. */
  agents(
    nodes: readonly NodeId[],
    signal: AbortSignal,
  ): Promise<Readonly<Record<string, string | undefined>>>;
  /** The instances that EC2 knows. */
  machines(
    nodes: readonly NodeId[],
    signal: AbortSignal,
  ): Promise<Readonly<Record<string, InstanceFacts | undefined>>>;
}

/** How a deployed SSM document compares with the one in this version of Baton. */
export interface DocumentFacts {
  readonly name: string;
  readonly same: boolean;
  readonly missing?: boolean;
}

export interface StackFacts {
  readonly stack: string;
  readonly documents: Observed<readonly DocumentFacts[]>;
  readonly keyState: Observed<string>;
  readonly secrets: Observed<SecretsStatus>;
  readonly alarms: Observed<readonly AlarmFacts[]>;
  readonly subscriptions: Observed<{ readonly confirmed: number; readonly pending: number } | null>;
  readonly schedules: Observed<readonly { readonly name: string; readonly state: string }[]>;
  readonly clockAheadMs: Observed<number>;
  readonly concurrency: Observed<number>;
}

export interface ValidatorFacts {
  /** For each node outside the home site, by id: the facts read from its own site. */
  readonly remoteNodes?: Readonly<
    Record<string, Pick<ValidatorFacts, 'agents' | 'machines'> & Pick<StackFacts, 'documents'>>
  >;
  readonly stack: string;
  readonly agents: Observed<Readonly<Record<string, string | undefined>>>;
  readonly machines: Observed<Readonly<Record<string, InstanceFacts | undefined>>>;
  /** The verdict of Watch, which stores none while the validator is healthy. */
  readonly watched: Observed<string | undefined>;
  /** The head of the chain as the vantages show it from this machine, or null. */
  readonly head: Observed<number | null>;
  /** Null if the validator uses a sealed key. */
  readonly kmsKey: KmsKeyFacts | null;
}

export interface KmsKeyFacts {
  readonly key: Observed<KmsKeyInfo>;
  /** The parsed key policy. */
  readonly policy: Observed<unknown>;
  /** The validator's public key, in base64. */
  readonly publicKey: string;
}
