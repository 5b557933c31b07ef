import type { ConditionType } from '../../../core/config/health.ts';
import type { HealthMemory } from '../../../core/health/reading.ts';
import type { SolanaChain } from '../config.ts';
import type { Epoch } from '../protocol/node-rpc.ts';
import type { VoteAccount } from './vote-accounts.ts';

/** What each of Solana's health checks receives. */

export interface CheckInput {
  readonly chain: SolanaChain;
  readonly account: VoteAccount;
  readonly epoch: Epoch;
  readonly slotMs: number;
  readonly memory: HealthMemory;
  readonly open: ReadonlySet<ConditionType>;
}
