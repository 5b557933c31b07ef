import {
  AssociateIamInstanceProfileCommand,
  CreateTagsCommand,
  DeleteTagsCommand,
  DescribeIamInstanceProfileAssociationsCommand,
  DescribeInstancesCommand,
  DisassociateIamInstanceProfileCommand,
  type EC2Client,
} from '@aws-sdk/client-ec2';
import {
  AttachRolePolicyCommand,
  GetInstanceProfileCommand,
  type IAMClient,
} from '@aws-sdk/client-iam';
import {
  AddTagsToResourceCommand,
  CreateActivationCommand,
  DeleteActivationCommand,
  DeregisterManagedInstanceCommand,
  DescribeInstanceInformationCommand,
  type InstanceInformation,
  ListTagsForResourceCommand,
  paginateDescribeActivations,
  RemoveTagsFromResourceCommand,
  type SSMClient,
} from '@aws-sdk/client-ssm';
import type { StopLoss } from '../../../core/failover/fencing/stop-loss.ts';
import { type NodeId, nodeId } from '../../../core/safety/ids.ts';
import { type Clock, durationMs } from '../../../core/safety/time.ts';
import { Power } from '../fencing/power.ts';
import { retry } from '../poll.ts';

export interface FoundMachine {
  /** The role of its instance profile or hybrid activation. */
  readonly role: string | undefined;
  /** The value of its `baton` tag, which names the stack that may fence it. */
  readonly stack: string | undefined;
}

export interface HybridActivation {
  readonly id: string;
  readonly code: string;
}

interface SetupClients {
  readonly ec2: EC2Client;
  readonly ssm: SSMClient;
  readonly iam: IAMClient;
}

/** How long a new role or instance profile may stay unknown to EC2 and SSM. */
const propagationMs = 120_000;
const retryEveryMs = durationMs(2_000);

const tagKey = 'baton';
const isHybrid = (node: NodeId): boolean => node.startsWith('mi-');
const managedInstance = (node: NodeId) =>
  ({ ResourceType: 'ManagedInstance', ResourceId: node }) as const;
const withoutPath = (name: string | undefined): string | undefined => name?.split('/').at(-1);

/** Administrative operations on the machines of one site, both EC2 and hybrid. */
export class MachineSetup {
  readonly #clients: SetupClients;
  readonly #clock: Clock;

  constructor(clients: SetupClients, clock: Clock) {
    this.#clients = clients;
    this.#clock = clock;
  }

  /** Repeats a request while it fails with the error by which a service rejects an unknown role. */
  #withNewRole<T>(errorName: string, request: () => Promise<T>): Promise<T> {
    const wait = { clock: this.#clock, limitMs: propagationMs, everyMs: retryEveryMs };
    return retry(wait, request, (error) => (error as Error).name !== errorName);
  }

