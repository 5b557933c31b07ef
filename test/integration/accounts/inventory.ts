import { isSameSite, type Site } from '../../../core/config/site.ts';
import { type Service, ServiceError, getText } from '../../../local/aws/server.ts';
import { findResourcesByType, getCallSite } from '../../../local/aws/sites.ts';
import type { MachineRecord } from '../../../local/machines.ts';
import type { Resolved } from '../../../local/template/index.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import { xml } from './xml.ts';

/**
 * What an administrator changes in EC2, SSM and IAM: tags, instance profiles, activations and
 * attached policies.
 */

type Input = Record<string, unknown>;
/** An action that returns undefined passes the call on to the local cloud's service. */
type Actions = Record<string, (input: Input, site: Site) => unknown>;

export class Inventory {
  readonly records = new Map<string, MachineRecord>();
  readonly attached = new Map<string, string[]>();
  readonly activations = new Map<
    string,
    Site & { name: string; role: string; code: string; node?: string }
  >();
  readonly #stacks: () => readonly Resolved[];

  constructor(stacks: () => readonly Resolved[]) {
    this.#stacks = stacks;
  }

  /** Simulates running the printed registration command on a machine. */
  register(command: string, node: string): void {
    const [, code, id = '', region] =
      /-activation-code '(\S+)' -activation-id (\S+) -region ([\w-]+)/.exec(command) ?? [];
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
      this.#change(site, input['InstanceId'], {
        role: this.#existing(site, 'InstanceProfile', getText(input, 'IamInstanceProfile.Name')),
      });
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
