import { createLaunchSite, type Files } from './launch-host.ts';

/** The ways in which operators' units start a client. `/T` is the site's folder. */

export interface UnitLayout {
  readonly unit: string;
  readonly files?: Files;
  /** The services of the Compose project. Each mounts the site's folder. */
  readonly services?: readonly object[];
  /** The command line of the unit's process. Without it, the unit is stopped. */
  readonly running?: string;
}

export const readableLayouts: Record<string, (command: string, options: string) => UnitLayout> = {
  flags: (command, options) => ({ unit: `ExecStart=${command} ${options}` }),
  'a drop-in': (command, options) => ({
    unit: `ExecStart=${command}`,
    files: {
      'etc/node.service.d/a.conf': `[Service]\nExecStart=\nExecStart=${command} ${options}`,
    },
  }),
  'a variable': (command, options) => ({
    unit: `Environment="OPTIONS=${options}"\nExecStart=${command} $OPTIONS`,
  }),
  'an EnvironmentFile': (command, options) => ({
    unit: `EnvironmentFile=/T/env\nExecStart=${command} $OPTIONS`,
    files: { env: `OPTIONS=${options}` },
  }),
  'a start script': (command, options) => ({
    unit: 'ExecStart=/T/start.sh --verbose',
    files: {
      'start.sh': `#!/bin/sh\n. /T/env\nexec ${command} $OPTIONS`,
      env: `OPTIONS="${options}"`,
    },
  }),
  'docker run': (command, options) => ({
    unit: `ExecStart=docker run --rm -v /T:/T img ${command} ${options}`,
  }),
  Compose: (command, options) => ({
    unit: 'ExecStart=docker compose -f /T/compose.yaml up --remove-orphans',
    services: [{ command: `${command} ${options}` }],
  }),
};

/** Each may give the client options that cannot be read. */
export const hiddenLayouts: Record<string, (command: string) => UnitLayout> = {
  'a missing EnvironmentFile': (command) => ({
    unit: `EnvironmentFile=/T/missing\nExecStart=${command} $OPTIONS`,
  }),
  'a missing script': () => ({ unit: 'ExecStart=/T/missing.sh --verbose' }),
  "options from a program's output": (command) => ({
    unit: 'ExecStart=/T/start.sh',
    files: { 'start.sh': `#!/bin/sh\nexec ${command} $(print-options)` },
  }),
  'a launcher in Python': (command) => ({ unit: `ExecStart=python3 /T/start.py ${command}` }),
  'a script in the image': (command) => ({
    unit: `ExecStart=docker run -v /T:/T img /entry.sh ${command}`,
  }),
  'a Compose that fails': () => ({ unit: 'ExecStart=docker compose up --remove-orphans' }),
  'a unit without a command': () => ({ unit: '' }),
};

export const createUnitSite = ({
  unit,
  files = {},
  services,
  running,
}: UnitLayout): ReturnType<typeof createLaunchSite> => {
  const reply = (query: string): string | null => {
    if (running !== undefined && query.includes('/proc/')) {
      return Buffer.from(site.expand(running).replaceAll(' ', '\0')).toString('base64');
    }
    if (query.endsWith('image inspect img')) return '[{"Config": {}}]';
    if (query.includes(' ps --all')) return '';
    if (!services || !query.endsWith(' config')) return null;
    const complete = services.map((service) => ({ image: 'img', volumes: ['/T:/T'], ...service }));
    return site.expand(JSON.stringify({ services: Object.fromEntries(complete.entries()) }));
  };
  const site = createLaunchSite({
    systemctl: async (verb) => (verb === 'show' ? `MainPID=${running ? 7 : 0}\n` : ''),
    run: async (argv) => {
      const stdout = reply(argv.join(' '));
      return { exitCode: stdout === null ? 1 : 0, stdout: stdout ?? '' };
    },
  });
  site.writeUnit(unit);
  site.write(files);
  return site;
};
