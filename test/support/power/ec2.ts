import type { Ec2StopResponse } from '../../../core/failover/fencing/power-order.ts';

/** EC2's response to a stop order for an instance in this state. */
export const respondToStop = (previous: string): Ec2StopResponse => ({
  previous,
  current: previous === 'running' ? 'stopping' : previous,
});
