import * as z from 'zod';

/** What a stop takes from an EC2 instance, and a reboot does not. */

export const stopLoss = z.object({
  instanceType: z.string(),
  /** Its instance-store volumes. */
  disks: z.enum(['erased', 'none', 'unknown']),
  /** It has a public address that is not an Elastic IP. */
  losesAddress: z.boolean(),
});
export type StopLoss = z.infer<typeof stopLoss>;

/** In the families C, M, R and T, EC2 marks local disks with a `d`, from the fourth generation on. */
const namedWithoutDisks = /^(t\d|[cmr][4-9])[a-ce-z]*(-flex)?\./;

/** Both are assumed. A bare-metal instance tests its hardware when it boots. */
const rebootMs = { virtual: 5 * 60_000, metal: 20 * 60_000 };

/**
 * How long after TakeTerm the instance keeps its power, because it may only be rebooting. The type's
 * name decides if EC2 has not, so that a role of an earlier release does not slow every failover.
 */
export const getRebootWaitMs = ({ instanceType, disks }: StopLoss): number => {
  if (disks === 'none' || (disks === 'unknown' && namedWithoutDisks.test(instanceType))) return 0;
  return instanceType.includes('.metal') ? rebootMs.metal : rebootMs.virtual;
};
