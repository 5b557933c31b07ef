import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runCommand } from '../../../adapters/os/commands.ts';
import { makeInvocation, makeLaunch } from '../../../test/support/guard/launch.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { listXdpObstacles } from './xdp.ts';

const both = 'cap_net_admin cap_net_raw';
const defaults = {
  ...{ flags: '', program: '\0no-xdp\0', getcap: '' },
  ...{ User: 'sol', AmbientCapabilities: '', CapabilityBoundingSet: `cap_chown ${both}` },
};

test.each<[Partial<typeof defaults>, string[]]>([
  [{}, ['CAP_NET_ADMIN', 'CAP_NET_RAW']],
  [{ flags: '--no-xdp' }, []],
  [{ flags: '$(flags)' }, []],
  [{ program: 'an older release' }, []],
  [{ AmbientCapabilities: both }, []],
  [{ AmbientCapabilities: both, flags: '--xdp-zero-copy' }, ['CAP_BPF', 'CAP_PERFMON']],
  [{ getcap: 'agave-validator cap_net_admin,cap_net_raw=p' }, []],
  [{ User: '' }, []],
  [{ User: '', CapabilityBoundingSet: 'cap_net_raw' }, ['CAP_NET_ADMIN']],
])('with %j, agave lacks %j', async (changes, missing) => {
  const { flags, program, getcap, ...properties } = { ...defaults, ...changes };
  const dir = tempDirForTest('xdp-');
  writeFileSync(join(dir, 'agave-validator'), program);
  const environment = { PATH: `${dir}/empty:${dir}` };
  const obstacles = await listXdpObstacles({
    launch: makeLaunch({ next: [makeInvocation(`agave-validator ${flags}`, { environment })] }),
    property: async (name) => properties[name as keyof typeof properties],
    run: async (argv, options) =>
      argv[0] === 'getcap' ? { exitCode: 0, stdout: getcap } : runCommand(argv, options),
  });
  expect(obstacles.flatMap(({ cause }) => cause.match(/CAP_\w+/g))).toEqual(missing);
});
