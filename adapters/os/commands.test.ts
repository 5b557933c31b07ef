import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { cgroupsEmpty, getCgroupPaths } from './cgroup.ts';
import { isUnitDown, parseProperties, runCommand } from './commands.ts';
import { hangMs } from '../../test/support/wait.ts';

const unit = 'gaiad.service';
const stopped = {
  LoadState: 'loaded',
  ActiveState: 'inactive',
  SubState: 'dead',
  Job: '',
  TasksCurrent: '0',
  ControlGroup: '',
  Slice: 'system.slice',
};
const isDown = (options: Partial<Record<keyof typeof stopped, string>>, empty = true): boolean =>
  isUnitDown(unit, new Map(Object.entries({ ...stopped, ...options })), () => empty);

describe('a program', () => {
  test('receives its whole input, then end of file', async () => {
    expect(
      await runCommand(['cat'], { timeoutMs: hangMs, input: Buffer.from('a secret') }),
    ).toEqual({ exitCode: 0, stdout: 'a secret' });
    expect(await runCommand(['cat'], { timeoutMs: hangMs })).toEqual({ exitCode: 0, stdout: '' });
  });
  test('that does not read its input still returns its exit code', async () => {
    expect(
      await runCommand(['sh', '-c', 'exit 3'], {
        timeoutMs: hangMs,
        input: Buffer.alloc(1_000_000),
      }),
    ).toEqual({ exitCode: 3, stdout: '' });
    expect(
      await runCommand(['/no/such/program'], { timeoutMs: hangMs, input: Buffer.from('x') }),
    ).toEqual({ exitCode: 127, stdout: '' });
  });
  test('is killed even with a timeout of zero', async () => {
    expect((await runCommand(['sleep', '100'], { timeoutMs: 0 })).exitCode).toBe(127);
  });
});

describe('a unit is down', () => {
  test.for<Partial<typeof stopped>>([
    {},
    { ActiveState: 'failed', SubState: 'failed' },
    { LoadState: 'masked', Slice: '' },
    { Job: '0' },
    { TasksCurrent: '[not set]' },
    { TasksCurrent: '18446744073709551615' },
    { SubState: 'dead-resources-pinned' },
  ])('%j', (options) => {
    expect(isDown(options)).toBe(true);
  });
  test.for<Partial<typeof stopped>>([
    { ActiveState: 'active', SubState: 'running' },
    { ActiveState: 'activating', SubState: 'start-pre' },
    { ActiveState: 'activating', SubState: 'auto-restart' },
    { ActiveState: 'deactivating', SubState: 'stop-sigterm' },
    { ActiveState: 'reloading' },
    { ActiveState: 'unknown' },
    { SubState: 'dead-before-auto-restart' },
    { ActiveState: 'failed', SubState: 'failed-before-auto-restart' },
    { SubState: '' },
    { Job: '71' },
    { TasksCurrent: '1' },
    { TasksCurrent: '' },
    { LoadState: 'not-found' },
    { LoadState: 'error' },
  ])('not with %j', (options) => {
    expect(isDown(options)).toBe(false);
  });
  test('not when systemd reports no properties, or only some', () => {
    expect(isUnitDown(unit, new Map(), () => true)).toBe(false);
    for (const name of Object.keys(stopped).filter(
      (key) => key !== 'ControlGroup' && key !== 'Slice',
    )) {
      const properties = new Map(Object.entries(stopped));
      properties.delete(name);
      expect([name, isUnitDown(unit, properties, () => true)]).toEqual([name, false]);
    }
  });
  test('not when task accounting is off and a process remains', () => {
    expect(isDown({ TasksCurrent: '[not set]' }, false)).toBe(false);
    expect(isDown({ TasksCurrent: '18446744073709551615' }, false)).toBe(false);
  });
});

test('properties are parsed by name, in any order', () => {
  expect([...parseProperties('SubState=dead\nExecStart=a=b\n\nJob=\n')]).toEqual([
    ['SubState', 'dead'],
    ['ExecStart', 'a=b'],
    ['Job', ''],
  ]);
});

