import { hostFaults } from '../faults/faults.ts';
import type { Machine } from '../node/machine.ts';
import { injectHostFault } from '../faults/host-faults.ts';
import { SystemdDaemon } from './daemon.ts';
import type { Shared } from './stack.ts';

/** Machines go off, freeze and return at random moments, whatever the operator is doing. */

const disturbContainer = (machine: Machine, lengthMs: number): void => {
  const docker = machine.daemon instanceof SystemdDaemon ? machine.daemon.docker : null;
  if (!docker) return;
  const { random, scheduler, log } = machine.options;
  if (random.chance(0.5)) {
    log(`${machine.name}: docker pause.`);
    docker.pause(lengthMs);
    return;
  }
  log(`${machine.name}: Docker hangs.`);
  docker.isHung = true;
  scheduler.after(lengthMs, `${machine.name} machine`, () => {
    docker.isHung = false;
  });
};

const repairLater = (
  { scheduler, faults, log }: Shared,
  machine: Machine,
  lengthMs: number,
): void => {
  scheduler.after(lengthMs, 'repair', () => {
    // Nobody repairs anything during the liveness check.
    if (!faults.enabled) return;
    log(`${machine.name} is repaired.`);
    machine.heal();
  });
};

export const shutDownSigners = (shared: Shared): void => {
  for (const machine of shared.machines.filter((candidate) => candidate.canSign())) {
    machine.pullPlug();
    repairLater(shared, machine, shared.random.between(10_000, 120_000));
  }
};

const startOutage = (shared: Shared): void => {
  const { machines, random } = shared;
  const signing = machines.filter((machine) => machine.canSign());
  const machine = random.pick(signing.length > 0 && random.chance(0.75) ? signing : machines);
  const lengthMs = random.between(2_000, random.chance(0.5) ? 20_000 : 120_000);
  if (machine.daemon && random.chance(0.25)) disturbContainer(machine, lengthMs);
  else if (random.chance(0.5))
    injectHostFault(machine, random.pick(['powerOff', 'freeze']), lengthMs);
  else injectHostFault(machine, random.pick(hostFaults), lengthMs);
  repairLater(shared, machine, lengthMs);
};

/** Continues until faults are disabled. */
export const drawOutages = (shared: Shared, meanGapMs: number): void => {
  shared.scheduler.after(shared.random.between(0, 2 * meanGapMs), 'outage', () => {
    if (!shared.faults.enabled) return;
    startOutage(shared);
    drawOutages(shared, meanGapMs);
  });
};
