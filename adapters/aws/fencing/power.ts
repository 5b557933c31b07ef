import {
  DescribeInstancesCommand,
  StartInstancesCommand,
  StopInstancesCommand,
  type EC2Client,
} from '@aws-sdk/client-ec2';
import * as z from 'zod';
import { logAndReturn } from '../../os/failure-log.ts';
import { type NamedSite, formatSiteHint } from '../../../core/config/site.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Ec2StopResponse } from '../../../core/failover/fencing/power-order.ts';
import type { StopLoss } from '../../../core/failover/fencing/stop-loss.ts';
import type { PowerTest } from '../../../core/fleet/fence-test.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import type { Ec2InstanceState } from '../../../core/safety/power-proof.ts';
import {
  describeInstancesResponse,
  type DescribedInstance,
  instanceState,
} from './ec2-instance.ts';
import type { RemoteClients } from '../reach.ts';
import { withSignal } from '../signal.ts';
import { readStopLoss } from './stop-loss.ts';
import { findStopObstacle } from './stoppable.ts';

const stopInstancesResponse = z.object({
  $metadata: z.object({ attempts: z.number().optional() }).optional(),
  StoppingInstances: z.array(
    z.object({
      InstanceId: z.string(),
      PreviousState: instanceState.optional(),
      CurrentState: instanceState,
    }),
  ),
});

const unknownInstance: Ec2InstanceState = {
  state: 'unknown',
  hibernates: false,
  reason: '',
  spot: false,
};

const toInstanceStatus = ({
  State,
  StateReason,
  HibernationOptions,
  InstanceLifecycle,
}: DescribedInstance): Ec2InstanceState => ({
  state: State.Name,
  hibernates: HibernationOptions?.Configured === true,
  reason: StateReason?.Code ?? '',
  spot: InstanceLifecycle === 'spot',
});

interface PowerOptions {
  readonly client: EC2Client;
  readonly elsewhere?: RemoteClients<EC2Client>;
}

interface PreviewOptions {
  readonly signal?: AbortSignal;
  readonly site?: NamedSite | undefined;
  /** Limits the second request, without which there is still a result. */
  readonly getTypeSignal?: () => AbortSignal;
}

/** The EC2 power switch. Only a state that EC2 itself reports can become evidence. */
export class Power {
  readonly #clientAt: (site: NamedSite | undefined) => EC2Client;

  constructor({ client, elsewhere }: PowerOptions) {
    this.#clientAt = (site) => elsewhere?.(site) ?? client;
  }

  /**
   * Stops the instance without waiting for the operating system.
   * @throws BatonError PowerFailed. The stop may still have happened.
   */
  async off(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<Ec2StopResponse> {
    try {
      const response = await this.#clientAt(site).send(
        new StopInstancesCommand({ InstanceIds: [node], Force: true, SkipOsShutdown: true }),
        withSignal(signal),
      );
      const { data } = stopInstancesResponse.safeParse(response);
      const matches = data?.StoppingInstances.filter(({ InstanceId }) => InstanceId === node);
      const change = matches?.length === 1 ? matches[0] : undefined;
      return {
        previous: change?.PreviousState?.Name ?? 'unknown',
        current: change?.CurrentState.Name ?? 'unknown',
        wasRetried: (data?.$metadata?.attempts ?? 1) > 1,
      };
    } catch (cause) {
      throw new BatonError(
        'PowerFailed',
        `EC2 did not accept the request to stop ${node}: ${(cause as Error).name}`,
        {
          cause,
          fix: `aws ec2 stop-instances --force --instance-ids ${node}${formatSiteHint(site)}`,
        },
      );
    }
  }

