import {
  DescribeInstanceAttributeCommand,
  DescribeSpotInstanceRequestsCommand,
  type EC2Client,
} from '@aws-sdk/client-ec2';
import type { PowerTest } from '../../../core/fleet/fence-test.ts';
import type { DescribedInstance } from './ec2-instance.ts';
import { withSignal } from '../signal.ts';

/**
 * The checks that a dry run of StopInstances omits. A dry run checks only the caller's permissions,
 * and nothing about the instance.
 */

type Obstacle = Pick<PowerTest, 'code' | 'how'>;

const unusable = (how: string): Obstacle => ({ code: 'PowerUnusable', how });

const queryFailed = (subject: string, error: unknown): Obstacle => {
  const { name } = error as Error;
  if (name === 'UnauthorizedOperation') {
    return { code: 'PowerNotAllowed', how: `EC2 does not allow Baton to read ${subject}.` };
  }
  return { code: 'PowerUnreachable', how: `EC2 did not report ${subject}: ${name.slice(0, 100)}.` };
};

/** Checks the instance's launch settings and current state. */
const checkInstance = ({
  InstanceId: id,
  State,
  RootDeviceType,
  HibernationOptions,
}: DescribedInstance): Obstacle | null => {
  if (State.Name === 'terminated' || State.Name === 'shutting-down') {
    return unusable(
      `EC2 shows ${id} as ${State.Name}. Enter the id of its replacement in validators.yaml.`,
    );
  }
  if (RootDeviceType === 'instance-store') {
    return unusable(
      `The root of ${id} is an instance store, so EC2 cannot stop it. Launch one with an EBS root.`,
    );
  }
  if (HibernationOptions?.Configured === true) {
    return unusable(
      `${id} is set up to hibernate, so stopped does not prove that its memory is gone. Launch one without hibernation.`,
    );
  }
  return null;
};

const checkStopProtection = async (
  client: EC2Client,
  id: string,
  signal: AbortSignal | undefined,
): Promise<Obstacle | null> => {
  const subject = `whether ${id} has stop protection`;
  try {
    const response = await client.send(
      new DescribeInstanceAttributeCommand({ InstanceId: id, Attribute: 'disableApiStop' }),
      withSignal(signal),
    );
    const isProtected = response.DisableApiStop?.Value;
    if (isProtected === undefined) return unusable(`EC2 did not report ${subject}.`);
    return isProtected
      ? unusable(
          `${id} has stop protection. Turn it off: aws ec2 modify-instance-attribute --instance-id ${id} --no-disable-api-stop`,
        )
      : null;
  } catch (error) {
    return queryFailed(subject, error);
  }
};

/**
 * A Spot instance can be stopped only if its request is persistent, and EC2 may hibernate it on
 * interruption.
 */
const checkSpotRequest = async (
  client: EC2Client,
  instance: DescribedInstance,
  signal: AbortSignal | undefined,
): Promise<Obstacle | null> => {
  const { InstanceId: id, InstanceLifecycle, SpotInstanceRequestId: requestId } = instance;
  if (InstanceLifecycle !== 'spot') return null;
  const subject = `the Spot request of ${id}`;
  if (!requestId) return unusable(`EC2 did not report ${subject}.`);
  try {
    const response = await client.send(
      new DescribeSpotInstanceRequestsCommand({ SpotInstanceRequestIds: [requestId] }),
      withSignal(signal),
    );
    const request = response.SpotInstanceRequests?.find(
      ({ SpotInstanceRequestId }) => SpotInstanceRequestId === requestId,
    );
    if (!request) return unusable(`EC2 did not report ${subject}.`);
    if (request.Type !== 'persistent') {
      return unusable(
        `${id} is a Spot instance of a one-time request, so EC2 cannot stop it. Launch an on-demand instance.`,
      );
    }
    if (request.InstanceInterruptionBehavior === 'hibernate') {
      return unusable(
        `EC2 hibernates the Spot instance ${id} when it interrupts it, so stopped does not prove that its memory is gone.`,
      );
    }
    return null;
  } catch (error) {
    return queryFailed(subject, error);
  }
};

/**
 * Why EC2 would refuse to stop this instance, or why `stopped` would prove nothing. Null if neither
 * applies. Never rejects.
 */
export const findStopObstacle = async (
  client: EC2Client,
  instance: DescribedInstance,
  signal: AbortSignal | undefined,
): Promise<Obstacle | null> =>
  checkInstance(instance) ??
  (await checkStopProtection(client, instance.InstanceId, signal)) ??
  (await checkSpotRequest(client, instance, signal));
