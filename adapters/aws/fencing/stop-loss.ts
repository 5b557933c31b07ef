import {
  DescribeInstanceTypesCommand,
  type _InstanceType,
  type EC2Client,
} from '@aws-sdk/client-ec2';
import type { StopLoss } from '../../../core/failover/fencing/stop-loss.ts';
import { logAndReturn } from '../../os/failure-log.ts';
import { withSignal } from '../signal.ts';
import type { DescribedInstance } from './ec2-instance.ts';

/** An instance's own description lists only its EBS volumes, so its type must tell. */
const readDisks = async (
  client: EC2Client,
  type: string,
  signal: AbortSignal | undefined,
): Promise<StopLoss['disks']> => {
  const command = new DescribeInstanceTypesCommand({ InstanceTypes: [type as _InstanceType] });
  const response = await client
    .send(command, withSignal(signal))
    .catch(logAndReturn(`Describing the instance type ${type}`, undefined));
  const hasDisks = response?.InstanceTypes?.[0]?.InstanceStorageSupported;
  if (hasDisks === undefined) return 'unknown';
  return hasDisks ? 'erased' : 'none';
};

/** Never rejects. */
export const readStopLoss = async (
  client: EC2Client,
  { InstanceType: type, NetworkInterfaces: interfaces }: DescribedInstance,
  signal: AbortSignal | undefined,
): Promise<StopLoss> => ({
  instanceType: type ?? '',
  disks: type ? await readDisks(client, type, signal) : 'unknown',
  // An Elastic IP has an account as its owner.
  losesAddress: (interfaces ?? []).some(({ Association }) => Association?.IpOwnerId === 'amazon'),
});
