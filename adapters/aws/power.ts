import {
  DescribeInstancesCommand,
  StopInstancesCommand,
  type EC2Client,
} from '@aws-sdk/client-ec2';
import * as z from 'zod';
import { type NamedSite, formatSiteHint } from '../../core/config/site.ts';
import { BatonError } from '../../core/errors.ts';
import type { PowerTest } from '../../core/fleet/fence-test.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Ec2InstanceState } from '../../core/safety/power-proof.ts';
import { described, type DescribedInstance, named } from './ec2-instance.ts';
import type { Elsewhere } from './reach.ts';
import { withSignal } from './signal.ts';
import { whyUnstoppable } from './stoppable.ts';

const stopping = z.object({
  StoppingInstances: z.array(z.object({ InstanceId: z.string(), CurrentState: named })),
});

const unknown: Ec2InstanceState = { state: 'unknown', hibernates: false, reason: '', spot: false };

const shownOf = ({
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

/** EC2's power switch. Only what EC2 itself says can become evidence. */
export class Power {
  readonly #clientAt: (site: NamedSite | undefined) => EC2Client;

  constructor({ client, elsewhere }: { client: EC2Client; elsewhere?: Elsewhere<EC2Client> }) {
    this.#clientAt = (site) => elsewhere?.(site) ?? client;
  }

  /**
   * Asks for the power to be cut without waiting for the operating system.
   * @returns the state in EC2's own answer: `stopping`, and `stopped` for one that is stopped
   * already; `unknown` when the answer does not tell.
   * @throws BatonError PowerFailed; it may have happened all the same.
   */
  async off(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<string> {
    try {
      const answer = await this.#clientAt(site).send(
        new StopInstancesCommand({ InstanceIds: [node], Force: true, SkipOsShutdown: true }),
        withSignal(signal),
      );
      const own =
        stopping
          .safeParse(answer)
          .data?.StoppingInstances.filter(({ InstanceId }) => InstanceId === node) ?? [];
      return own.length === 1 ? (own[0]?.CurrentState.Name ?? 'unknown') : 'unknown';
    } catch (cause) {
      throw new BatonError(
        'PowerFailed',
        `EC2 did not take the order to stop ${node}: ${(cause as Error).name}`,
        {
          cause,
          fix: `aws ec2 stop-instances --force --instance-ids ${node}${formatSiteHint(site)}`,
        },
      );
    }
  }

  async #describe(
    node: NodeId,
    signal: AbortSignal | undefined,
    site: NamedSite | undefined,
  ): Promise<DescribedInstance | undefined> {
    const answer = await this.#clientAt(site)
      .send(new DescribeInstancesCommand({ InstanceIds: [node] }), withSignal(signal))
      .catch(() => undefined);
    const found =
      described.safeParse(answer).data?.filter(({ InstanceId }) => InstanceId === node) ?? [];
    return found.length === 1 ? found[0] : undefined;
  }

  /** What EC2 shows of it. Its state is `unknown` when there is no answer. Never throws. */
  async describe(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<Ec2InstanceState> {
    const found = await this.#describe(node, signal, site);
    return found ? shownOf(found) : unknown;
  }

  /** EC2's word for its state, or `unknown`. Never throws. */
  async state(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<string> {
    return (await this.describe(node, signal, site)).state;
  }

  /**
   * Whether EC2 would stop the machine for this caller, and would show it as off in a way that
   * proves something. A dry run stops nothing: EC2 refuses it by a name of its own when the caller
   * has the right to the order. It looks at nothing else, so the rest is asked for. Never throws.
   */
  async test(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<PowerTest> {
    const dry = new StopInstancesCommand({
      InstanceIds: [node],
      Force: true,
      SkipOsShutdown: true,
      DryRun: true,
    });
    const told = await this.#clientAt(site)
      .send(dry, withSignal(signal))
      .then(
        () => 'no refusal',
        (error: unknown) => (error as Error).name,
      );
    if (told === 'UnauthorizedOperation') {
      return { works: false, code: 'PowerNotAllowed', how: `EC2 would not let it stop ${node}.` };
    }
    if (told !== 'DryRunOperation') {
      return {
        works: false,
        code: 'PowerUnreachable',
        how: `EC2 tells nothing of an order to stop ${node}: ${told.slice(0, 100)}.`,
      };
    }
    const found = await this.#describe(node, signal, site);
    if (!found) {
      return { works: false, code: 'PowerUnusable', how: `EC2 shows no state of ${node}.` };
    }
    const wrong = await whyUnstoppable(this.#clientAt(site), found, signal);
    if (wrong !== null) return { works: false, ...wrong };
    const group = found.Tags?.find(({ Key }) => Key === 'aws:autoscaling:groupName')?.Value;
    const warning =
      group === undefined
        ? ''
        : ` Its Auto Scaling group ${group} terminates it, with its disk, once it is stopped: take it out of there.`;
    return {
      works: true,
      code: 'works',
      how: `EC2 would take the order to stop it, and shows it as ${found.State.Name}.${warning}`,
    };
  }
}
