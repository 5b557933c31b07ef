import { durationMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';
import { type MachineRecord, type Machines, getMachineRecord } from '../machines.ts';
import { ServiceError, getText, type Service } from './server.ts';

/**
 * A fake of the EC2 calls that Baton makes, as strict as the real service. A stop takes time,
 * descriptions lag, and a dry run does not inspect the instance. Some instances cannot be stopped,
 * or keep their memory when they are.
 */

export type InstanceState = 'pending' | 'running' | 'stopping' | 'stopped' | 'terminated';

const localDisksByType = {
  'm7i.large': false,
  'm6id.large': true,
  'i4i.large': true,
  'i4i.metal': true,
  'x8g.large': false,
};
const defaultType = 'm7i.large';

/** A stop erases them, and a reboot does not. */
export const hasLocalDisks = ({ type = defaultType }: Launched): boolean => localDisksByType[type];

/** How an instance was launched, if it is not a plain on-demand one with an EBS root. */
export interface Launched {
  readonly type?: keyof typeof localDisksByType;
  /** A stop releases an `assigned` public address. */
  readonly address?: 'assigned' | 'elastic';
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
  /** Why it stopped, if not through StopInstances. */
  readonly reason?: string;
}

export interface Ec2Options {
  readonly machines: Machines;
  readonly clock: Clock;
  /** The state becomes `stopped` this long after the machine is really down. */
  readonly settleMs: number;
  /** How far DescribeInstances lags. Responses to stop requests are always current. */
  readonly lagMs?: number;
  readonly launched?: Readonly<Record<string, Launched>>;
  readonly eraseLocalDisks?: (id: string) => void;
}

/** The instances behind the API: machines of the local cloud, or those of the simulator. */
export interface Instances {
  has(id: string): boolean;
  /** Starts to stop the instance. The states in the result are never stale. */
  stop(id: string): { previous: InstanceState; current: InstanceState };
  /** Starts to boot the instance, if it is stopped. */
  start(id: string): { previous: InstanceState; current: InstanceState };
  /** What DescribeInstances shows, which may be stale. */
  view(id: string): Launched & Partial<MachineRecord> & { state: InstanceState; stops?: number };
}

const toSpotRequestId = (id: string): string => id.replace(/^i-/, 'sir-');

/** The error for a real stop request that a dry run would not report. */
const findStopError = (
  id: string,
  state: InstanceState,
  launched: Launched,
): ServiceError | null => {
  if (state === 'terminated') {
    return new ServiceError(
      'IncorrectInstanceState',
      `The instance '${id}' is not in a state from which it can be stopped.`,
    );
  }
  if (launched.protected) {
    return new ServiceError(
      'OperationNotPermitted',
      `The instance '${id}' may not be stopped. Modify its 'disableApiStop' attribute.`,
    );
  }
  if (launched.instanceStore) {
    return new ServiceError(
      'UnsupportedOperation',
      `The instance '${id}' does not have an 'ebs' root device type.`,
    );
  }
  if (launched.spot?.type === 'one-time') {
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

const describeAddress = ({
  address,
  state,
  account,
  stops = 0,
}: ReturnType<Instances['view']>): object | undefined => {
  if (address === 'elastic')
    return { IpOwnerId: account ?? '123456789012', PublicIp: '198.51.100.1' };
  if (address === undefined || state === 'stopped' || state === 'terminated') return undefined;
  return { IpOwnerId: 'amazon', PublicIp: `203.0.113.${stops + 1}` };
};

const describeType = (type: string): object => {
  const hasDisks = new Map(Object.entries(localDisksByType)).get(type);
  if (hasDisks === undefined)
    throw new ServiceError('InvalidInstanceType', `${type} does not exist`);
  return { InstanceType: type, InstanceStorageSupported: hasDisks };
};

const describeInstance = (id: string, view: ReturnType<Instances['view']>): object => {
  const { state, reason, role } = view;
  const tags = Object.entries({ baton: view.tag, 'aws:autoscaling:groupName': view.group });
  return {
    InstanceId: id,
    State: { Name: state },
    InstanceType: view.type ?? defaultType,
    NetworkInterfaces: [{ Association: describeAddress(view) }],
    IamInstanceProfile: role && { Arn: `arn:aws:iam::${view.account}:instance-profile/${role}` },
    RootDeviceType: view.instanceStore ? 'instance-store' : 'ebs',
    HibernationOptions: { Configured: view.hibernates === true },
    ...(reason && state !== 'running' && { StateReason: { Code: reason, Message: reason } }),
    ...(view.spot && { InstanceLifecycle: 'spot', SpotInstanceRequestId: toSpotRequestId(id) }),
    Tags: tags.flatMap(([Key, Value]) => (Value === undefined ? [] : { Key, Value })),
  };
};

const startInstance = (instances: Instances, id: string): object => {
  const { previous, current } = instances.start(id);
  if (previous === 'stopping' || previous === 'terminated') {
    throw new ServiceError(
      'IncorrectInstanceState',
      `The instance '${id}' is not in a state from which it can be started.`,
    );
  }
  return { InstanceId: id, PreviousState: { Name: previous }, CurrentState: { Name: current } };
};

/** Starts, stops and describes instances and their types, in the shapes of the SDK. */
export const serveInstances = (
  instances: Instances,
  action: string,
  {
    InstanceIds: ids = [],
    InstanceTypes: types = [],
    DryRun,
  }: { InstanceIds?: readonly string[]; InstanceTypes?: readonly string[]; DryRun?: boolean },
): object => {
  if (action === 'DescribeInstanceTypes') return { InstanceTypes: types.map(describeType) };
  if (ids.length === 0) throw new ServiceError('MissingParameter', 'InstanceId is missing');
  for (const id of ids) requireInstance(instances, id);
  if (action === 'DescribeInstances') {
    return {
      Reservations: ids.map((id) => ({ Instances: [describeInstance(id, instances.view(id))] })),
    };
  }
  if (action === 'StartInstances') {
    return { StartingInstances: ids.map((id) => startInstance(instances, id)) };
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
  StartingInstances: 'instancesSet',
  StoppingInstances: 'instancesSet',
  SpotInstanceRequests: 'spotInstanceRequestSet',
  InstanceTypes: 'instanceTypeSet',
  NetworkInterfaces: 'networkInterfaceSet',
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
  /** The instances that are stopping or starting. */
  readonly #changing = new Map<string, 'stopping' | 'pending'>();
  readonly #stops = new Map<string, number>();
  /** Each state change, with the time when it was first observed. */
  readonly #history = new Map<
    string,
    { readonly atMs: MonotonicMs; readonly state: InstanceState }[]
  >();

  constructor(options: Ec2Options) {
    this.#options = options;
  }

  has(id: string): boolean {
    return this.#options.machines.get(id) !== undefined;
  }

  #getLaunched(id: string): Launched {
    return this.#options.launched?.[id] ?? {};
  }

  #getState(id: string): InstanceState {
    const machine = this.#options.machines.get(id);
    const state = this.#changing.get(id) ?? machine?.state() ?? 'terminated';
    const history = this.#history.get(id) ?? [];
    this.#history.set(id, history);
    if (history.at(-1)?.state !== state)
      history.push({ atMs: this.#options.clock.monotonicMs(), state });
    return state;
  }

  /** The state `lagMs` ago, or the first known state if the instance is newer than that. */
  #getLaggedState(id: string): InstanceState {
    const now = this.#getState(id);
    const untilMs = this.#options.clock.monotonicMs() - (this.#options.lagMs ?? 0);
    const history = this.#history.get(id) ?? [];
    return (history.findLast(({ atMs }) => atMs <= untilMs) ?? history[0])?.state ?? now;
  }

  stop(id: string): ReturnType<Instances['stop']> {
    const previous = this.#getState(id);
    const refusal = findStopError(id, previous, this.#getLaunched(id));
    if (refusal) throw refusal;
    if (previous === 'running') {
      this.#changing.set(id, 'stopping');
      this.#stops.set(id, (this.#stops.get(id) ?? 0) + 1);
      const settled = (): void => {
        if (hasLocalDisks(this.#getLaunched(id))) this.#options.eraseLocalDisks?.(id);
        this.#changing.delete(id);
        this.#getState(id);
      };
      void this.#options.machines
        .get(id)
        ?.powerOff()
        .then(() => this.#options.clock.sleep(durationMs(this.#options.settleMs)))
        .then(settled, settled);
    }
    return { previous, current: this.#getState(id) };
  }

  start(id: string): ReturnType<Instances['start']> {
    const previous = this.#getState(id);
    const machine = this.#options.machines.get(id);
    if (previous === 'stopped') {
      if (!machine?.boot) throw new ServiceError('InsufficientInstanceCapacity', 'It cannot boot.');
      this.#changing.set(id, 'pending');
      const settled = (): void => {
        this.#changing.delete(id);
        this.#getState(id);
      };
      void machine.boot().then(settled, settled);
    }
    return { previous, current: this.#getState(id) };
  }

  view(id: string): ReturnType<Instances['view']> {
    return {
      ...(this.#stops.has(id) && { reason: 'Client.UserInitiatedShutdown' }),
      ...this.#getLaunched(id),
      ...getMachineRecord(this.#options.machines, id),
      stops: this.#stops.get(id) ?? 0,
      state: this.#getLaggedState(id),
    };
  }

  #requests(input: Record<string, unknown>): object {
    const id = getText(input, 'SpotInstanceRequestId.1').replace(/^sir-/, 'i-');
    const { spot } = this.#getLaunched(id);
    if (!spot) {
      throw new ServiceError(
        'InvalidSpotInstanceRequestID.NotFound',
        'The spot instance request ID does not exist',
      );
    }
    const request = {
      SpotInstanceRequestId: toSpotRequestId(id),
      Type: spot.type,
      InstanceInterruptionBehavior: spot.interruption,
    };
    return { SpotInstanceRequests: [request] };
  }

  handle(action: string, input: Record<string, unknown>): object {
    if (action === 'DescribeSpotInstanceRequests') return this.#requests(input);
    if (action === 'DescribeInstanceAttribute') {
      const id = getText(input, 'InstanceId');
      requireInstance(this, id);
      if (input['Attribute'] !== 'disableApiStop') {
        throw new ServiceError('InvalidParameterValue', 'this attribute is not served here');
      }
      return {
        InstanceId: id,
        DisableApiStop: { Value: this.#getLaunched(id).protected === true },
      };
    }
    const getList = (name: string): string[] =>
      Object.keys(input)
        .filter((key) => key.startsWith(`${name}.`))
        .map((key) => getText(input, key));
    return serveInstances(this, action, {
      InstanceIds: getList('InstanceId'),
      InstanceTypes: getList('InstanceType'),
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
