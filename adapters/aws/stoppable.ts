import {
  DescribeInstanceAttributeCommand,
  DescribeSpotInstanceRequestsCommand,
  type EC2Client,
} from '@aws-sdk/client-ec2';
import type { PowerTest } from '../../core/fleet/fence-test.ts';
import type { DescribedInstance } from './ec2-instance.ts';
import { withSignal } from './signal.ts';

/**
 * What a dry run of StopInstances passes over: it looks at the caller's rights, and at nothing of
 * the instance.
 */

type Wrong = Pick<PowerTest, 'code' | 'how'>;

const unusable = (how: string): Wrong => ({ code: 'PowerUnusable', how });

const noAnswer = (what: string, error: unknown): Wrong => {
  const { name } = error as Error;
  if (name === 'UnauthorizedOperation') {
    return { code: 'PowerNotAllowed', how: `EC2 would not tell ${what}.` };
  }
  return { code: 'PowerUnreachable', how: `EC2 does not tell ${what}: ${name.slice(0, 100)}.` };
};

/** What was decided when the instance was launched, and what has become of it. */
const whyByItself = ({
  InstanceId: id,
  State,
  RootDeviceType,
  HibernationOptions,
}: DescribedInstance): Wrong | null => {
  if (State.Name === 'terminated' || State.Name === 'shutting-down') {
    return unusable(
      `EC2 shows ${id} as ${State.Name}, and soon forgets it. Name the machine that took its place in validators.yaml.`,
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

const whyProtected = async (
  client: EC2Client,
  id: string,
  signal: AbortSignal | undefined,
): Promise<Wrong | null> => {
  const what = `whether ${id} has stop protection`;
  try {
    const answer = await client.send(
      new DescribeInstanceAttributeCommand({ InstanceId: id, Attribute: 'disableApiStop' }),
      withSignal(signal),
    );
    const on = answer.DisableApiStop?.Value;
    if (on === undefined) return unusable(`EC2 does not tell ${what}.`);
    return on
      ? unusable(
          `${id} has stop protection. Turn it off: aws ec2 modify-instance-attribute --instance-id ${id} --no-disable-api-stop`,
        )
      : null;
  } catch (error) {
    return noAnswer(what, error);
  }
};

/**
 * A Spot instance can be stopped only when its request persists, and EC2 may hibernate one by
 * itself.
 */
const whySpot = async (
  client: EC2Client,
  of: DescribedInstance,
  signal: AbortSignal | undefined,
): Promise<Wrong | null> => {
  const { InstanceId: id, InstanceLifecycle, SpotInstanceRequestId: requestId } = of;
  if (InstanceLifecycle !== 'spot') return null;
  const what = `the Spot request of ${id}`;
  if (!requestId) return unusable(`EC2 does not tell ${what}.`);
  try {
    const answer = await client.send(
      new DescribeSpotInstanceRequestsCommand({ SpotInstanceRequestIds: [requestId] }),
      withSignal(signal),
    );
    const request = answer.SpotInstanceRequests?.find(
      ({ SpotInstanceRequestId }) => SpotInstanceRequestId === requestId,
    );
    if (!request) return unusable(`EC2 does not tell ${what}.`);
    if (request.Type !== 'persistent') {
      return unusable(
        `${id} is a Spot instance of a one-time request, so EC2 cannot stop it. Launch one on demand.`,
      );
    }
    if (request.InstanceInterruptionBehavior === 'hibernate') {
      return unusable(
        `EC2 hibernates the Spot instance ${id} when it interrupts it, so stopped does not prove that its memory is gone.`,
      );
    }
    return null;
  } catch (error) {
    return noAnswer(what, error);
  }
};

/**
 * Why EC2 would refuse the order to stop this instance, or why its `stopped` would prove nothing;
 * null when neither is so. Never rejects.
 */
export const whyUnstoppable = async (
  client: EC2Client,
  of: DescribedInstance,
  signal: AbortSignal | undefined,
): Promise<Wrong | null> =>
  whyByItself(of) ??
  (await whyProtected(client, of.InstanceId, signal)) ??
  (await whySpot(client, of, signal));
