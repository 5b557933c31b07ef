import type { HostFault } from './faults.ts';
import { watermarkFile } from '../node/guard-run.ts';
import type { Machine } from '../node/machine.ts';
import { connected } from '../cloud/network.ts';

/**
 * The faults of a machine, and their repair after a given time. A fault of a process or a file
 * strikes one node, and any other fault all nodes of the host.
 */

const bootMs = 5_000;

const after = (machine: Machine, lengthMs: number, action: () => void): void => {
  machine.options.scheduler.after(lengthMs, `${machine.name} machine`, action);
};

const cut = (machine: Machine, lengthMs: number, line: { out: boolean; back: boolean }): void => {
  machine.host.line = line;
  after(machine, lengthMs, () => {
    machine.host.line = connected;
  });
};

const injectors: Record<HostFault, (machine: Machine, lengthMs: number) => void> = {
  crash: (machine) => {
    machine.crash('power supply');
  },
  reboot: (machine) => {
    machine.crash('a reboot');
    after(machine, bootMs, () => {
      if (machine.power === 'running') machine.boot();
    });
  },
  freeze: (machine, lengthMs) => {
    machine.freeze(lengthMs);
  },
  pauseGuard: (machine, lengthMs) => {
    const paused = machine.guard?.proc;
    paused?.pause();
    after(machine, lengthMs, () => {
      paused?.resume();
    });
  },
  killGuard: (machine) => {
    machine.killGuard();
  },
  killNode: (machine, lengthMs) => {
    machine.killNode(lengthMs);
  },
  cutAws: (machine, lengthMs) => {
    cut(machine, lengthMs, { out: false, back: false });
  },
  cutAwsOut: (machine, lengthMs) => {
    cut(machine, lengthMs, { out: false, back: true });
  },
  cutAwsIn: (machine, lengthMs) => {
    cut(machine, lengthMs, { out: true, back: false });
  },
  cutChain: (machine, lengthMs) => {
    for (const node of machine.host.nodes) {
      node.chainCut = true;
      node.synced = false;
    }
    after(machine, lengthMs, () => {
      for (const node of machine.host.nodes) node.joinChain();
    });
  },
  diskFull: (machine, lengthMs) => {
    for (const { disk } of machine.host.nodes) disk.fillUp();
    after(machine, lengthMs, () => {
      for (const { disk } of machine.host.nodes) disk.full = false;
    });
  },
  diskTear: (machine) => {
    // A write through the reserve takes more calls.
    machine.disk.tearAfter = 1 + machine.options.random.int(machine.disk.full ? 14 : 9);
  },
  putBack: (machine) => {
    machine.disk.restoreFile(watermarkFile);
    machine.killGuard();
  },
  powerOff: (machine) => {
    machine.stopInstance();
  },
};

export const injectHostFault = (machine: Machine, fault: HostFault, lengthMs: number): void => {
  machine.options.log(`${machine.name}: ${fault}.`);
  injectors[fault](machine, lengthMs);
};
