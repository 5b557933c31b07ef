import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { agentFiles, agentPackages } from '../../../core/guard/ssm-agent.ts';
import { buildFakeAgent } from '../../../test/support/ssm-agent.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { buildRegisterScript, type Registration } from './register-script.ts';

/** A folder stands for the machine. SSM accepts the code `good`, and gives `mi-` and the activation's id. */
const createMachine = (program: string = agentPackages.system.program) => {
  const root = tempDirForTest('register-');
  const inRoot = (text: string) =>
    text.replaceAll(/\/(?:var\/lib|etc|usr\/bin|snap)\/amazon/g, `${root}$&`);
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), inRoot(text), { mode: 0o755 });
  };
  write(program, buildFakeAgent('ssm'));
  write('bin/ssm', '#!/bin/sh\nset -- $1; [ "$4" = good ] && echo "mi-$6"');
  write('bin/systemctl', `#!/bin/sh\necho "$*" >>${root}/calls`);
  const register = (id: string, changes: Partial<Registration> = {}) => {
    const script = buildRegisterScript({
      activation: { id, code: 'good' },
      name: 'baton/hub-1/amber',
      account: '123456789012',
      region: 'us-east-1',
      isKnownDead: false,
      ...changes,
    });
    const env = { PATH: `${root}/bin:${process.env['PATH']}` };
    return spawnSync('sh', ['-euc', inRoot(script)], { env }).status;
  };
  const read = (path: string) => readFileSync(join(root, path), 'utf8');
  return {
    root,
    write,
    read,
    register,
    readKey: () => read(`${agentFiles.vault}/RegistrationKey`),
  };
};

test.each(Object.values(agentPackages))(
  '$program registers while it is stopped',
  ({ program, unit }) => {
    const machine = createMachine(program);
    expect(machine.register('a1')).toBe(0);
    expect(machine.readKey()).toBe('key of mi-a1\n');
    expect(machine.read('calls')).toBe(`stop ${unit}\nstart ${unit}\n`);
    expect(JSON.parse(machine.read(agentFiles.settings))).toEqual({
      Profile: { ShareProfile: 'baton-ssm' },
      Ssm: { CredentialRetryMaxSleepSeconds: 60 },
    });
  },
);

test.each([
  ['', 'baton-ssm'],
  ['default', 'baton-ssm'],
  ['mine', 'mine'],
])('the profile "%s" becomes %s, and other settings stay', (before, after) => {
  const machine = createMachine();
  const settings = { Profile: { ShareProfile: before }, Ssm: { Endpoint: 'ssm.example' } };
  machine.write(agentFiles.settings, JSON.stringify(settings));
  expect(machine.register('a1')).toBe(0);
  expect(JSON.parse(machine.read(agentFiles.settings))).toMatchObject({
    Profile: { ShareProfile: after },
    Ssm: { Endpoint: 'ssm.example', CredentialRetryMaxSleepSeconds: 60 },
  });
});

test('settings that cannot be read stay, and nothing registers', () => {
  const machine = createMachine();
  machine.write(agentFiles.settings, '{');
  expect(machine.register('a1')).toBe(1);
  expect(machine.read(agentFiles.settings)).toBe('{');
  expect(machine.readKey).toThrow('ENOENT');
});

test.each<[string, Partial<Registration>, string]>([
  ['of the same node', {}, 'a2'],
  [
    'of another node, once the first is dead',
    { name: 'baton/hub-2/amber', isKnownDead: true },
    'a2',
  ],
  ['of another node', { name: 'baton/hub-1/am' }, 'a1'],
  ['in another account', { account: '022222222222', isKnownDead: true }, 'a1'],
  ['in another Region', { region: 'eu-west-1', isKnownDead: true }, 'a1'],
  ['that SSM refuses', { activation: { id: 'a2', code: 'used' } }, 'a1'],
])('a second registration %s (%j) leaves %s', (_, changes, id) => {
  const machine = createMachine();
  machine.register('a1');
  expect(machine.register('a2', changes)).toBe(id === 'a2' ? 0 : 1);
  expect(machine.readKey()).toBe(`key of mi-${id}\n`);
  expect(machine.read('calls')).toMatch(/start \S+\n$/);
});

test('a registration that Baton did not make is never replaced', () => {
  const machine = createMachine();
  machine.register('a1');
  rmSync(join(machine.root, agentFiles.origin));
  expect(machine.register('a2', { isKnownDead: true })).toBe(1);
  expect(machine.readKey()).toBe('key of mi-a1\n');
});
