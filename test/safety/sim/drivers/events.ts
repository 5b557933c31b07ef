import type { ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';
import type { DriverModel } from './network.ts';

/** The ordinary events in a validator's life. Each also runs without Baton. */

export interface ClientEvent {
  readonly id: string;
  readonly title: string;
  /** The only kind of chain on which it can happen. */
  readonly kind?: string;
  /** An operator begins it, and only while all is well. */
  readonly isMove?: boolean;
  /** Without an approver it would only leave a request open. */
  readonly needsApprover?: boolean;
  readonly begin: (machine: ClientMachine, deployment: Deployment) => void;
}

const bootMs = 60_000;
const outageMs = 300_000;
const hangMs = 30_000;

const bootLater = (machine: ClientMachine, deployment: Deployment): void =>
  deployment.after(bootMs, () => {
    if (machine.power === 'running') machine.boot();
  });

const stopBeacon = (machine: ClientMachine, deployment: Deployment): void => {
  machine.isBeaconDown = true;
  deployment.after(outageMs, () => (machine.isBeaconDown = false));
};

/** The clients load while the first term begins. It can only be a run's first event. */
export const firstStart: ClientEvent = {
  id: 'first-start',
  title: 'First start, as after a hand-over',
  begin: () => undefined,
};

export const guardEnds: readonly ClientEvent[] = [
  { id: 'guard-restart', title: 'Guard restart', begin: (machine) => machine.restartGuard() },
  { id: 'guard-crash', title: 'Guard crash', begin: (machine) => machine.killGuard() },
];

const events: readonly ClientEvent[] = [
  firstStart,
  {
    id: 'client-restart',
    title: 'Client restart',
    begin: (machine, deployment) => deployment.startByHand(machine, 'restart'),
  },
  { id: 'client-crash', title: 'Client crash', begin: ({ process }) => process.end('crash', 1) },
  {
    id: 'client-exit',
    title: 'Client exits with 0 on a stray SIGTERM',
    begin: ({ process }) => process.signal('SIGTERM'),
  },
  {
    id: 'admin-hangs',
    title: 'Admin calls hang for 30 s',
    begin: ({ process }, deployment) => {
      process.hang(hangMs);
      deployment.after(hangMs);
    },
  },
  ...guardEnds,
  {
    id: 'reboot',
    title: 'Orderly reboot',
    begin: (machine, deployment) => machine.shutDown(() => bootLater(machine, deployment)),
  },
  {
    id: 'power-cut',
    title: 'Power cut',
    begin: (machine, deployment) => {
      machine.crash('a power cut');
      bootLater(machine, deployment);
    },
  },
  {
    id: 'move',
    title: 'Planned move',
    isMove: true,
    begin: (_, deployment) => deployment.requestMove(),
  },
  {
    id: 'move-admin-hangs',
    title: 'Planned move while admin calls hang',
    isMove: true,
    begin: (_, deployment) => {
      const { process } = deployment.holder;
      deployment.world.beforeState('TakeTerm', () => process.hang(hangMs));
      deployment.requestMove();
    },
  },
  { id: 'beacon-down', title: 'Beacon node down for 5 min', kind: 'ethereum', begin: stopBeacon },
  {
    id: 'beacon-down-guard-restart',
    title: 'Guard restart while the beacon node is down',
    kind: 'ethereum',
    begin: (machine, deployment) => {
      stopBeacon(machine, deployment);
      machine.restartGuard();
    },
  },
  {
    id: 'crash-without-finality',
    title: 'Client crash while finality stalls for 5 min',
    kind: 'polkadot',
    begin: ({ process }, deployment) => {
      deployment.network.stallFinality?.(true);
      deployment.after(2 * deployment.model.tickMs, () => process.end('crash', 1));
      deployment.after(outageMs, () => deployment.network.stallFinality?.(false));
    },
  },
];

export const listEvents = (model: DriverModel): ClientEvent[] =>
  events.filter(({ kind = model.kind }) => kind === model.kind);
