import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, describe, expect, test } from 'vitest';
import { PowerSightings } from '../../adapters/aws/stores/power-sightings.ts';
import { Redfish } from '../../adapters/power/redfish.ts';
import { redfishSecret } from '../../adapters/power/redfish-session.ts';
import { WebhookSwitch } from '../../adapters/power/webhook.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import type { RedfishPower, WebhookPower } from '../../core/config/power.ts';
import { executionName, validatorId, type ValidatorId } from '../../core/safety/ids.ts';
import { epochMs, monotonicMs, type Clock } from '../../core/safety/time.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import { Bmc } from '../../test/support/power/bmc.ts';
import { amber, birch, fencing, makeConfig, makeLease, t } from '../../test/support/core.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { fenceInput, remaining } from '../../test/support/failover.ts';
import { PowerHook, secretOne } from '../../test/support/power/power-hook.ts';
import type { Deps } from '../middleware/deps.ts';
import { fence } from './fence.ts';
import { restorePower } from './power-on.ts';

/** Fence and Rejoin of twelve validators, each in its own process, against one real controller. */

const ids = Array.from({ length: 12 }, (_, index) => validatorId.parse(`hub-${index + 1}`));
const late = ids.at(-1) as ValidatorId;
let controller: Bmc | PowerHook | undefined;
afterEach(() => controller?.close());

/** Time stands still, so that a slow test machine triggers no repeated order. */
const clock: Clock = {
  epochMs: () => epochMs(1_764_302_400_000),
  monotonicMs: () => monotonicMs(0),
  sleep: (lengthMs) => delay(lengthMs / 25),
  timeout: () => never,
};

const createMachine = async (power: RedfishPower | WebhookPower, server: Bmc | PowerHook) => {
  const world = new FakeWorld();
  const { records } = world;
  const sightings = new PowerSightings(world.table.connect());
  const base = makeConfig({ policy: { mode: 'auto', evidence: ['powered-off'], powerOn: true } });
  const nodes = base.nodes.map((node) => (node.id === amber ? { ...node, power } : node));
  const getConfig = (id: ValidatorId): ValidatorConfig => ({ ...base, id, nodes });
  for (const id of ids) {
    world.enrol(getConfig(id));
    const failing = { samples: [], state: 'failing' as const, episode: 'e', paged: false };
    await records.writeWatch(id, homeVantage, failing);
  }
  await records.machines.addNeighbours(ids.map(getConfig));
  let nonces = 0;
  const createDeps = (): Deps => {
    const deps = world.deps();
    const options = { clock, sightings, loopback: true };
    const login = server instanceof Bmc ? { user: server.user, password: server.password } : {};
    const remotePower = {
      redfish: new Redfish({ ...options, secret: async () => redfishSecret.parse(login) }),
      webhook: new WebhookSwitch({
        ...options,
        randomHex: (bytes) => String((nonces += 1)).padStart(2 * bytes, '0'),
        secret: async () => ({ secrets: [secretOne] }),
      }),
    };
    return { ...deps, clock, remotePower };
  };
  const runFence = async (validator: ValidatorId): Promise<void> => {
    const claim = executionName.parse(`${validator}.t1.e`);
    world.lease = fencing({ validator, claim });
    const input = { ...fenceInput, validator, claim, waitedMs: 10_000 };
    const deps = createDeps();
    for (let pass = 0; pass < 20; pass += 1) {
      if ((await fence(input, deps, never, remaining)).state === 'fenced') return;
    }
  };
  const runRejoin = (validator: ValidatorId): Promise<string | null> => {
    world.lease = makeLease({ validator, holder: birch, term: t(2) });
    return restorePower(createDeps(), getConfig(validator), amber, never);
  };
  return { records, leases: world.stores.lease, runFence, runRejoin };
};

const switches = {
  Redfish: async () => {
    const server = (controller = new Bmc());
    await server.start();
    const countResets = (): number => server.heard.filter((line) => line.endsWith('.Reset')).length;
    return { ...(await createMachine(server.power(), server)), countOrders: countResets };
  },
  'a webhook': async () => {
    const server = (controller = new PowerHook());
    await server.start();
    const countOrders = (): number =>
      server.received.filter(({ type }) => type === 'fence.off' || type === 'fence.on').length;
    return { ...(await createMachine(server.power(), server)), countOrders };
  },
};

describe.each(Object.entries(switches))('%s', (_, start) => {
  test('gets one order to power off and one to power on, and each term has its own proof', async () => {
    const { leases, runFence, runRejoin, countOrders } = await start();
    await Promise.all(ids.map((id, index) => delay(10 * index).then(() => runFence(id))));
    const proof = { kind: 'powered-off', node: amber, term: 2 };
    expect(await Promise.all(ids.map((id) => leases.read(id)))).toMatchObject(
      ids.map((validator) => ({ validator, evidence: proof })),
    );
    expect(countOrders()).toBe(1);
    await Promise.all(ids.map(runRejoin));
    await Promise.all(ids.map(runRejoin));
    expect(countOrders()).toBe(2);
  });

  test('gets another order for a term that was taken after the first', async () => {
    const { records, leases, runFence, countOrders } = await start();
    const config = (await records.readConfig(late))?.config as ValidatorConfig;
    await records.writeConfig({ ...config, policy: { ...config.policy, mode: 'watch' } });
    await Promise.all(ids.slice(0, -1).map(runFence));
    expect(countOrders()).toBe(1);
    await runFence(late);
    expect([(await leases.read(late))?.phase, countOrders()]).toEqual(['FENCED', 2]);
  });
});
