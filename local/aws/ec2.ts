import { durationMs, type Clock, type SteadyMs } from '../../core/safety/time.ts';
import { type LocalMachine, type Machines, recordOf } from '../machines.ts';
import { ServiceError, textOf, type Service } from './server.ts';

/**
 * EC2: as much of it as Baton calls, and no kinder. An order takes its time, what is shown is of a
 * while ago, a dry run looks at nothing of the instance, and some instances cannot be stopped, or
 * keep their memory when they are.
 */

type InstanceState = 'running' | 'stopping' | 'stopped' | 'terminated';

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

const instanceIds = (input: Record<string, unknown>): string[] =>
  Object.entries(input)
    .filter(([key]) => key.startsWith('InstanceId.'))
    .map(([, value]) => String(value));

const item = (...parts: string[]): string => `<item>${parts.join('')}</item>`;
const tag = (name: string, value: string | boolean): string =>
  `<${name}>${String(value)}</${name}>`;
const named = (name: string, state: string): string => tag(name, tag('name', state));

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

class LocalEc2 {
  readonly #options: Ec2Options;
  readonly #stopping = new Set<string>();
  readonly #ordered = new Set<string>();
  /** Each change of a state, when it was first met. */
  readonly #seen = new Map<string, { readonly atMs: SteadyMs; readonly state: InstanceState }[]>();

  constructor(options: Ec2Options) {
    this.#options = options;
  }

  #machineOf(id: string): LocalMachine {
    const machine = id.startsWith('i-') ? this.#options.machines.get(id) : undefined;
    if (!machine) {
      throw new ServiceError(
        'InvalidInstanceID.NotFound',
        `The instance ID '${id}' does not exist`,
      );
    }
    return machine;
  }

  #launchedOf(id: string): Launched {
    return this.#options.launched?.[id] ?? {};
  }

  #stateOf(id: string): InstanceState {
    const machine = this.#machineOf(id);
    const state = this.#stopping.has(id) ? 'stopping' : machine.state();
    const seen = this.#seen.get(id) ?? [];
    this.#seen.set(id, seen);
    if (seen.at(-1)?.state !== state) seen.push({ atMs: this.#options.clock.steadyMs(), state });
    return state;
  }

  /** As it was a while ago; of an instance that was not known then, its first state. */
  #viewOf(id: string): InstanceState {
    const now = this.#stateOf(id);
    const untilMs = this.#options.clock.steadyMs() - (this.#options.lagMs ?? 0);
    const seen = this.#seen.get(id) ?? [];
    return (seen.findLast(({ atMs }) => atMs <= untilMs) ?? seen[0])?.state ?? now;
  }

  #stop(id: string): string {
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
      void this.#machineOf(id)
        .powerOff()
        .then(() => this.#options.clock.sleep(durationMs(this.#options.settleMs)))
        .then(settled, settled);
    }
    return item(
      tag('instanceId', id),
      named('previousState', before),
      named('currentState', this.#stateOf(id)),
    );
  }

  #describe(id: string): string {
    const state = this.#viewOf(id);
    const of = this.#launchedOf(id);
    const reason = of.reason ?? (this.#ordered.has(id) ? 'Client.UserInitiatedShutdown' : '');
    const { account, role, tag: baton } = recordOf(this.#options.machines, id);
    const tags = Object.entries({
      ...(baton === undefined ? {} : { baton }),
      ...(of.group === undefined ? {} : { 'aws:autoscaling:groupName': of.group }),
    });
    const instance = [
      tag('instanceId', id),
      named('instanceState', state),
      ...(role === undefined
        ? []
        : [
            tag(
              'iamInstanceProfile',
              tag('arn', `arn:aws:iam::${account}:instance-profile/${role}`),
            ),
          ]),
      tag('rootDeviceType', of.instanceStore ? 'instance-store' : 'ebs'),
      tag('hibernationOptions', tag('configured', of.hibernates === true)),
      ...(reason === '' || state === 'running'
        ? []
        : [tag('stateReason', tag('code', reason) + tag('message', reason))]),
      ...(of.spot
        ? [tag('instanceLifecycle', 'spot'), tag('spotInstanceRequestId', requestOf(id))]
        : []),
      tag(
        'tagSet',
        tags.map(([key, value]) => item(tag('key', key), tag('value', value))).join(''),
      ),
    ];
    return item(tag('instancesSet', item(...instance)));
  }

  #requests(input: Record<string, unknown>): string {
    const id = textOf(input, 'SpotInstanceRequestId.1').replace(/^sir-/, 'i-');
    const { spot } = this.#launchedOf(id);
    if (!spot) {
      throw new ServiceError(
        'InvalidSpotInstanceRequestID.NotFound',
        'The spot instance request ID does not exist',
      );
    }
    const request = item(
      tag('spotInstanceRequestId', requestOf(id)),
      tag('type', spot.type),
      tag('instanceInterruptionBehavior', spot.interruption),
    );
    return tag('spotInstanceRequestSet', request);
  }

  handle(action: string, input: Record<string, unknown>): string {
    if (action === 'DescribeSpotInstanceRequests') return this.#requests(input);
    if (action === 'DescribeInstanceAttribute') {
      const id = textOf(input, 'InstanceId');
      this.#machineOf(id);
      if (input['Attribute'] !== 'disableApiStop') {
        throw new ServiceError('InvalidParameterValue', 'this attribute is not served here');
      }
      return (
        tag('instanceId', id) +
        tag('disableApiStop', tag('value', this.#launchedOf(id).protected === true))
      );
    }
    const ids = instanceIds(input);
    if (ids.length === 0) throw new ServiceError('MissingParameter', 'InstanceId is missing');
    if (action === 'StopInstances' && input['DryRun'] === 'true') {
      for (const id of ids) this.#machineOf(id);
      throw new ServiceError(
        'DryRunOperation',
        'Request would have succeeded, but DryRun flag is set.',
      );
    }
    if (action === 'StopInstances') {
      return tag('instancesSet', ids.map((id) => this.#stop(id)).join(''));
    }
    if (action === 'DescribeInstances') {
      return tag('reservationSet', ids.map((id) => this.#describe(id)).join(''));
    }
    throw new ServiceError('InvalidAction', `ec2:${action} is not served here`);
  }
}

export const localEc2 = (options: Ec2Options): Service => {
  const ec2 = new LocalEc2(options);
  return { target: '2016-11-15', handle: async (action, input) => ec2.handle(action, input) };
};