describe('the cgroups of a unit', () => {
  test('include the one that systemd reports, and the default locations', () => {
    expect(getCgroupPaths(unit, { controlGroup: '', slice: 'system.slice' })).toEqual([
      '/system.slice/gaiad.service',
    ]);
    expect(
      getCgroupPaths(unit, { controlGroup: '/x/gaiad.service', slice: 'chain-hub.slice' }),
    ).toEqual([
      '/x/gaiad.service',
      '/chain.slice/chain-hub.slice/gaiad.service',
      '/system.slice/gaiad.service',
    ]);
    expect(getCgroupPaths('my-node@a.service', { controlGroup: '/', slice: '' })).toEqual([
      '/system.slice/my-node@a.service',
      String.raw`/system.slice/system-my\x2dnode.slice/my-node@a.service`,
    ]);
    expect(getCgroupPaths(unit, { controlGroup: '', slice: '-.slice' })[0]).toBe('/gaiad.service');
  });
});

describe('a cgroup tree', () => {
  const made: string[] = [];
  const createTree = (files: Record<string, string>): string => {
    const root = mkdtempSync(join(tmpdir(), 'cg-'));
    made.push(root);
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(join(root, path), { recursive: true });
      writeFileSync(join(root, path, 'cgroup.procs'), text);
    }
    return root;
  };
  afterAll(() => {
    for (const root of made) rmSync(root, { recursive: true });
  });
  const at = '/system.slice/gaiad.service';
  test('is empty if the unit has no cgroup, or an empty one', () => {
    expect(cgroupsEmpty([at], [createTree({ '.': '1\n' })])).toBe(true);
    expect(cgroupsEmpty([at], [createTree({ '.': '1\n', [at]: '', [`${at}/sub`]: '' })])).toBe(
      true,
    );
  });
  test('is not empty with a process in the unit or in a child cgroup', () => {
    expect(cgroupsEmpty([at], [createTree({ '.': '1\n', [at]: '54\n' })])).toBe(false);
    expect(
      cgroupsEmpty(
        [at],
        [createTree({ '.': '1\n', [at]: '', [`${at}/sub/sub`]: '54\n', [`${at}/sub`]: '' })],
      ),
    ).toBe(false);
  });
  test('is checked in every mounted hierarchy', () => {
    expect(
      cgroupsEmpty([at], [createTree({ '.': '1\n' }), createTree({ '.': '1\n', [at]: '54\n' })]),
    ).toBe(false);
  });
  test('is not empty if it is unreadable or too large', () => {
    expect(cgroupsEmpty([at], [createTree({})])).toBe(false);
    expect(cgroupsEmpty([at], [])).toBe(false);
    const root = createTree({ '.': '1\n', [at]: '' });
    rmSync(join(root, at, 'cgroup.procs'));
    mkdirSync(join(root, at, 'cgroup.procs'));
    expect(cgroupsEmpty([at], [root])).toBe(false);
    const wide = Object.fromEntries(
      Array.from({ length: 1_000 }, (_, index) => [`${at}/${String(index)}`, '']),
    );
    expect(cgroupsEmpty([at], [createTree({ '.': '1\n', [at]: '', ...wide })])).toBe(false);
  });
});

test('a child process inherits neither the watchdog nor the credentials of the guard', async () => {
  vi.stubEnv('NOTIFY_SOCKET', '/run/n');
  vi.stubEnv('WATCHDOG_PID', '7');
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'secret');
  vi.stubEnv('BATON_ROOT', '/b');
  try {
    const argv = [
      '/bin/sh',
      '-c',
      'echo "$NOTIFY_SOCKET,$WATCHDOG_PID,$AWS_SECRET_ACCESS_KEY,$BATON_ROOT,$EXTRA"',
    ];
    expect(await runCommand(argv, { timeoutMs: hangMs, env: { EXTRA: 'x' } })).toEqual({
      exitCode: 0,
      stdout: ',,,/b,x\n',
    });
  } finally {
    vi.unstubAllEnvs();
  }
});