  async #findAgent(Key: string, value: string): Promise<InstanceInformation | undefined> {
    const response = await this.#clients.ssm.send(
      new DescribeInstanceInformationCommand({ Filters: [{ Key, Values: [value] }] }),
    );
    return response.InstanceInformationList?.[0];
  }

  /** The version of the node's SSM agent, or undefined if it is offline. */
  async agentVersion(node: NodeId): Promise<string | undefined> {
    const agent = await this.#findAgent('InstanceIds', node);
    return agent?.PingStatus === 'Online' ? agent.AgentVersion : undefined;
  }

  /** Undefined when this site has no such machine. */
  async find(node: NodeId): Promise<FoundMachine | undefined> {
    const { ec2, ssm, iam } = this.#clients;
    if (isHybrid(node)) {
      const agent = await this.#findAgent('InstanceIds', node);
      if (!agent) return undefined;
      const { TagList } = await ssm.send(new ListTagsForResourceCommand(managedInstance(node)));
      return {
        role: withoutPath(agent.IamRole),
        stack: TagList?.find(({ Key }) => Key === tagKey)?.Value,
      };
    }
    const response = await ec2
      .send(new DescribeInstancesCommand({ InstanceIds: [node] }))
      .catch((error: Error) => {
        if (!error.name.startsWith('InvalidInstanceID')) throw error;
      });
    const instance = response?.Reservations?.[0]?.Instances?.[0];
    if (!instance || instance.State?.Name === 'terminated') return undefined;
    const InstanceProfileName = withoutPath(instance.IamInstanceProfile?.Arn);
    const profile =
      InstanceProfileName === undefined
        ? undefined
        : await iam.send(new GetInstanceProfileCommand({ InstanceProfileName }));
    return {
      role: profile?.InstanceProfile?.Roles?.[0]?.RoleName,
      stack: instance.Tags?.find(({ Key }) => Key === tagKey)?.Value,
    };
  }

  /** Undefined if EC2 does not describe the instance. Never throws. */
  async readStopLoss(node: NodeId): Promise<StopLoss | undefined> {
    return (await new Power({ client: this.#clients.ec2 }).previewStop(node))?.loss;
  }

  async attachProfile(node: NodeId, name: string): Promise<void> {
    const input = { InstanceId: node, IamInstanceProfile: { Name: name } };
    await this.#withNewRole('InvalidParameterValue', () =>
      this.#clients.ec2.send(new AssociateIamInstanceProfileCommand(input)),
    );
  }

  async attachPolicy(RoleName: string, PolicyArn: string): Promise<void> {
    await this.#clients.iam.send(new AttachRolePolicyCommand({ RoleName, PolicyArn }));
  }

  /** Detaches the instance profile, or deregisters a hybrid node. */
  async removeRole(node: NodeId): Promise<void> {
    const { ec2, ssm } = this.#clients;
    if (isHybrid(node)) {
      await ssm.send(new DeregisterManagedInstanceCommand({ InstanceId: node }));
      return;
    }
    const Filters = [
      { Name: 'instance-id', Values: [node] },
      { Name: 'state', Values: ['associated'] },
    ];
    const { IamInstanceProfileAssociations: associations = [] } = await ec2.send(
      new DescribeIamInstanceProfileAssociationsCommand({ Filters }),
    );
    for (const { AssociationId } of associations) {
      await ec2.send(new DisassociateIamInstanceProfileCommand({ AssociationId }));
    }
  }

  async tag(node: NodeId, stack: string): Promise<void> {
    const { ec2, ssm } = this.#clients;
    const Tags = [{ Key: tagKey, Value: stack }];
    if (isHybrid(node))
      await ssm.send(new AddTagsToResourceCommand({ ...managedInstance(node), Tags }));
    else await ec2.send(new CreateTagsCommand({ Resources: [node], Tags }));
  }

  async untag(node: NodeId): Promise<void> {
    const { ec2, ssm } = this.#clients;
    if (isHybrid(node)) {
      await ssm.send(
        new RemoveTagsFromResourceCommand({ ...managedInstance(node), TagKeys: [tagKey] }),
      );
    } else {
      await ec2.send(new DeleteTagsCommand({ Resources: [node], Tags: [{ Key: tagKey }] }));
    }
  }

  async #listActivations(name: string): Promise<string[]> {
    const { ssm } = this.#clients;
    const earlier: string[] = [];
    for await (const page of paginateDescribeActivations(
      { client: ssm },
      { Filters: [{ FilterKey: 'DefaultInstanceName', FilterValues: [name] }] },
    )) {
      earlier.push(
        ...(page.ActivationList ?? [])
          .filter((activation) => activation.DefaultInstanceName === name)
          .flatMap((activation) => activation.ActivationId ?? []),
      );
    }
    return earlier;
  }

  /** The machine that has registered with an activation of this name. */
  async findRegistered(name: string): Promise<NodeId | undefined> {
    for (const activation of await this.#listActivations(name)) {
      const agent = await this.#findAgent('ActivationIds', activation);
      if (agent) return nodeId.parse(agent.InstanceId);
    }
    return undefined;
  }

  /**
   * Replaces the earlier activations of this name, because SSM shows a code only once. That
   * deregisters no machine.
   */
  async activate(name: string, role: string): Promise<HybridActivation> {
    const { ssm } = this.#clients;
    for (const ActivationId of await this.#listActivations(name)) {
      await ssm.send(new DeleteActivationCommand({ ActivationId }));
    }
    const input = { DefaultInstanceName: name, IamRole: role, RegistrationLimit: 1 };
    const { ActivationId: id = '', ActivationCode: code = '' } = await this.#withNewRole(
      'ValidationException',
      () => ssm.send(new CreateActivationCommand(input)),
    );
    return { id, code };
  }
}
