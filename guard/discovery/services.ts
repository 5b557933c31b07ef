import { isWithin } from '../../adapters/os/client-files.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { parseProperties } from '../../adapters/os/commands.ts';
import { mapAll } from '../../adapters/os/map-concurrently.ts';
import type { ClientLaunch } from '../../chains/interface/node/launch.ts';
import { serviceName } from '../../core/guard/discovery.ts';
import { removeDuplicates } from '../launch/command.ts';
import type { LaunchHost } from '../launch/host.ts';
import { createLaunchReader } from '../launch/read-launch.ts';

/** Reads what each service of the machine starts. */

export interface Service {
  readonly unit: string;
  readonly user: string;
  readonly isActive: boolean;
  /** An operator wrote its unit file, and no package. */
  readonly isLocal: boolean;
  readonly launch: ClientLaunch;
}

const concurrency = 4;
const ignoredUnits = /^(systemd-|baton-(guard|companions)@|user@)|@\.service$/;
const nobody = { uid: 65_534, gid: 65_534 };

/** A stopped unit may be only among the files, and a template's instance only among the loaded. */
const listNames = async ({ systemctl }: LaunchHost): Promise<string[]> => {
  const options = ['--type=service', '--all', '--full', '--plain', '--no-legend'];
  const lists = await Promise.all([
    systemctl('list-units', ...options),
    systemctl('list-unit-files', ...options),
  ]);
  if (lists.includes('')) throw new Error('systemd does not list its services');
  const names = new Set(lists.join('\n').match(/(?<=^[ ●*]*)\w\S*/gm));
  return [...names].filter(
    (name) => serviceName.safeParse(name).success && !ignoredUnits.test(name),
  );
};

/**
 * The reader calls a unit's container runtime as the user whom its script names. Whoever can edit
 * that script must not gain rights by writing `sudo` into it.
 */
const withRightsOf = async (name: string, host: LaunchHost): Promise<LaunchHost> => {
  if (name === 'root' || name === '0') return host;
  const { uid, gid } = (await host.findUser(name)) ?? nobody;
  return {
    ...host,
    findUser: async (other) => {
      const user = await host.findUser(other);
      return { name: other, home: '$HOME', ...user, uid, gid };
    },
  };
};

const readService = async (
  properties: ReadonlyMap<string, string>,
  host: LaunchHost,
): Promise<Service> => {
  const unit = properties.get('Id') ?? '';
  const user = properties.get('User') || 'root';
  const readLaunch = createLaunchReader(await withRightsOf(user, host), systemClock);
  return {
    unit,
    user,
    isActive: !['inactive', 'failed'].includes(properties.get('ActiveState') ?? ''),
    isLocal: isWithin(properties.get('FragmentPath') ?? '', host.unitFolders[0] ?? '/'),
    launch: await readLaunch({ unit }),
  };
};

/** @throws Error if systemd does not respond. */
export const readServices = async (host: LaunchHost): Promise<Service[]> => {
  const shown = await mapAll(await listNames(host), concurrency, async (name) => {
    const wanted = 'Id,User,LoadState,ActiveState,FragmentPath';
    const properties = parseProperties(await host.systemctl('show', '-p', wanted, name));
    if (!properties.has('Id')) throw new Error(`systemd does not report on ${name}`);
    return properties;
  });
  // An alias has the id of its unit.
  const services = removeDuplicates(shown, (properties) => properties.get('Id')).filter(
    (properties) =>
      properties.get('LoadState') === 'loaded' || properties.get('ActiveState') === 'active',
  );
  return mapAll(services, concurrency, (properties) => readService(properties, host));
};
