import type { NamedSite } from '../../core/config/site.ts';
import { BatonError } from '../../core/errors.ts';
import type { Ec2StopResponse, ShownPower } from '../../core/failover/fencing/power-order.ts';
import type { PowerTest } from '../../core/fleet/fence-test.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Ec2InstanceState, PowerRequest } from '../../core/safety/power-proof.ts';
import { durationMs, elapsedMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';
import { isRefusalStatus } from './errors.ts';
import type { PowerSwitch } from './switch.ts';

/** The operations of the EC2 adapter. */
export interface Ec2Power {
  off(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<Ec2StopResponse>;
  on(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<void>;
  describe(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<Ec2InstanceState>;
  test(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<PowerTest>;
}

/** EC2 takes seconds to stop an instance, and throttles frequent requests. */
const minOrderIntervalMs = durationMs(1_000);

/** The last stop order for a node, and EC2's response: the state that it returned, or its error. */
interface Order {
  readonly termKey: string;
  readonly atMs: MonotonicMs;
  readonly response: string | Error;
  /** True if it was sent because EC2 described the instance as stopped. */
  readonly confirms: boolean;
  /** True if this order met the instance running. */
  readonly metRunning: boolean;
  /** True if an order in this term met the instance running. */
  readonly wasOn: boolean;
}

const shownPower: Readonly<Record<string, ShownPower>> = {
  pending: 'on',
  running: 'on',
  stopping: 'stopping',
  'shutting-down': 'stopping',
  stopped: 'off',
  terminated: 'off',
};

interface SdkError {
  readonly $metadata?: { readonly httpStatusCode?: number; readonly attempts?: number };
}

/** If the SDK has retried, an earlier attempt may have worked. */
const wasRefused = ({ cause }: Error): boolean => {
  const { httpStatusCode = 0, attempts = 1 } = (cause as SdkError | undefined)?.$metadata ?? {};
  return isRefusalStatus(httpStatusCode) && attempts === 1;
};

const mayHaveWorked = (response: Order['response'] | undefined): boolean =>
  response instanceof Error && !wasRefused(response);

/** After a try whose response was lost, a stop that is under way is taken to be Baton's own. */
const showsRunning = (
  { previous, wasRetried }: Ec2StopResponse,
  last: Order | undefined,
): boolean =>
  shownPower[previous] === 'on' ||
  (previous === 'stopping' && (wasRetried === true || mayHaveWorked(last?.response)));

/** If `stopped` would prove nothing, cutting the power would only cost signatures. */
const hibernationError = ({ validator, node }: PowerRequest): BatonError =>
  new BatonError(
    'PowerFailed',
    `Baton did not stop ${node}: it is set up to hibernate, so a stop would not prove that its key is gone`,
    {
      fix: `baton fence-test ${validator}`,
    },
  );

/** It may be set up to hibernate. Waiting loses little, because the proof needs a description too. */
const undescribedError = ({ validator, node }: PowerRequest): BatonError =>
  new BatonError('PowerFailed', `Baton did not stop ${node}, because EC2 did not describe it`, {
    fix: `baton fence-test ${validator}`,
  });

/**
 * Keyed by adapter, which lives as long as the Lambda instance. A switch is recreated for each
 * poll.
 */
const orders = new WeakMap<Ec2Power, Map<NodeId, Order>>();

/**
 * EC2 as a `PowerSwitch`. The instance id identifies the machine, so a response cannot be about
 * another one.
 *
 * EC2's description of an instance lags, usually by seconds and at worst by minutes. Its response
 * to a stop request does not: for a stopped instance, it returns that state. So the request is
 * repeated when the instance is described as stopped, which also stops one that was started
 * meanwhile.
 */
export const ec2Switch = (power: Ec2Power, clock: Clock, site?: NamedSite): PowerSwitch => {
  const lastOrders = orders.get(power) ?? new Map<NodeId, Order>();
  orders.set(power, lastOrders);
  const toTermKey = ({ validator, term }: PowerRequest): string => `${validator}/${term}`;
  const findLast = (request: PowerRequest): Order | undefined => {
    const last = lastOrders.get(request.node);
    return last?.termKey === toTermKey(request) ? last : undefined;
  };
  const findRecent = (request: PowerRequest): Order | undefined => {
    const last = findLast(request);
    return last && elapsedMs(last.atMs, clock.monotonicMs()) < minOrderIntervalMs
      ? last
      : undefined;
  };
  /**
   * Sends a stop order in this term, or returns the last one while it is recent. The first
   * order that confirms a stop is sent without waiting.
   */
  const order = async (
    request: PowerRequest,
    signal: AbortSignal,
    describedState: string,
    confirms = false,
  ): Promise<Order> => {
    const last = findLast(request);
    const atMs = clock.monotonicMs();
    const recent = findRecent(request);
    const needsConfirmation = confirms && last?.response === 'stopping' && !last.confirms;
    if (recent && !needsConfirmation) return recent;
    const result = await power
      .off(request.node, signal, site)
      .catch((error: unknown) => error as Error);
    const hasFailed = result instanceof Error;
    const metRunning = hasFailed ? shownPower[describedState] === 'on' : showsRunning(result, last);
    const sent: Order = {
      termKey: toTermKey(request),
      atMs,
      response: hasFailed ? result : result.current,
      confirms,
      metRunning,
      wasOn: metRunning || last?.wasOn === true,
    };
    lastOrders.set(request.node, sent);
    return sent;
  };
  return {
    off: async (request, signal, onOrder, announce) => {
      const { state, hibernates } = await power.describe(request.node, signal, site);
      // A terminated instance accepts no order, and has no power to cut.
      if (state === 'terminated') return true;
      if (state === 'unknown') throw undescribedError(request);
      if (hibernates) throw hibernationError(request);
      const isRepeat = findRecent(request) !== undefined;
      const withdraw = isRepeat ? undefined : await announce?.(shownPower[state] === 'on');
      const { response, metRunning } = await order(request, signal, state);
      if (response instanceof Error) {
        if (wasRefused(response)) await withdraw?.();
        throw response;
      }
      // The description was stale. Its record would let Baton undo an operator's stop.
      if (shownPower[state] === 'on' && response === 'stopped' && !metRunning) await withdraw?.();
      if (!isRepeat) onOrder?.(metRunning);
      return true;
    },
    wasOn: async (request) => findLast(request)?.wasOn === true,
    on: async ({ node }, signal) => {
      const { state } = await power.describe(node, signal, site);
      if (state === 'terminated' || state === 'shutting-down') return 'gone';
      if (state === 'running') return 'running';
      if (state === 'pending') return 'starting';
      if (state === 'stopping') return 'busy';
      // If the state is unknown, the order's own error names the cause.
      await power.on(node, signal, site);
      return 'started';
    },
    follow: async ({ node }, signal) =>
      shownPower[(await power.describe(node, signal, site)).state] ?? 'unknown',
    state: async (request, signal) => {
      const { node } = request;
      const described = await power.describe(node, signal, site);
      const lastResponse = findLast(request)?.response ?? null;
      const response =
        described.state === 'stopped' && lastResponse !== 'stopped'
          ? (await order(request, signal, described.state, true)).response
          : lastResponse;
      return {
        kind: 'ec2',
        node,
        instance: described,
        stopResponse: response instanceof Error ? null : response,
      };
    },
    test: ({ node }, signal) => power.test(node, signal, site),
  };
};
