import { join } from 'node:path';
import { isBoundToGuard } from '../../core/guard/installed-units.ts';
import { renderInstalledUnits, type SimulatedInstallation } from '../systemd/installed.ts';

/** The unit files of a sandbox node. */

export interface UnitSpec {
  /** A unit file, whose settings the other fields override. */
  readonly base?: string;
  readonly argv: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly restart?: 'always';
  readonly stopMs?: number;
  /** As in systemd's `Nice=`. */
  readonly nice?: number | undefined;
}

const quote = (word: string): string => JSON.stringify(word);

export const formatUnit = ({
  base = '',
  argv,
  env = {},
  restart,
  stopMs,
  nice,
}: UnitSpec): string =>
  [
    base,
    '[Service]',
    'ExecStart=',
    `ExecStart=${argv.map(quote).join(' ')}`,
    ...Object.entries(env).map(([name, value]) => `Environment=${quote(`${name}=${value}`)}`),
    ...(stopMs === undefined ? [] : [`TimeoutStopSec=${stopMs}ms`]),
    ...(nice === undefined ? [] : [`Nice=${nice}`]),
    ...(restart ? ['Restart=always', 'RestartSec=300ms', '[Unit]', 'StartLimitIntervalSec=0'] : []),
  ].join('\n');

/**
 * The installer's units, with their paths below `root`. The guard's drop-in stands for
 * guard-of-client.conf, whose script needs a whole machine: here no client outlives its guard.
 */
export const renderSandboxUnits = (
  root: string,
  installation: SimulatedInstallation,
): { guard: string; guardDropIn: string; validatorDropIn: string } => {
  const { validator, unit, kind, socket = '' } = installation;
  const files = renderInstalledUnits({ ...installation, socket: quote(socket) });
  // A guard without guard-of-client.conf keeps its start lock in its state folder.
  const states = join(root, 'var/lib/baton');
  const ready = quote(join(states, validator, 'ready'));
  const binding = [
    `ExecStartPost=touch ${ready}`,
    `ExecStopPost=rm -f ${ready}`,
    `ExecStopPost=-systemctl stop --no-block ${unit}`,
  ];
  return {
    guard: files['guard.service'],
    // Under Type=notify, each guard would start a process every second to feed the watchdog.
    guardDropIn: ['[Service]', 'Type=simple', ...(isBoundToGuard(kind) ? binding : [])].join('\n'),
    validatorDropIn: files['validator.conf'].replaceAll(
      /(?<=PathExists=!?)(\/run\/baton-guard|\/var\/lib\/baton)/g,
      () => states,
    ),
  };
};
