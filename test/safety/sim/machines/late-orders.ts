import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { getServerId, isProviderPower } from '../../../../core/config/power.ts';
import { orderTimesMs } from '../../../../core/failover/fencing/power-order.ts';
import {
  makeProviderPower,
  providerKinds,
  type ProviderKind,
} from '../../../support/power/providers.ts';
import type { RentedServer } from '../../../support/power/rented-server.ts';
import { findExemption } from '../checks/exemptions.ts';
import { describeState, isRecovered } from '../checks/liveness.ts';
import { injectHostFault } from '../faults/host-faults.ts';
import type { FleetOptions } from '../fleet.ts';
import { robin } from '../operators.ts';
import type { Prng } from '../prng.ts';
import { rentServers } from '../rented.ts';
import { timing } from '../setup.ts';
import type { World } from '../world.ts';
import { checkOrders, timelyMs } from './order-checker.ts';
import type { MachineScenario, Stage } from './stage.ts';

/** Power orders and fence commands that take effect long after they were sent. */

/** The slowest order, a power-on, and a failover with another order after that. */
const maxReturnMs = 1_200_000;

const drawFleet = (random: Prng, kind: ProviderKind | null): Omit<FleetOptions, 'validators'> => {
  const secondHolder = random.pick(['amber', 'birch', 'birch']);
  return {
    mode: random.pick(['auto', 'approve'] as const),
    nodes: () =>
      ['amber', 'birch'].map((name, index) => ({
        name,
        power: kind === null || makeProviderPower(kind, index + 1),
      })),
    policy: random.chance(0.5) ? { powerOn: true } : {},
    timing: { ...timing, fencePollMs: 1_000, movingPollMs: 1_000, fenceDeadlineMs: 40_000 },
    configure: (entry, index) => {
      if (index === 1) entry['holder'] = secondHolder;
    },
  };
};

const slowAgentsDown = ({ world, random }: Stage): void => {
  world.ssm.getQueueMs = () =>
    world.faults.enabled && random.chance(0.6) ? random.between(1_000, 140_000) : 0;
};

/** Operators know nothing of what is under way. */
const moveAtRandom = async (stage: Stage): Promise<void> => {
  const { world, random } = stage;
  for (let move = 0; move < 3; move += 1) {
    await stage.wait(random.between(10_000, 45_000));
    const { id, config } = random.pick(world.validators);
    if (random.chance(0.3)) void world.operators.readmitAll(robin, config);
    world.startByOperator('switchover', 1_000, robin, id);
  }
  await stage.wait(15_000);
};

const rentSlowServers = ({ world, random, isCalm }: Stage, kind: ProviderKind): RentedServer[] => {
  const { servers, orderFaults } = rentServers(world, kind);
  for (const server of servers) {
    const offMs = random.chance(0.25)
      ? random.between(310_000, 360_000)
      : random.between(30_000, timelyMs);
    server.delaysMs = { ...server.delaysMs, off: offMs };
    server.lagMs = random.between(0, 25_000);
  }
  if (!isCalm && random.chance(0.4))
    orderFaults.push(random.pick(['lost', 'error', 'limited'] as const));
  checkOrders(world, servers);
  return servers;
};

/**
 * Baton gives an order up after its provider's time. If the power goes later still, before a failover
 * has ordered it again, the server is one that is already off, and needs an attestation.
 */
const wasCutUnseen = (world: World, server: RentedServer, holder: string): boolean => {
  const { power } = world.config.nodes.find(({ id }) => id === holder) ?? {};
  if (!power || !isProviderPower(power)) return false;
  const record = world.table.items.get(itemKeys.server(getServerId(power)));
  const isLate = server.delaysMs.off > orderTimesMs[power.kind];
  return isLate && !server.isOn && record !== undefined && record['order'] === undefined;
};

/** The liveness check would excuse a holder that is off, even if Baton's own order has done that. */
const awaitOrders = async (stage: Stage, servers: readonly RentedServer[]): Promise<void> => {
  const { world } = stage;
  const isQuiet = (): boolean => servers.every(({ underWay }) => underWay.size === 0);
  const findStranded = () =>
    world.validators
      .map((entry) => entry.inspect())
      .find((deployment) => {
        const { config, lease } = deployment;
        const server = servers[config.nodes.findIndex(({ id }) => id === lease.holder)];
        if (!server || isRecovered(deployment)) return false;
        const exemption = findExemption(deployment);
        if (exemption === 'noHealthyNode') return !server.isOn && config.policy.powerOn === true;
        if (exemption === 'noProof' && wasCutUnseen(world, server, lease.holder)) return false;
        return exemption === null || exemption === 'noProof';
      });
  world.endFaults();
  for (let waitedMs = 0; waitedMs < maxReturnMs; waitedMs += 5_000) {
    if (isQuiet() && !servers.some(({ isBooting }) => isBooting) && !findStranded()) return;
    await stage.wait(5_000);
  }
  const stranded = findStranded();
  if (!stranded || world.checker.isUnsafe) return;
  world.checker.violateLiveness(
    `${stranded.config.id} stays down, although its provider obeys every order. ${describeState(stranded)}`,
  );
};

/** amber is lost for long enough to get an order, and is usually back before its effect. */
const returnBeforeCut = async (stage: Stage, kind: ProviderKind): Promise<void> => {
  const { random } = stage;
  const servers = rentSlowServers(stage, kind);
  const [server] = servers as [RentedServer];
  const amber = stage.machine('amber');
  slowAgentsDown(stage);
  injectHostFault(amber, 'crash', 0);
  await stage.wait(90_000, () => server.orders.length > 0);
  await stage.wait(random.between(0, 40_000));
  if (server.isOn) amber.boot();
  await moveAtRandom(stage);
  await awaitOrders(stage, servers);
  await stage.recover();
};

/** The holder loses AWS during a switchover, and its agent may have accepted the command by then. */
const fenceLate = async (stage: Stage): Promise<void> => {
  const { world, random } = stage;
  const amber = stage.machine('amber');
  slowAgentsDown(stage);
  world.beforeState('Fence', () => {
    const cutAfterMs = random.between(0, 4_000);
    injectHostFault(amber, 'pauseGuard', cutAfterMs);
    world.scheduler.after(cutAfterMs, 'fault', () => {
      injectHostFault(amber, 'cutAws', random.between(30_000, 150_000));
    });
  });
  world.startByOperator('switchover', 0);
  await stage.wait(random.between(60_000, 130_000));
  await moveAtRandom(stage);
  await stage.recover();
};

/** These runs are long. At the full rate of faults, both machines would die before the first order. */
const size = { validators: 2, faultRate: 0.15 };

export const lateOrderScenarios: readonly MachineScenario[] = [
  ...providerKinds.map((kind): MachineScenario => ({
    name: `slow-${kind}`,
    ...size,
    fleet: (random) => drawFleet(random, kind),
    run: (stage) => returnBeforeCut(stage, kind),
  })),
  { name: 'late-fence', ...size, fleet: (random) => drawFleet(random, null), run: fenceLate },
];
