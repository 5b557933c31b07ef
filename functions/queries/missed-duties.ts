import type { ValidatorConfig } from '../../core/config/config.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Sources } from './sources.ts';

/** Short, because a plan is useful without it. */
const timeoutMs = durationMs(3_000);

/** What a planned move of this validator may miss, or null if its chain's plans do not say. */
export const readMissedDuties = async (
  { chains, clock }: Pick<Sources, 'chains' | 'clock'>,
  config: ValidatorConfig,
  signal?: AbortSignal,
): Promise<string | null> => {
  const timeout = clock.timeout(timeoutMs);
  const bounded = signal ? AbortSignal.any([signal, timeout]) : timeout;
  return (await chains.describeMissedDuties?.(config, bounded)) ?? null;
};
