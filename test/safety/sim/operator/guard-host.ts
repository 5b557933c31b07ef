import { runCommand, type CommandResult } from '../../../../adapters/os/commands.ts';
import type { Clock } from '../../../../core/safety/time.ts';
import type { GuardConfig } from '../../../../guard/config/config.ts';
import { CheckedUnit, type StartCheck } from '../../../../guard/unit/checked-unit.ts';
import {
  ValidatorUnit,
  type ValidatorUnitOptions,
  type StopSentinel,
} from '../../../../guard/unit/validator-unit.ts';
import type { SimDisk } from '../node/disk.ts';
import type { Machine } from '../node/machine.ts';
import type { Proc } from '../node/proc.ts';
import type { Exec } from './sandbox.ts';
import type { After } from '../../../../local/systemd/host.ts';

/** How a guard reaches the programs and the validator's unit of its simulated machine. */

// As guard/unit/unit-host.ts sets them.
const systemctlTimeoutMs = 3_000;
const runtimeTimeoutMs = 5_000;
const observationFile = '/var/lib/baton/launch';

export const openValidatorUnit = (
  { unit, launches, timing }: GuardConfig,
  host: {
    clock: Clock;
    disk: SimDisk;
    program: string;
    isRunning: () => boolean;
    stopSentinel?: StopSentinel;
    checkStart?: StartCheck | undefined;
  },
): ValidatorUnit => {
  const options: ValidatorUnitOptions = {
    unit,
    launches,
    clock: host.clock,
    stopMs: timing.stopMs,
    timeoutMs: Math.max(systemctlTimeoutMs, timing.stopMs),
    cgroupsEmpty: () => !host.isRunning(),
    host: {
      run: (argv) => runCommand(argv, { timeoutMs: runtimeTimeoutMs }),
      stopSentinel: host.stopSentinel,
      hasProcess: () => true,
      readHead: async (file) => (file === host.program ? '\x7fELF' : null),
      observation: {
        read: () => host.disk.read(observationFile) ?? '',
        write: (line) => {
          host.disk.put(observationFile, line);
        },
      },
    },
  };
  return host.checkStart ? new CheckedUnit(options, host.checkStart) : new ValidatorUnit(options);
};

/** Each program takes a moment to start, and is killed at its timeout. */
export const createExec =
  (
    { options: { scheduler, random } }: Machine,
    { proc, after }: { proc: Proc; after: After },
    run: (argv: readonly string[], reply: (result: CommandResult) => void, input: string) => void,
  ): Exec =>
  (argv, timeoutMs, reply, readInput) => {
    const end = (result: CommandResult | null): void => {
      if (timeout.fire === null) return;
      scheduler.cancel(timeout);
      proc.deliver(() => {
        reply(result);
      });
    };
    const timeout = scheduler.after(timeoutMs, proc.name, () => {
      end(null);
    });
    after(random.between(3, 30), () => {
      run(argv, end, readInput());
    });
  };
