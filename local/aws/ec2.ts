import { durationMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';
import { type MachineRecord, type Machines, recordOf } from '../machines.ts';
import { ServiceError, textOf, type Service } from './server.ts';

/**
 * EC2: as much of it as Baton calls, and no kinder. An order takes its time, what is shown is of a
 * while ago, a dry run looks at nothing of the instance, and some instances cannot be stopped, or
 * keep their memory when they are.
 */

export type InstanceState = 'pending' | 'running' | 'stopping' | 'stopped' | 'terminated';

/** How an instance was launched, where it is no plain one on demand with an EBS root. */
export interface Launched {
  readonly hibernates?: boolean;
  /** Stop protection. */
  readonly protected?: boolean;
  readonly instanceStore?: boolean;
  readonly spot?: {
    readonly type: 'one-time' | 'persistent';
    readonly interruption: 'stop' | 'hibernate' | 'terminate';
  };
  /** Its Auto Scaling group. */
  readonly group?: string;
  /** Why it was stopped, when it was not by an order to EC2. */
  readonly reason?: string;
}

export interface Ec2Options {
  readonly machines: Machines;
  readonly clock: Clock;
  /** `stopped` comes only after the machine is really down and so much time has passed. */
  readonly settleMs: number;
  /** How old the view of DescribeInstances is. Answers to orders are of now. */
  readonly lagMs?: number;
  readonly launched?: Readonly<Record<string, Launched>>;
}

/** The instances behind the API: machines of the local cloud, or those of the simulator. */
export interface Instances {
  has(id: string): boolean;
  /** Starts to stop the instance. The states in the result are never stale. */
  stop(id: string): { previous: InstanceState; current: InstanceState };
  /** What DescribeInstances shows, which may be stale. */
  view(id: string): Launched & Partial<MachineRecord> & { state: InstanceState };
}

const requestOf = (id: string): string => id.replace(/^i-/, 'sir-');

/** Why a real order is refused that a dry run lets pass. */
const refusalOf = (id: string, state: InstanceState, of: Launched): ServiceError | null => {
  if (state === 'terminated') {
    return new ServiceError(
      'IncorrectInstanceState',
      `The instance '${id}' is not in a state from which it can be stopped.`,
    );
  }
  if (of.protected) {
    return new ServiceError(
      'OperationNotPermitted',
      `The instance '${id}' may not be stopped. Modify its 'disableApiStop' attribute.`,
    );
  }
  if (of.instanceStore) {
    return new ServiceError(
      'UnsupportedOperation',
      `The instance '${id}' does not have an 'ebs' root device type.`,
    );
  }
  if (of.spot?.type === 'one-time') {
    return new ServiceError(
      'UnsupportedOperation',
      `The instance '${id}' is of a one-time Spot request.`,
    );
  }
  return null;
};

const requireInstance = (instances: Instances, id: string): void => {
  if (!id.startsWith('i-') || !instances.has(id)) {
    throw new ServiceError('InvalidInstanceID.NotFound', `The instance ID '${id}' does not exist`);
  }
};

const describeInstance = (id: string, view: ReturnType<Instances['view']>): object => {
  const { state, reason, role } = view;
  const tags = Object.entries({ baton: view.tag, 'aws:autoscaling:groupName': view.group });
  return {
    InstanceId: id,
    State: { Name: state },
    IamInstanceProfile: role && { Arn: `arn:aws:iam::${view.account}:instance-profile/${role}` },
    RootDeviceType: view.instanceStore ? 'instance-store' : 'ebs',
    HibernationOptions: { Configured: view.hibernates === true },
    ...(reason && state !== 'running' && { StateReason: { Code: reason, Message: reason } }),
    ...(view.spot && { InstanceLifecycle: 'spot', SpotInstanceRequestId: requestOf(id) }),
    Tags: tags.flatMap(([Key, Value]) => (Value === undefined ? [] : { Key, Value })),
  };
};

/** StopInstances and DescribeInstances, in the shapes of the SDK. */
export const serveInstances = (
  instances: Instances,
  action: string,
  { InstanceIds: ids = [], DryRun }: { InstanceIds?: readonly string[]; DryRun?: boolean },
): object => {
  if (ids.length === 0) throw new ServiceError('MissingParameter', 'InstanceId is missing');
  for (const id of ids) requireInstance(instances, id);
  if (action === 'DescribeInstances') {
    return {
      Reservations: ids.map((id) => ({ Instances: [describeInstance(id, instances.view(id))] })),
    };
  }
  if (action !== 'StopInstances') {
    throw new ServiceError('InvalidAction', `ec2:${action} is not served here`);
  }
  if (DryRun) {
    throw new ServiceError(
      'DryRunOperation',
      'Request would have succeeded, but DryRun flag is set.',
    );
  }
  return {
    StoppingInstances: ids.map((id) => {
      const { previous, current } = instances.stop(id);
      return { InstanceId: id, PreviousState: { Name: previous }, CurrentState: { Name: current } };
    }),
  };
};

/** Other elements have the SDK's name with a lower-case first letter. */
const xmlNames: Readonly<Record<string, string>> = {
  Reservations: 'reservationSet',
  Instances: 'instancesSet',
  StoppingInstances: 'instancesSet',
  SpotInstanceRequests: 'spotInstanceRequestSet',
  State: 'instanceState',
  Tags: 'tagSet',
};

const toXml = (value: unknown): string => {
  if (Array.isArray(value)) return value.map((item) => `<item>${toXml(item)}</item>`).join('');
  if (typeof value !== 'object' || value === null) return String(value);
  return Object.entries(value)
    .filter(([, field]) => field !== undefined)
    .map(([key, field]) => {
      const name = xmlNames[key] ?? key.charAt(0).toLowerCase() + key.slice(1);
      return `<${name}>${toXml(field)}</${name}>`;
    })
    .join('');
};

class LocalEc2 implements Instances {
  readonly #options: Ec2Options;
  readonly #stopping = new Set<string>();
  readonly #ordered = new Set<string>();
  /** Each change of a state, when it was first met. */
  readonly #seen = new Map<
    string,
    { readonly atMs: MonotonicMs; readonly state: InstanceState }[]
  >();

  constructor(options: Ec2Options) {
    this.#options = options;
  }

  has(id: string): boolean {
    return this.#options.machines.get(id) !== undefined;
  }

  #launchedOf(id: string): Launched {
    return this.#options.launched?.[id] ?? {};
  }

  #stateOf(id: string): InstanceState {
    const machine = this.#options.machines.get(id);
    const state = this.#stopping.has(id) ? 'stopping' : (machine?.state() ?? 'terminated');
    const seen = this.#seen.get(id) ?? [];
    this.#seen.set(id, seen);
    if (seen.at(-1)?.state !== state) seen.push({ atMs: this.#options.clock.monotonicMs(), state });
    return state;
  }

  /** As it was a while ago; of an instance that was not known then, its first state. */
  #viewOf(id: string): InstanceState {
    const now = this.#stateOf(id);
    const untilMs = this.#options.clock.monotonicMs() - (this.#options.lagMs ?? 0);
    const seen = this.#seen.get(id) ?? [];
    return (seen.findLast(({ atMs }) => atMs <= untilMs) ?? seen[0])?.state ?? now;
  }

  stop(id: string): ReturnType<Instances['stop']> {
    const before = this.#stateOf(id);
    const refusal = refusalOf(id, before, this.#launchedOf(id));
    if (refusal) throw refusal;
    if (before === 'running') {
      this.#stopping.add(id);
      this.#ordered.add(id);
      const settled = (): void => {
        this.#stopping.delete(id);
        this.#stateOf(id);
      };
      void this.#options.machines
        .get(id)
        ?.powerOff()
        .then(() => this.#options.clock.sleep(durationMs(this.#options.settleMs)))
        .then(settled, settled);
    }
    return { previous: before, current: this.#stateOf(id) };
  }

  view(id: string): ReturnType<Instances['view']> {
    return {
      ...(this.#ordered.has(id) && { reason: 'Client.UserInitiatedShutdown' }),
      ...this.#launchedOf(id),
      ...recordOf(this.#options.machines, id),
      state: this.#viewOf(id),
    };
  }

  #requests(input: Record<string, unknown>): object {
    const id = textOf(input, 'SpotInstanceRequestId.1').replace(/^sir-/, 'i-');
    const { spot } = this.#launchedOf(id);
    if (!spot) {
      throw new ServiceError(
        'InvalidSpotInstanceRequestID.NotFound',
        'The spot instance request ID does not exist',
      );
    }
    const request = {
      SpotInstanceRequestId: requestOf(id),
      Type: spot.type,
      InstanceInterruptionBehavior: spot.interruption,
    };
    return { SpotInstanceRequests: [request] };
  }

  handle(action: string, input: Record<string, unknown>): object {
    if (action === 'DescribeSpotInstanceRequests') return this.#requests(input);
    if (action === 'DescribeInstanceAttribute') {
      const id = textOf(input, 'InstanceId');
      requireInstance(this, id);
      if (input['Attribute'] !== 'disableApiStop') {
        throw new ServiceError('InvalidParameterValue', 'this attribute is not served here');
      }
      return { InstanceId: id, DisableApiStop: { Value: this.#launchedOf(id).protected === true } };
    }
    const ids = Object.keys(input).filter((key) => key.startsWith('InstanceId.'));
    return serveInstances(this, action, {
      InstanceIds: ids.map((key) => textOf(input, key)),
      DryRun: input['DryRun'] === 'true',
    });
  }
}

export const localEc2 = (options: Ec2Options): Service => {
  const ec2 = new LocalEc2(options);
  return {
    target: '2016-11-15',
    handle: async (action, input) => toXml(ec2.handle(action, input)),
  };
};