  /** @throws BatonError PowerFailed. The instance may still start. */
  async on(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<void> {
    try {
      await this.#clientAt(site).send(
        new StartInstancesCommand({ InstanceIds: [node] }),
        withSignal(signal),
      );
    } catch (cause) {
      const { name } = cause as Error;
      const command = `aws ec2 start-instances --instance-ids ${node}${formatSiteHint(site)}`;
      const permission = site
        ? "The site's Rejoin role lacks ec2:StartInstances if its stack is older than this release. Deploy reach.yaml there again (docs/operations/maintenance.md#upgrade)."
        : 'Check that the instance has the tag baton, and that no boundary denies ec2:StartInstances.';
      throw new BatonError('PowerFailed', `EC2 did not start ${node}: ${name}`, {
        cause,
        fix: name === 'UnauthorizedOperation' ? `${permission} Meanwhile: ${command}` : command,
      });
    }
  }

  async #describe(
    node: NodeId,
    signal: AbortSignal | undefined,
    site: NamedSite | undefined,
  ): Promise<DescribedInstance | undefined> {
    const response = await this.#clientAt(site)
      .send(new DescribeInstancesCommand({ InstanceIds: [node] }), withSignal(signal))
      .catch(logAndReturn(`Describing ${node}`, undefined));
    const matches =
      describeInstancesResponse
        .safeParse(response)
        .data?.filter(({ InstanceId }) => InstanceId === node) ?? [];
    return matches.length === 1 ? matches[0] : undefined;
  }

  /** The instance's status. The state is `unknown` if EC2 does not respond. Never throws. */
  async describe(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<Ec2InstanceState> {
    const instance = await this.#describe(node, signal, site);
    return instance ? toInstanceStatus(instance) : unknownInstance;
  }

  /** The EC2 state name, or `unknown`. Never throws. */
  async state(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<string> {
    return (await this.describe(node, signal, site)).state;
  }

  /** What a stop would lose. Undefined if EC2 does not describe the instance. Never throws. */
  async previewStop(
    node: NodeId,
    { signal, site, getTypeSignal }: PreviewOptions = {},
  ): Promise<{ state: string; loss: StopLoss } | undefined> {
    const instance = await this.#describe(node, signal, site);
    if (!instance) return undefined;
    const loss = await readStopLoss(this.#clientAt(site), instance, getTypeSignal?.() ?? signal);
    return { state: instance.State.Name, loss };
  }

  /**
   * Tests whether this caller could stop the instance, and whether `stopped` would then be a proof.
   * A dry run stops nothing and fails with DryRunOperation if the caller has permission. It checks
   * nothing else, so the other conditions are queried separately. Never throws.
   */
  async test(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<PowerTest> {
    const dryRun = new StopInstancesCommand({
      InstanceIds: [node],
      Force: true,
      SkipOsShutdown: true,
      DryRun: true,
    });
    const errorName = await this.#clientAt(site)
      .send(dryRun, withSignal(signal))
      .then(
        () => 'no refusal',
        (error: unknown) => (error as Error).name,
      );
    if (errorName === 'UnauthorizedOperation') {
      return {
        works: false,
        code: 'PowerNotAllowed',
        how: `EC2 does not allow Baton to stop ${node}.`,
      };
    }
    if (errorName !== 'DryRunOperation') {
      return {
        works: false,
        code: 'PowerUnreachable',
        how: `The dry run of stopping ${node} failed in EC2: ${errorName.slice(0, 100)}.`,
      };
    }
    const instance = await this.#describe(node, signal, site);
    if (!instance) {
      return { works: false, code: 'PowerUnusable', how: `EC2 reports no state for ${node}.` };
    }
    const obstacle = await findStopObstacle(this.#clientAt(site), instance, signal);
    if (obstacle !== null) return { works: false, ...obstacle };
    const group = instance.Tags?.find(({ Key }) => Key === 'aws:autoscaling:groupName')?.Value;
    const warning =
      group === undefined
        ? ''
        : ` Its Auto Scaling group ${group} would terminate the stopped instance and its disk. Detach the instance from that group.`;
    return {
      works: true,
      code: 'works',
      how: `EC2 allows Baton to stop the instance, which is ${instance.State.Name}.${warning}`,
      loss: await readStopLoss(this.#clientAt(site), instance, signal),
    };
  }
}
