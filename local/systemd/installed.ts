import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../adapters/os/installation.ts';
import {
  renderUnitFiles,
  type Installation,
  type UnitFiles,
} from '../../core/guard/installed-units.ts';

export type SimulatedInstallation = Pick<
  Installation,
  'validator' | 'unit' | 'kind' | 'socket' | 'hasCompanions'
>;

/** The unit files that the installer would write. */
export const renderInstalledUnits = (installation: SimulatedInstallation): UnitFiles => {
  const releaseFolder = `/opt/baton/${installation.validator}/current`;
  return renderUnitFiles(
    { ...installation, releaseFolder, command: `${releaseFolder}/run`, standbyRuns: false },
    (name) => readFileSync(join(root, 'guard', 'systemd', name), 'utf8'),
  );
};
