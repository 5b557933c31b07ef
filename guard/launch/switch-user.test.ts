import { expect, test } from 'vitest';
import { createLaunchSite } from '../../test/support/guard/launch-host.ts';

const uids: Record<string, number> = { root: 0, val: 60_001, other: 60_002 };
const findUser = async (name: string) => {
  const uid = uids[name];
  return uid === undefined ? null : { name, uid, gid: uid, home: '/' };
};

test.each<[script: string, sudoRule: string | null, runsAs: string]>([
  ['sudo /T/docker start a', null, 'val'],
  ['sudo -u other docker start a', null, 'val'],
  ['sudo -u unknown sudo docker start a', 'docker', 'root'],
  ['su -c "docker start a"', 'ALL', 'val'],
  ['runuser -u root -- docker start a', 'ALL', 'val'],
  ['gosu root docker start a', 'ALL', 'val'],
  ['sudo /T/docker start a', 'docker', 'val'],
  ['sudo LD_PRELOAD=/T/own docker start a', 'docker', 'val'],
  ['LD_PRELOAD=/T/own sudo -E docker start a', 'docker', 'val'],
  ['PATH=/T/own sudo docker start a', 'docker', 'root'],
  ['sudo -E docker start a', 'ALL', 'root'],
  ['sudo -u other docker start a', 'ALL', 'other'],
])('for `%s` and the sudo rule %s, the runtime is queried as %s', async (script, rule, runsAs) => {
  const queries: string[] = [];
  const site = createLaunchSite({
    findUser,
    run: async (argv) => {
      if (!argv.includes('sudo')) queries.push(argv.join(' '));
      const isAllowed = rule === 'ALL' || argv[argv.indexOf('--') + 1] === rule;
      return { exitCode: argv.includes('sudo') && isAllowed ? 0 : 1, stdout: '' };
    },
  });
  site.writeUnit('User=val\nExecStart=/T/start.sh');
  site.write({ 'start.sh': script });
  await site.read();

  expect(queries).not.toEqual([]);
  for (const query of queries) {
    expect(Number(/--reuid=(\d+)/.exec(query)?.[1] ?? 0)).toBe(uids[runsAs]);
    if (runsAs !== 'val') expect(query).not.toContain(site.expand('/T/own'));
  }
});

test("a runtime that is declared for another user gets none of the unit's variables", async () => {
  const queries: string[] = [];
  const site = createLaunchSite({
    findUser,
    run: async (argv) => {
      queries.push(argv.join(' '));
      return { exitCode: 1, stdout: '' };
    },
  });
  site.writeUnit('User=val\nEnvironment=PATH=/own\nExecStart=client');
  await site.read({ launches: { runtime: 'docker', container: 'a', user: 'other' } });

  expect(queries).not.toEqual([]);
  expect(queries.join()).not.toContain('/own');
});
