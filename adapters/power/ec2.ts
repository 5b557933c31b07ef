import type { NamedSite } from '../../core/config/site.ts';
import { BatonError } from '../../core/errors.ts';
import type { PowerTest } from '../../core/fleet/fence-test.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Ec2InstanceState, PowerRequest } from '../../core/safety/power-proof.ts';
import { durationMs, elapsedMs, type Clock, type SteadyMs } from '../../core/safety/time.ts';
import type { PowerSwitch } from './switch.ts';

/** What EC2's adapter can do. */
export interface Ec2Power {
  /** @returns the state in EC2's own answer to the order. */
  off(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<string>;
  look(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<Ec2InstanceState>;
  test(node: NodeId, signal?: AbortSignal, site?: NamedSite): Promise<PowerTest>;
}

/** EC2 takes seconds to stop a machine, and refuses who asks too often. */
const betweenOrdersMs = durationMs(1_000);

/** The last order of a node, and what EC2 answered: the state that it named, or its refusal. */
interface Order {
  readonly of: string;
  readonly atMs: SteadyMs;
  readonly answer: string | Error;
  /** It was given because EC2 showed the instance as stopped. */
  readonly confirms: boolean;
}

/** To cut the power of a machine whose `stopped` proves nothing would only cost its signatures. */
const leftAlone = ({ validator, node }: PowerRequest): BatonError =>
  new BatonError(
    'PowerFailed',
    `${node} was not told to stop: it is set up to hibernate, so stopped would prove nothing`,
    {
      fix: `baton fence-test ${validator}`,
    },
  );

/** By adapter: it lives as long as its function, while a switch is made anew for each look. */
const orders = new WeakMap<Ec2Power, Map<NodeId, Order>>();

/**
 * EC2 in the shape of every other switch: the instance's id is its identity, so its answer is about
 * that instance or about nothing.
 *
 * What EC2 shows lags behind what is, by seconds as a rule and by minutes at worst. Its answer to
 * an order does not: asked again to stop an instance that is stopped, it names that state. So it is
 * asked again when the instance is shown as stopped, which also stops one that was started
 * meanwhile.
 */
export const ec2Switch = (power: Ec2Power, clock: Clock, site?: NamedSite): PowerSwitch => {
  const known = orders.get(power) ?? new Map<NodeId, Order>();
  orders.set(power, known);
  const nameOf = ({ validator, term }: PowerRequest): string => `${validator}/${term}`;
  /**
   * What EC2 answers to an order of this term; the last answer while that is young. The first order
   * that is to confirm a stop does not wait.
   */
  const order = async (
    ask: PowerRequest,
    signal: AbortSignal,
    confirms = false,
  ): Promise<string | Error> => {
    const last = known.get(ask.node);
    const atMs = clock.steadyMs();
    const isYoung = last?.of === nameOf(ask) && elapsedMs(last.atMs, atMs) < betweenOrdersMs;
    const isNews = confirms && last?.answer === 'stopping' && !last.confirms;
    if (isYoung && !isNews) return last.answer;
    const answer = await power
      .off(ask.node, signal, site)
      .catch((error: unknown) => error as Error);
    known.set(ask.node, { of: nameOf(ask), atMs, answer, confirms });
    return answer;
  };
  return {
    off: async (ask, signal) => {
      const { state, hibernates } = await power.look(ask.node, signal, site);
      // It takes no order, and has nothing left to cut.
      if (state === 'terminated') return true;
      if (hibernates) throw leftAlone(ask);
      const answer = await order(ask, signal);
      if (answer instanceof Error) throw answer;
      return true;
    },
    state: async (ask, signal) => {
      const { node } = ask;
      const shown = await power.look(node, signal, site);
      const last = known.get(node);
      const told = last?.of === nameOf(ask) ? last.answer : null;
      const answer =
        shown.state === 'stopped' && told !== 'stopped' ? await order(ask, signal, true) : told;
      return { kind: 'ec2', node, shown, answered: answer instanceof Error ? null : answer };
    },
    test: ({ node }, signal) => power.test(node, signal, site),
  };
};
