import { runCommand, Systemctl } from '../../adapters/os/commands.ts';
import type { StopSentinel } from './validator-unit.ts';

const timeoutMs = 3_000;

/**
 * `systemctl stop` leaves no trace on a unit that has failed, but it still stops the units that are
 * part of it. The sentinel is such a unit: transient, and without a process.
 */
export const createStopSentinel = (unit: string): StopSentinel => {
  const name = `baton-sentinel-${unit.replaceAll('@', ':')}`;
  const readState = (): Promise<string> =>
    new Systemctl({ timeoutMs }).property(name, 'ActiveState');
  return {
    arm: async () => {
      if ((await readState()) === 'active') return true;
      const argv = [
        ...['systemd-run', '--quiet', '--collect', '--remain-after-exit', `--unit=${name}`],
        `--description=Shows Baton's guard that ${unit} has not been stopped`,
        `--property=PartOf=${unit}`,
        '/bin/true',
      ];
      return (await runCommand(argv, { timeoutMs })).exitCode === 0;
    },
    hasSeenStop: async () => (await readState()) === 'inactive',
  };
};
