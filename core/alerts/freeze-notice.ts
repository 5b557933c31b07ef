import type { Notice } from '../approvals/notice.ts';
import { hashJson } from '../canonical.ts';
import type { Suspicion } from '../failover/limits/breaker.ts';

/** The page about a sign of slashing, which Watch or Survey sends once. */
export const buildFreezeAlert = ({
  validator,
  what,
  atMs,
}: Pick<Suspicion, 'validator' | 'what' | 'atMs'>): {
  readonly key: string;
  readonly news: readonly string[];
  readonly notice: Notice;
} => ({
  key: hashJson(['frozen', validator, atMs]).slice(0, 32),
  news: ['frozen'],
  notice: {
    kind: 'trouble',
    subject: `Baton: the fleet is frozen, ${validator} may be slashed`,
    message: `${what}\nBaton starts no failover and releases no key for any validator until an operator has investigated.\nNext: baton breaker`,
    runbook: 'TwoSignersSuspected',
    validator,
  },
});
