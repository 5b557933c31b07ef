import type { ValidatorConfig } from '../../../core/config/config.ts';
import { keyFields, maxInlineBoxLength } from '../../../core/safety/term-keys.ts';

/** A lease without its box. A membership is a little smaller. */
const otherBytes = 1_500;
/** A line of hex digits. */
const bytesPerKey = 65;
const nonceAndTagBytes = 28;
const hashLength = 65;

/**
 * The size of the lease or the membership, which each guard polls.
 * @param isOldGuard a guard before protocol 5 gets the whole box in it, however large.
 */
export const countPolledBytes = ({ chain }: ValidatorConfig, isOldGuard: boolean): number => {
  const keys = keyFields.safeParse(chain).data?.publicKeys?.length ?? 1;
  const boxLength = 4 * Math.ceil((keys * bytesPerKey + nonceAndTagBytes) / 3);
  return otherBytes + (isOldGuard || boxLength <= maxInlineBoxLength ? boxLength : hashLength);
};
