import type { Machine } from '../../test/safety/sim/node/machine.ts';
import type { Role, Stage, UptimeEvent } from './stage.ts';

/** What happens to one machine, to its daemon or to its guard. */

export interface MachineFault extends Pick<
  UptimeEvent,
  'id' | 'title' | 'reason' | 'isOccasional'
> {
  readonly inject: (stage: Stage, machine: Machine) => void;
}

/** `RestartSec` of the daemon, with and without Baton. */
const restartMs = 1_000;
/** `WatchdogSec` of the guard's unit. */
const watchdogMs = 10_000;

export const daemonCrash: MachineFault = {
  id: 'daemon-crash',
  title: 'its daemon crashes',
  inject: (stage, machine) => stage.inject(machine, 'killNode', restartMs),
};

export const guardCrash: MachineFault = {
  id: 'guard-crash',
  title: 'its guard crashes',
  inject: (stage, machine) => stage.inject(machine, 'killGuard'),
};

const crashAndBoot = (seconds: number): MachineFault => ({
  id: `reset-${seconds}s`,
  title: `its machine resets, and boots in ${seconds} s`,
  inject: (stage, machine) => {
    machine.crash('a reset');
    stage.bootAfter(machine, seconds * 1_000);
  },
});
export const reset = crashAndBoot(30);

const reboot: MachineFault = {
  id: 'reboot',
  title: 'its machine is rebooted, which takes 30 s',
  inject: (stage, machine) => machine.shutDown(() => stage.bootAfter(machine, 30_000)),
};

/** On EC2 or bare metal, a guard can prove that it runs on the same machine as before. */
const withoutIdentity = ({ id, title, inject }: MachineFault): MachineFault => ({
  id: `${id}-no-identity`,
  title: `${title}, on a VM that cannot be distinguished from a copy`,
  inject: (stage, machine) => {
    machine.identity = null;
    inject(stage, machine);
  },
});

export const machineLost: MachineFault = {
  id: 'lost',
  title: 'its machine is lost',
  inject: (stage, machine) => stage.inject(machine, 'crash'),
};

const lasting = (
  id: string,
  title: string,
  fault: Parameters<Stage['inject']>[1],
  lengths: readonly number[],
): MachineFault[] =>
  lengths.map((seconds) => ({
    id: `${id}-${seconds}s`,
    title: `${title} for ${seconds} s`,
    inject: (stage, machine) => stage.inject(machine, fault, seconds * 1_000),
  }));

/** The daemon keeps running, as it does if the chain's data is on another disk. */
const fullDisk = (id: string, title: string, isCopyOnWrite: boolean): MachineFault => ({
  id: `${id}-600s`,
  title: `${title} for 600 s`,
  inject: (stage, machine) => {
    machine.disk.isCopyOnWrite = isCopyOnWrite;
    stage.inject(machine, 'diskFull', 600_000);
  },
});

export const returnsAfterCut =
  'The machine looks lost, and Baton cuts its power shortly before it would have come back. EC2 then takes 20 s to confirm the stop.';

const machineFaults: readonly MachineFault[] = [
  daemonCrash,
  ...lasting('daemon-down', 'its daemon is down', 'killNode', [10, 60]),
  {
    id: 'daemon-broken',
    title: 'its daemon cannot start again',
    inject: (stage, machine) => stage.breakDaemon(machine),
  },
  guardCrash,
  {
    id: 'guard-crash-reporting',
    title: 'its guard crashes with a report in flight',
    inject: (stage, machine) =>
      stage.atCall(
        ({ actor, action }) => actor === `guard ${machine.name}` && /^(Put|Update)/.test(action),
        () => stage.inject(machine, 'killGuard'),
      ),
  },
  {
    id: 'guard-hang',
    title: 'its guard hangs until the watchdog restarts it',
    reason: 'The watchdog waits 10 s, and the new guard starts 1 s later.',
    isOccasional: true,
    inject: (stage, machine) => {
      const { guard } = machine;
      stage.inject(machine, 'pauseGuard', 2 * watchdogMs);
      stage.after(watchdogMs, () => {
        if (guard && machine.guard === guard) machine.killGuard();
      });
    },
  },
  {
    id: 'guard-broken',
    title: 'its guard cannot start again',
    reason:
      'The guard is one more part that can fail. The validator is down until the failover, which in mode `approve` waits for the approval.',
    inject: (stage, machine) => stage.breakGuard(machine),
  },
  reboot,
  withoutIdentity(reboot),
  crashAndBoot(10),
  { ...crashAndBoot(20), reason: returnsAfterCut },
  reset,
  crashAndBoot(180),
  {
    ...withoutIdentity(reset),
    reason:
      'The previous guard could still be signing on a copy, so the machine needs a failover, which in mode `approve` waits for the approval.',
  },
  {
    id: 'reset-expired-credentials',
    title: 'its machine resets, and boots in 30 s with credentials that are expired for 3 s',
    inject: (stage, machine) => {
      machine.credentials = { kind: 'file', renewedAtMs: stage.world.scheduler.nowMs + 33_000 };
      reset.inject(stage, machine);
    },
  },
  machineLost,
  ...lasting('freeze', 'its machine freezes', 'freeze', [3, 12, 60]),
  ...lasting('freeze', 'its machine freezes', 'freeze', [20]).map((fault) => ({
    ...fault,
    reason: returnsAfterCut,
  })),
  ...lasting('no-aws', 'it cannot reach AWS', 'cutAws', [30, 600]),
  ...lasting('no-peers', 'it loses its peers', 'cutChain', [10, 600]),
  fullDisk('disk-full', 'the disk with its sign state is full', false),
  fullDisk('cow-disk-full', 'the copy-on-write disk with its sign state is full', true),
];

const quickIds = ['daemon-crash', 'guard-crash-reporting', 'reset-30s', 'lost', 'no-aws-30s'];

const toEvent = (role: Role, { id, title, inject, ...explanation }: MachineFault): UptimeEvent => ({
  id: `${role}/${id}`,
  title:
    role === 'holder' ? `Holder: ${title}` : 'Standby: any fault that is listed for the holder',
  faults: 1,
  ...(role === 'holder' && explanation),
  quick: role === 'holder' && quickIds.includes(id),
  begin: (stage) => inject(stage, stage.machine(role)),
});

export const machineEvents: readonly UptimeEvent[] = (['holder', 'standby'] as const).flatMap(
  (role) => machineFaults.map((fault) => toEvent(role, fault)),
);
