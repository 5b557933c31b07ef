import { isSameSite, type Site } from '../../../core/config/site.ts';
import { type Service, ServiceError, getText } from '../../../local/aws/server.ts';
import { findResourcesByType, getCallSite } from '../../../local/aws/sites.ts';
import type { MachineRecord } from '../../../local/machines.ts';
import type { Resolved } from '../../../local/template/index.ts';
import type { Clock } from '../../../core/safety/time.ts';
import { randomHex, systemClock } from '../../../adapters/os/clock.ts';
import { xml } from './xml.ts';

/**
 * What an administrator changes in EC2, SSM and IAM: tags, instance profiles, activations and
 * attached policies.
 */

type Input = Record<string, unknown>;
/** An action that returns undefined passes the call on to the local cloud's service. */
type Actions = Record<string, (input: Input, site: Site) => unknown>;

/** The longest that an agent sleeps after it found no role. */
const agentSleepMs = 30 * 60_000;
/** How long EC2 and SSM reject a new role, counted from its first use. */
const propagationMs = 3_000;

export class Inventory {
  /** The machines whose operator restarts the SSM agent as soon as it has a role. */
  readonly restartsAgent = new Set<string>();
  readonly records = new Map<string, MachineRecord>();
  readonly attached = new Map<string, string[]>();
  readonly activations = new Map<
    string,
    Site & { name: string; role: string; code: string; node?: string }
  >();
  readonly #stacks: () => readonly Resolved[];
  readonly #clock: Clock;
  readonly #firstUsedMs = new Map<string, number>();

  constructor(stacks: () => readonly Resolved[], clock: Clock = systemClock) {
    this.#stacks = stacks;
    this.#clock = clock;
  }

  /** Simulates restarting a machine's SSM agent. Without a role, it goes back to sleep. */
  restartAgent(id: string): void {
    const record = this.records.get(id);
    if (record?.role !== undefined) this.records.set(id, { ...record, agentWakesMs: undefined });
  }

