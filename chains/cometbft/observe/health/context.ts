import type { HealthQuery } from '../../../interface/monitor.ts';
import type { Commit } from '../../protocol/commit.ts';
import type { SigningInfo } from '../sdk/slashing.ts';
import type { ChainFacts } from './chain-facts.ts';
import type { Attempt } from './attempt.ts';

/** What several checks of one reading need. */
export interface CheckContext extends HealthQuery {
  /** The validator's consensus address. */
  readonly address: string;
  readonly head: number;
  readonly facts: ChainFacts;
  /** The commit below the head. */
  readonly final: Attempt<Commit>;
  /** Undefined without a slashing module, or if the validator has never been in the set. */
  readonly info: Attempt<SigningInfo | undefined>;
  /** The height that `info` describes. */
  readonly height: number;
}

/** A node behind a load balancer may lag. Beyond this, its state is too old to report. */
export const maxStateLagBlocks = 30;

export const requireCurrentState = (height: number, head: number): void => {
  if (height < head - maxStateLagBlocks) {
    throw new Error(`its state is at height ${height}, but the head is at ${head}`);
  }
};
