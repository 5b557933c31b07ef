import assert from 'node:assert/strict';
import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { parseDistressCode } from '../../../../core/compat/legacy-text.ts';
import { epochMs } from '../../../../core/safety/time.ts';
import type { CreateDriver } from '../node/guard-run.ts';
import { advance } from '../unattended.ts';
import type { ClientMachine } from './client-machine.ts';
import type { BeaconChain } from './clients/ethereum.ts';
import type { Deployment } from './deployment.ts';
import { firstStart } from './events.ts';
import { json } from './loopback.ts';
import { models, type DriverName } from './models.ts';
import { beaconUrl } from './network.ts';
import { planEvent } from './plan.ts';
import { settle, withDeployment } from './simulate.ts';

/** An Ethereum holder whose clock is wrong, or whose beacon node does not show the current slot. */

const slotMs = 12_000;
const minuteMs = 60_000;
const fourHours = 1_200;
const holderPath = '/holder';

interface Faults {
  /** How many slots the machine's clock is ahead. */
  machine?: number;
  /** The same for the time that its beacon node and its client use. */
  clients?: number;
  /** How many slots the node's head is behind the chain's. */
  behind?: number;
  isSyncing?: boolean;
}

interface Scene {
  readonly deployment: Deployment;
  readonly chain: BeaconChain;
  /** The first holder. */
  readonly machine: ClientMachine;
  readonly setFaults: (faults: Faults) => void;
  /** @returns how many slots of that time have no vote. */
  readonly countMissed: (lengthMs: number) => Promise<number>;
  readonly readDistress: () => string | null;
}

const run = (name: DriverName, use: (scene: Scene) => Promise<void>): Promise<void> =>
  withDeployment(
    planEvent(models[name], firstStart, { seed: 1, setup: 'auto' }),
    async (deployment) => {
      const { world, holder: machine } = deployment;
      const chain = deployment.network as BeaconChain;
      let faults: Faults = {};

      const { createDriver } = machine;
      const createWithFaults: CreateDriver = ({ config, clock, ...options }) =>
        createDriver({
          ...options,
          config: { ...config, chain: { ...config.chain, beacon: beaconUrl + holderPath } },
          clock: {
            ...clock,
            epochMs: () => epochMs(clock.epochMs() + (faults.machine ?? 0) * slotMs),
          },
        });
      Object.assign(machine, { createDriver: createWithFaults });
      const serve = chain.serve.bind(chain);
      chain.serve = (request) => {
        if (request.url !== `${holderPath}/eth/v1/node/syncing` || chain.hasEmptySlots) {
          return serve({ ...request, url: request.url.replace(holderPath, '') });
        }
        const { clients = 0, behind = 0, isSyncing = false } = faults;
        const data = {
          head_slot: String(Math.max(0, chain.slot - behind)),
          sync_distance: String(Math.min(chain.slot, behind) + clients),
          is_syncing: isSyncing,
        };
        return json({ data });
      };

      deployment.boot();
      assert(await settle(deployment));
      await use({
        deployment,
        chain,
        machine,
        setFaults: (next) => {
          faults = next;
          chain.aheadSlots.set(machine.name, next.clients ?? 0);
        },
        countMissed: async (lengthMs) => {
          const first = chain.slot + 1;
          await advance(world, lengthMs);
          const voted = new Set(chain.votes.map(({ slot }) => slot));
          const slots = Array.from({ length: chain.slot - first }, (_, index) => first + index);
          return slots.filter((slot) => !voted.has(slot)).length;
        },
        readDistress: () => {
          const report = world.table.items.get(itemKeys.node(world.config.id, machine.id));
          return parseDistressCode({ distress: report?.['distress']?.S ?? null });
        },
      });
      expect(chain.votes.filter(({ slot }) => slot > chain.slot)).toEqual([]);
      expect([world.violations, chain.countConflicts()]).toEqual([[], 0]);
    },
  );

const allAhead = { machine: fourHours, clients: fourHours };

describe('a holder whose clock is hours ahead signs nothing in the future, and is replaced', () => {
  test.each<[DriverName, string, Faults, boolean]>([
    ['ethereum-signer', 'a node that calls itself synced', allAhead, false],
    [
      'ethereum-signer',
      'a node that calls itself syncing',
      { ...allAhead, isSyncing: true },
      false,
    ],
    ['ethereum-signer', 'a guard that restarts', { ...allAhead, isSyncing: true }, true],
    ['ethereum-signer', 'clients with their own time', { clients: fourHours }, false],
    ['ethereum-signer', 'a lead of one hour', { machine: 300, clients: 300 }, true],
    [
      'ethereum-keymanager',
      'a node that calls itself syncing',
      { ...allAhead, isSyncing: true },
      false,
    ],
    ['ethereum-keymanager', 'a guard that restarts', allAhead, true],
  ])('%s with %s', (name, _, faults, restartsGuard) =>
    run(name, async ({ deployment, machine, setFaults, countMissed, readDistress }) => {
      setFaults(faults);
      if (restartsGuard) machine.restartGuard();
      expect(await countMissed(20 * minuteMs)).toBeLessThan(50);
      expect(deployment.holder).not.toBe(machine);
      expect(readDistress()).toBe(faults.machine ? 'ClockAhead' : null);

      setFaults({});
      expect(await countMissed(10 * minuteMs)).toBe(0);
      expect(readDistress()).toBe(null);
    }),
  );
});

test.each<DriverName>(['ethereum-signer', 'ethereum-keymanager'])(
  '%s: a holder without a standby waits, and signs once its clock is corrected',
  (name) =>
    run(name, async ({ deployment, setFaults, countMissed }) => {
      deployment.standby?.crash('a power cut');
      Object.assign(deployment.standby ?? {}, { destroyed: true });
      setFaults({ machine: 150, clients: 150, behind: Infinity, isSyncing: true });
      await countMissed(25 * minuteMs);
      setFaults({});
      await countMissed(minuteMs);
      expect(await countMissed(10 * minuteMs)).toBe(0);
    }),
);

describe.each<[string, (scene: Scene) => unknown]>([
  ['its node resyncs', ({ setFaults }) => setFaults({ behind: Infinity, isSyncing: true })],
  ['its node is down', ({ machine }) => (machine.isBeaconDown = true)],
  ['the slots are empty', ({ chain }) => (chain.hasEmptySlots = true)],
])('a client goes on attesting while %s', (_, begin) => {
  test('also after a restart of its guard, and after an hour without power', () =>
    run('ethereum-signer', async (scene) => {
      const { deployment, machine, countMissed } = scene;
      deployment.standby?.crash('a power cut');
      Object.assign(deployment.standby ?? {}, { destroyed: true });
      begin(scene);
      expect(await countMissed(15 * minuteMs)).toBe(0);
      machine.restartGuard();
      expect(await countMissed(10 * minuteMs)).toBeLessThanOrEqual(1);

      machine.crash('a power cut');
      await countMissed(60 * minuteMs);
      machine.boot();
      await countMissed(minuteMs);
      deployment.startByHand(machine, 'start');
      await countMissed(minuteMs);
      expect(await countMissed(10 * minuteMs)).toBe(0);
    }));
});
