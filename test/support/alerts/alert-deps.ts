import type { AlertTest } from '../../../adapters/aws/stores/alert-test.ts';
import type { OutboxState } from '../../../adapters/aws/stores/outbox.ts';
import type { Deps } from '../../../functions/middleware/deps.ts';
import { publicHosts, type Hosts, type RelaySettings } from '../../../adapters/alerts/index.ts';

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

const outboxes = new WeakMap<object, Map<string, OutboxState>>();

/** For one invocation at a time. send-paced.integration.test.ts runs the real one with many. */
const fakeOutbox = (world: object, up: (service: string) => void): Deps['outbox'] => {
  const chats = outboxes.get(world) ?? new Map<string, OutboxState>();
  outboxes.set(world, chats);
  const get = (chat: string): OutboxState => {
    up('relay-log');
    return chats.get(chat) ?? { waiting: new Map(), sent: [], sentMs: 0 };
  };
  return {
    read: async (chat) => get(chat),
    add: async (chat, id, alert) => {
      chats.set(chat, { ...get(chat), waiting: new Map([...get(chat).waiting, [id, alert]]) });
    },
    lock: async () => true,
    unlock: async () => undefined,
    remove: async (chat, { ids, sent, sentMs }) => {
      const waiting = new Map([...get(chat).waiting].filter(([id]) => !ids.includes(id)));
      chats.set(chat, { waiting, sent, sentMs });
    },
  };
};

/** @param up throws if the test has taken the named service down. */
export const alertDeps = (
  world: { alertTest: AlertTest | undefined; readonly relay: RelayState },
  up: (service: string) => void,
): Pick<Deps, 'alertTests' | 'relay' | 'relayLog' | 'outbox'> => ({
  outbox: fakeOutbox(world, up),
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
