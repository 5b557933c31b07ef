import type { ChainConfig } from '../../../core/config/config.ts';
import type { ClientInfo } from '../../../core/guard/client.ts';
import type { FeeRecipients } from '../../../core/guard/fee-recipients.ts';
import type { RunProgram } from '../../shared/node/node.ts';
import type { LayoutContext } from './layout.ts';

export type ClientSetting = NonNullable<ClientInfo['setting']>;

/** What an admin command needs beyond the guard's sandbox. */
export interface AdminAccess {
  /** The user that the client becomes by itself, whoever starts it. */
  readonly user?: string | undefined;
  /** Folders that need not exist yet. */
  readonly writes?: readonly string[];
  readonly addressFamilies?: readonly string[];
}

/** `chain.command` controls the running client, so it runs as that client's user. */
export interface AdminCommand {
  /** @throws if the client's settings cannot be read. */
  readAccess(node: ChainConfig): AdminAccess;
  /** Makes a call that changes nothing. Resolves with null, or with the reason why it failed. */
  rehearse(node: ChainConfig, run: RunProgram, timeoutMs: number): Promise<string | null>;
}

/** `own`: the client has its own key. `signing`: its gate is open. */
export type ClientState = 'own' | 'signing' | 'standby';

export interface ClientCheck {
  readonly admin?: AdminCommand;
  /** Queries the client on this node. @throws if it does not report its version. */
  release(node: ChainConfig, signal: AbortSignal): Promise<NonNullable<ClientInfo['release']>>;
  /**
   * The setting that would stop a standby. It is `off` only if that is known of the running client
   * and of the next start.
   * @throws if a file cannot be read.
   */
  setting?(context: Pick<LayoutContext, 'launch' | 'home'>): ClientSetting;
  /**
   * The validator's keys that the client's own list lacks. They are no distress, which would keep
   * the other keys from failing over.
   * @throws if a file cannot be read.
   */
  missingKeys?(
    node: ChainConfig,
    context: Pick<LayoutContext, 'launch' | 'home'>,
  ): ClientSetting | null;
  /** Whom the client pays, or would pay if it got the key. */
  feeRecipients?(context: LayoutContext, state: ClientState): Promise<FeeRecipients>;
}