  #hasPropagated({ account }: Site, name: string): boolean {
    const key = `${account}/${name}`;
    const nowMs = this.#clock.monotonicMs();
    const firstUsedMs = this.#firstUsedMs.get(key) ?? nowMs;
    this.#firstUsedMs.set(key, firstUsedMs);
    return nowMs - firstUsedMs >= propagationMs;
  }

  /** Simulates running the printed registration command on a machine. */
  register(command: string, node: string): void {
    const [, code, id = '', region] =
      /-register -y -code (\S+) -id (\S+) -region ([\w-]+)/.exec(command) ?? [];
    const found = this.activations.get(id);
    if (!found || found.code !== code || found.region !== region || found.node) {
      throw new Error('InvalidActivation');
    }
    found.node = node;
    this.records.set(node, { account: found.account, region: found.region, role: found.role });
  }

  #at(site: Site, id: unknown): MachineRecord {
    const found = this.records.get(String(id));
    if (!found || !isSameSite(found, site)) {
      throw new ServiceError('InvalidInstanceID.NotFound', String(id));
    }
    return found;
  }

  #change(site: Site, id: unknown, change: Partial<MachineRecord>): void {
    this.records.set(String(id), { ...this.#at(site, id), ...change });
  }

  #existing({ account }: Site, type: string, name: string): string {
    if (
      findResourcesByType(
        this.#stacks().filter((stack) => stack.account === account),
        `AWS::IAM::${type}`,
      ).has(name)
    ) {
      return name;
    }
    throw new ServiceError('NoSuchEntity', `${type} ${name}`);
  }

  readonly #writes: Actions = {
    CreateTags: (input, site) =>
      this.#change(site, input['ResourceId.1'], { tag: getText(input, 'Tag.1.Value') }),
    DeleteTags: (input, site) => this.#change(site, input['ResourceId.1'], { tag: undefined }),
    AddTagsToResource: (input, site) =>
      this.#change(site, input['ResourceId'], {
        tag: (input['Tags'] as { Value: string }[])[0]?.Value,
      }),
    RemoveTagsFromResource: (input, site) =>
      this.#change(site, input['ResourceId'], { tag: undefined }),
    AssociateIamInstanceProfile: (input, site) => {
      if (this.#at(site, input['InstanceId']).role) {
        throw new ServiceError('IncorrectState', 'There is an existing association');
      }
      const id = getText(input, 'InstanceId');
      const name = getText(input, 'IamInstanceProfile.Name');
      const role = this.#existing(site, 'InstanceProfile', name);
      if (!this.#hasPropagated(site, role)) {
        throw new ServiceError('InvalidParameterValue', 'Invalid IAM Instance Profile name');
      }
      this.#change(site, id, { role, agentWakesMs: this.#clock.monotonicMs() + agentSleepMs });
      if (this.restartsAgent.has(id)) this.restartAgent(id);
    },
    DisassociateIamInstanceProfile: (input, site) =>
      this.#change(site, getText(input, 'AssociationId').replace('iip-assoc-', ''), {
        role: undefined,
      }),
    DeregisterManagedInstance: (input, site) =>
      this.#at(site, input['InstanceId']) && this.records.delete(getText(input, 'InstanceId')),
    DeleteActivation: (input) => this.activations.delete(getText(input, 'ActivationId')),
    AttachRolePolicy: (input, site) =>
      this.attached.set(getText(input, 'RoleName'), [
        this.#existing(site, 'ManagedPolicy', getText(input, 'PolicyArn')),
      ]),
  };

  readonly #answers: Actions = {
    DescribeIamInstanceProfileAssociations: (input) =>
      xml(
        {
          iamInstanceProfileAssociationSet: [
            { associationId: `iip-assoc-${getText(input, 'Filter.1.Value.1')}` },
          ],
        },
        'item',
      ),
    GetInstanceProfile: (input) =>
      xml({ InstanceProfile: { Roles: [{ RoleName: input['InstanceProfileName'] }] } }),
    ListTagsForResource: (input, site) => ({
      TagList: [this.#at(site, input['ResourceId']).tag].flatMap((Value) =>
        Value ? [{ Key: 'baton', Value }] : [],
      ),
    }),
    CreateActivation: (input, site) => {
      if (!this.#hasPropagated(site, getText(input, 'IamRole'))) {
        throw new ServiceError('ValidationException', 'Nonexistent role');
      }
      const ActivationId = randomHex(16);
      const code = randomHex(10);
      this.activations.set(ActivationId, {
        ...site,
        code,
        name: getText(input, 'DefaultInstanceName'),
        role: this.#existing(site, 'Role', getText(input, 'IamRole')),
      });
      return { ActivationId, ActivationCode: code };
    },
    DescribeActivations: (_, site) => ({
      ActivationList: [...this.activations]
        .filter(([, item]) => isSameSite(item, site))
        .map(([ActivationId, { name }]) => ({ ActivationId, DefaultInstanceName: name })),
    }),
    DescribeInstanceInformation: (input) => {
      const [{ Key, Values }] = input['Filters'] as [{ Key: string; Values: [string] }];
      const InstanceId = this.activations.get(Values[0])?.node ?? '';
      return Key === 'ActivationIds'
        ? { InstanceInformationList: this.records.has(InstanceId) ? [{ InstanceId }] : [] }
        : undefined;
    },
  };

  services(own: readonly Service[]): Service[] {
    return ['2016-11-15', 'AmazonSSM', '2010-05-08'].map((target) => ({
      target,
      handle: async (action, input, caller) => {
        const site = getCallSite(caller);
        const write = this.#writes[action];
        if (!write) {
          return (
            this.#answers[action]?.(input, site) ??
            own.find((service) => service.target === target)?.handle(action, input, caller)
          );
        }
        write(input, site);
        return target === 'AmazonSSM' ? {} : '';
      },
    }));
  }
}
