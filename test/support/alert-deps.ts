import type { AlertTest } from '../../adapters/aws/alert-test.ts';
import type { Deps } from '../../functions/middleware/deps.ts';
import { publicHosts, type Hosts, type RelaySettings } from '../../adapters/alerts/index.ts';

/** Fake handler dependencies for alerts and alert tests. */

/** The relay's destinations, and which of them has accepted which message. */
interface RelayState {
  readonly hosts: Hosts;
  readonly settings: RelaySettings;
  readonly taken: Map<string, readonly string[]>;
}
export const noRelay = (): RelayState => ({
  hosts: publicHosts,
  settings: { destinations: [] },
  taken: new Map(),
});

/** @param up throws if the test has taken the named service down. */
export const alertDeps = (
  world: { alertTest: AlertTest | undefined; readonly relay: RelayState },
  up: (service: string) => void,
): Pick<Deps, 'alertTests' | 'relay' | 'relayLog'> => ({
  alertTests: {
    read: async () => {
      up('alert-test');
      return world.alertTest;
    },
    begin: async (request) => {
      up('alert-test');
      const { acknowledged, unansweredSinceMs = request.sentAtMs } = world.alertTest ?? {};
      world.alertTest = {
        ...request,
        unansweredSinceMs,
        ...(acknowledged ? { acknowledged } : {}),
      };
    },
    recordRelayResults: async (id, relays) => {
      up('note');
      const current = world.alertTest?.id === id ? world.alertTest : undefined;
      if (current) world.alertTest = { ...current, relays };
      return current !== undefined;
    },
  },
  relay: {
    stack: 'baton',
    hosts: world.relay.hosts,
    reach: 'loopback',
    settings: async () => {
      up('relay');
      return world.relay.settings;
    },
  },
  relayLog: {
    takenBy: async ({ id }) => {
      up('relay-log');
      return world.relay.taken.get(id) ?? [];
    },
    note: async ({ id }, names) => {
      up('relay-log');
      world.relay.taken.set(id, [...(world.relay.taken.get(id) ?? []), ...names]);
      return true;
    },
  },
});
