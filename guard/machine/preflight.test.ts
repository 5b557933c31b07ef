import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { makeGuardConfig } from '../../test/support/guard/guard-harness.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { GuardConfig } from '../config/config.ts';
import {
  findMount,
  parseDiskSwaps,
  supportsNoswap,
  thisMachine,
  type FileFacts,
  type Machine,
} from './machine-facts.ts';
import { isDrill, preflight, requireSafeMachine, type PreflightInput } from './preflight.ts';

/** What keeps a guard from starting on a machine. */

const buildConfig = (paths: Record<string, unknown> = {}): GuardConfig =>
  makeGuardConfig({
    paths: { keyDir: '/run/baton/hub-1', stateDir: '/var/lib/baton/hub-1', ...paths },
  });

const folder = (mode = 0o755, uid = 0): FileFacts => ({ kind: 'folder', mode, uid });
const file = (mode = 0o600, uid = 0): FileFacts => ({ kind: 'file', mode, uid });
const files: Record<string, FileFacts | null> = {
  '/': folder(),
  '/run': folder(),
  '/run/baton': folder(),
  '/run/baton/hub-1': folder(0o700),
  '/var': folder(),
  '/var/lib': folder(),
  '/var/lib/baton': folder(),
  '/var/lib/baton/hub-1': folder(0o700),
  '/var/lib/baton/hub-1/watermark.json': file(),
  '/etc': folder(),
  '/etc/baton': folder(),
  '/etc/baton/hub-1.json': file(),
};
const root = '1 0 8:1 / / rw - ext4 /dev/sda1 rw';
const run = (type: string, options = 'rw,size=800k'): string =>
  `2 1 0:2 / /run rw,nosuid shared:5 - ${type} ${type} ${options}`;
const mounts = (...lines: string[]): string => `${[root, ...lines].join('\n')}\n`;
const kernel: Record<string, string | null> = {
  '/proc/self/mountinfo': mounts(run('tmpfs')),
  '/proc/swaps': 'Filename Type Size Used Priority\n',
  '/proc/self/cgroup': '0::/system.slice/baton-guard@hub-1.service\n',
};
const swapOn = {
  '/proc/swaps': 'Filename Type Size Used Priority\n/dev/dm-1 partition 1000 0 -2\n',
};
const noswap = { '/proc/self/mountinfo': mounts(run('tmpfs', 'rw,noswap')) };
const ownLimit = { '/sys/fs/cgroup/system.slice/baton-guard@hub-1.service/memory.swap.max': '0\n' };
const monotonicSamples = [0, 50, 100].map((at) => ({ fineMs: 9_000 + at, bootMs: 70_000 + at }));

interface Changes {
  readonly files?: Record<string, FileFacts | null>;
  readonly kernel?: Record<string, string | null>;
  readonly real?: Record<string, string>;
  readonly list?: readonly string[];
  readonly clocks?: Awaited<ReturnType<Machine['clocks']>>;
  readonly release?: string;
  readonly as?: PreflightInput['as'];
  readonly configFile?: string;
  readonly chain?: object;
}
const buildInput = (changes: Changes = {}): PreflightInput => {
  const [known, texts] = [
    { ...files, ...changes.files },
    { ...kernel, ...changes.kernel },
  ];
  const machine: Machine = {
    uid: 0,
    release: changes.release ?? '6.12.1',
    interpreter: '/usr/bin/node',
    program: '/opt/baton/guard.mjs',
    path: ['/usr/local/bin', '/usr/bin'],
    file: (path) => known[path] ?? null,
    real: (path) => changes.real?.[path] ?? path,
    list: () => changes.list ?? [],
    read: (path) => texts[path] ?? null,
    clocks: () => Promise.resolve(changes.clocks ?? monotonicSamples),
  };
  return {
    config: { ...buildConfig(), ...(changes.chain && { chain: changes.chain as never }) },
    configFile: changes.configFile ?? '/etc/baton/hub-1.json',
    as: changes.as ?? 'guard',
    machine,
  };
};
const refusals = async (changes: Changes): Promise<string[]> =>
  (await preflight(buildInput(changes))).map(({ code, message }) => `${code} ${message}`);

const daemonChain = {
  ...{ kind: 'systemd', healthCommand: ['true'], readinessCommand: ['true'] },
  ...{ watermarkCommand: null, stateCheckCommand: null },
};

test.each([{ kind: 'near' }, { kind: 'polkadot' }, daemonChain])(
  'the user of a $kind client may own the key folder',
  async (chain) => {
    const owned = {
      '/run/baton/hub-1': folder(0o700, 1_000),
      '/run/baton/hub-1/key': file(0o600, 1_000),
    };
    expect(await refusals({ chain, files: owned, as: 'check' })).toEqual([]);
  },
);

test('a machine as the installer leaves it is accepted, before and after installation', async () => {
  expect(await refusals({})).toEqual([]);
  const notYet = {
    '/run/baton': null,
    '/run/baton/hub-1': null,
    '/var/lib/baton': null,
    '/var/lib/baton/hub-1': null,
    '/etc/baton': null,
  };
  expect(await refusals({ as: 'check', files: notYet, configFile: '/home/me/hub-1.json' })).toEqual(
    [],
  );
});
test.each<[string, Changes, string[]]>([
  [
    'folder above the keys',
    { files: { '/run/baton': folder(0o775) } },
    [wording('PathUnsafe paths.keyDir', '/run/baton', '0775')],
  ],
  [
    'folder above the watermark',
    { files: { '/var/lib': folder(0o777) } },
    [wording('PathUnsafe paths.stateDir', '/var/lib', '0777')],
  ],
  [
    'folder that a link above the keys leads to',
    {
      files: { '/run/baton': { kind: 'link', mode: 0o777, uid: 0 }, '/run/d': folder(0o722) },
      real: { '/run/baton/hub-1': '/run/d/hub-1' },
    },
    [wording('PathUnsafe paths.keyDir', '/run/d', '0722')],
  ],
  [
    'folder of another user',
    { files: { '/etc/baton': folder(0o755, 1_000) } },
    [wording('PathUnsafe config', '/etc/baton', '1000')],
  ],
  [
    'configuration',
    { files: { '/etc/baton/hub-1.json': file(0o620) } },
    [wording('PathUnsafe config', '/etc/baton/hub-1.json', '0620')],
  ],
  [
    'configuration of another user',
    { files: { '/etc/baton/hub-1.json': file(0o600, 1_000) } },
    [wording('PathUnsafe config', '/etc/baton/hub-1.json', '1000')],
  ],
  [
    'key folder that others may list',
    { files: { '/run/baton/hub-1': folder(0o750) } },
    [wording('PathUnsafe paths.keyDir', '/run/baton/hub-1', '0750')],
  ],
  [
    'key folder that is a link',
    { files: { '/run/baton/hub-1': { kind: 'link', mode: 0o777, uid: 0 } } },
    [wording('PathUnsafe paths.keyDir', '/run/baton/hub-1')],
  ],
  [
    'key that others could read',
    { files: { '/run/baton/hub-1/key': file(0o440) } },
    [wording('PathUnsafe key file', '/run/baton/hub-1/key', '0440')],
  ],
  [
    'watermark',
    { files: { '/var/lib/baton/hub-1/watermark.json': file(0o606) } },
    [wording('PathUnsafe paths.stateDir', '/var/lib/baton/hub-1/watermark.json', '0606')],
  ],
])('%s that others could change', async (_, changes, expected) => {
  expect(await refusals(changes)).toEqual(expected);
});

test('a sticky folder protects its files from being replaced', async () => {
  const at = { '/tmp': folder(0o1777), '/tmp/hub-1.json': file() };
  expect(await refusals({ files: at, configFile: '/tmp/hub-1.json' })).toEqual([]);
  const link = { kind: 'link', mode: 0o777, uid: 0 } as const;
  const linked = {
    ...at,
    '/etc/baton/hub-1.json': link,
    '/srv': folder(0o777),
    '/srv/hub-1.json': file(),
  };
  expect(
    await refusals({ files: linked, real: { '/etc/baton/hub-1.json': '/srv/hub-1.json' } }),
  ).toEqual([wording('PathUnsafe config', '/srv', '0777')]);
});

test.each<[string, Changes, string[]]>([
  [
    'a disk',
    { kernel: { '/proc/self/mountinfo': mounts() } },
    [wording('KeyStorageUnsafe paths.keyDir', '/run/baton/hub-1', 'ext4')],
  ],
  [
    'a disk mounted over the tmpfs',
    {
      kernel: {
        '/proc/self/mountinfo': mounts(run('tmpfs'), '3 2 8:2 / /run/baton rw - xfs /dev/sdb rw'),
      },
    },
    [wording('KeyStorageUnsafe paths.keyDir', '/run/baton/hub-1', 'xfs')],
  ],
  [
    'an unknown file system',
    { kernel: { '/proc/self/mountinfo': null } },
    [wording('KeyStorageUnsafe paths.keyDir', '/run/baton/hub-1')],
  ],
])('keys on %s', async (_, changes, expected) => {
  expect(await refusals(changes)).toEqual(expected);
});

test.each<[string, Changes, string | null]>([
  ['a tmpfs', { kernel: { ...swapOn, ...ownLimit } }, wording('/run/baton/hub-1')],
  [
    'a tmpfs with noswap, but a guard that is swapped',
    { kernel: { ...swapOn, ...noswap } },
    wording(),
  ],
  [
    'a tmpfs with noswap and a guard that stays in memory',
    { kernel: { ...swapOn, ...noswap, ...ownLimit } },
    null,
  ],
  [
    'a ramfs and a guard that stays in memory',
    { kernel: { ...swapOn, ...ownLimit, '/proc/self/mountinfo': mounts(run('ramfs')) } },
    null,
  ],
  [
    'cgroups of version 1',
    { kernel: { ...swapOn, ...noswap, '/proc/self/cgroup': '1:name=systemd:/x\n' } },
    wording(),
  ],
  [
    'a kernel that cannot',
    {
      as: 'check',
      release: '6.3.9',
      kernel: { ...swapOn, '/sys/fs/cgroup/cgroup.controllers': 'cpu memory' },
    },
    wording('/run/baton/hub-1'),
  ],
  [
    'a kernel that can',
    {
      as: 'check',
      release: '6.4.0',
      kernel: { ...swapOn, '/sys/fs/cgroup/cgroup.controllers': 'cpu memory' },
    },
    null,
  ],
  ['no list of swaps', { kernel: { '/proc/swaps': null } }, wording('/proc/swaps')],
])('swap on a disk, and %s', async (_, changes, reason) => {
  const found = await refusals(changes);
  expect(found.map((item) => item.split(' ')[0])).toEqual(reason === null ? [] : ['SwapUnsafe']);
  if (reason !== null) expect(found[0]).toEqual(reason);
});

const canHibernate = {
  '/sys/power/disk': '[platform] shutdown reboot suspend test_resume\n',
  '/sys/power/resume': '259:1\n',
  '/sys/power/resume_offset': '0\n',
};
const offset = {
  '/proc/cmdline':
    'BOOT_IMAGE=/vmlinuz root=/dev/nvme0n1p1 ro resume_offset=38912 resume=/dev/nvme0n1p1 quiet\n',
};
const login = {
  '/etc/systemd/logind.conf': '[Login]\n#IdleAction=hibernate\nHandlePowerKey = hybrid-sleep\n',
};
const safeSwap = { ...swapOn, ...noswap, ...ownLimit };

test.each<[string, Changes, string[]]>([
  [
    'by the agent of EC2',
    { kernel: canHibernate, files: { '/var/lib/hibinit-agent/hibernation-enabled': file() } },
    ['/var/lib/hibinit-agent/hibernation-enabled'],
  ],
  [
    'by that agent with a folder of its own',
    {
      kernel: { ...canHibernate, '/etc/hibinit-config.cfg': '[core]\nstate-dir = /srv/hib/\n' },
      files: { '/srv/hib/hibernation-enabled': file() },
    },
    ['/srv/hib/hibernation-enabled'],
  ],
  [
    'into a swap file, since it booted',
    { kernel: { ...canHibernate, ...offset } },
    ['resume_offset', '38912'],
  ],
  [
    'into a swap file, from now on',
    { kernel: { ...canHibernate, '/sys/power/resume_offset': '38912\n' } },
    ['/sys/power/resume_offset'],
  ],
  [
    'when a key is pressed',
    { kernel: { ...canHibernate, ...safeSwap, ...login } },
    ['HandlePowerKey', '/etc/systemd/logind.conf'],
  ],
  [
    'when it is idle',
    {
      kernel: {
        ...canHibernate,
        ...safeSwap,
        '/etc/systemd/logind.conf.d/9.conf': 'IdleAction=hibernate',
      },
      files: { '/etc/systemd/logind.conf.d': folder() },
      list: ['9.conf'],
    },
    ['IdleAction', '/etc/systemd/logind.conf.d/9.conf'],
  ],
])('a machine that is set up to hibernate %s is refused', async (_, changes, data) => {
  for (const as of ['guard', 'check'] as const) {
    const kernelFiles = { ...changes.kernel, '/sys/fs/cgroup/cgroup.controllers': 'memory' };
    expect(await refusals({ ...changes, as, kernel: kernelFiles })).toEqual([
      wording('HibernationUnsafe', ...data),
    ]);
  }
});

test.each<[string, Changes]>([
  [
    'merely could, as installers leave it',
    {
      kernel: {
        ...canHibernate,
        ...safeSwap,
        '/proc/cmdline': 'ro resume=/dev/mapper/rhel-swap quiet',
      },
    },
  ],
  [
    'has the agent of EC2, and was launched without hibernation',
    { kernel: { ...canHibernate, '/etc/hibinit-config.cfg': '[core]\n' } },
  ],
  [
    'has a swap file that was not made for it',
    { kernel: { ...canHibernate, ...offset, '/proc/cmdline': 'resume=UUID=1 resume_offset=0' } },
  ],
  ['would if it had a swap', { kernel: { ...canHibernate, ...login } }],
  [
    'has a later setting that overrides it',
    {
      kernel: {
        ...canHibernate,
        ...safeSwap,
        ...login,
        '/etc/systemd/logind.conf.d/9.conf': '[Login]\nHandlePowerKey=poweroff\n',
      },
      files: { '/etc/systemd/logind.conf.d': folder() },
      list: ['9.conf', 'README'],
    },
  ],
  [
    'leaves that to its key for it',
    {
      kernel: {
        ...canHibernate,
        ...safeSwap,
        '/etc/systemd/logind.conf': 'HandleHibernateKey=hibernate\n',
      },
    },
  ],
  ['has a kernel without it', { kernel: offset }],
  [
    'boots with nohibernate',
    { kernel: { ...canHibernate, '/proc/cmdline': 'resume_offset=38912 nohibernate' } },
  ],
  [
    'boots with hibernate=no',
    { kernel: { ...canHibernate, '/proc/cmdline': 'resume_offset=38912 hibernate=no' } },
  ],
])('a machine that %s is accepted', async (_, changes) => {
  expect(await refusals(changes)).toEqual([]);
});

test('compressed memory does not count as disk swap, unless it has a backing device', () => {
  const text =
    'Filename Type Size Used Priority\n/dev/zram0 partition 1 0 1\n/dev/zram1 partition 1 0 1\n/dev/zram2 partition 1 0 1\n/swap file 1 0 1\n';
  const backing: Record<string, string> = { zram0: 'none\n', zram1: '/dev/sdb\n' };
  expect(parseDiskSwaps(text, (name) => backing[name] ?? null)).toEqual(['/dev/zram1', '/swap']);
});

test.each([
  ['no clock that counts a suspend', [{ fineMs: 0, bootMs: null }], []],
  [
    'a fine clock that goes back',
    [0, 50, 40].map((at, item) => ({ fineMs: at, bootMs: item * 50 })),
    [],
  ],
  [
    'a coarse clock that goes back',
    [0, 50, 40].map((at, item) => ({ fineMs: item * 50, bootMs: at })),
    [],
  ],
  ['clocks that stand still', [0, 0].map(() => ({ fineMs: 7, bootMs: 7 })), []],
  [
    'a coarse clock that does not count',
    [0, 200].map((at) => ({ fineMs: at, bootMs: 7 })),
    ['/proc/uptime'],
  ],
  ['no number', [{ fineMs: 0, bootMs: Number.NaN }], []],
  ['nothing', [], []],
])('%s', async (_, clocks, data) => {
  const found = await refusals({ clocks });
  expect(found).toHaveLength(1);
  expect(found[0]).toEqual(wording('ClockUnsafe', ...data));
});

test('a suspend between clock samples is not a fault', async () => {
  expect(
    await refusals({ clocks: [0, 200].map((at) => ({ fineMs: at, bootMs: at * 100 })) }),
  ).toEqual([]);
});

test('all faults are reported together, each with its fix', async () => {
  const changes = { files: { '/run/baton': folder(0o777) }, kernel: swapOn };
  const refused = requireSafeMachine(buildInput(changes));
  await expect(refused).rejects.toMatchObject({
    code: 'SwapUnsafe',
    message: wording('/dev/dm-1', 'paths.keyDir', '/run/baton', '0777'),
    fix: wording('swapoff -a', 'chmod go-w', '/run/baton'),
  });
  await expect(requireSafeMachine(buildInput())).resolves.toBeUndefined();
});

test('parses stacked mounts, a mount point with a space, and a path with ..', () => {
  const text = mounts(
    run('tmpfs'),
    String.raw`3 1 0:3 / /with\040space rw - ramfs ramfs rw`,
    '4 1 0:4 / /run rw - ext4 /dev/sdc rw',
  );
  expect(findMount(text, '/run/baton')?.type).toBe('ext4');
  expect(findMount(text, '/with space/x')?.type).toBe('ramfs');
  expect(findMount(text, '/running')?.type).toBe('ext4');
  expect(findMount(text, '/run/../with space')?.type).toBe('ramfs');
  expect(findMount('', '/run')).toBe(null);
  expect(['6.3.99', '6.4.0-1-amd64', '7.0.0', '5.15.0', 'x'].map(supportsNoswap)).toEqual([
    false,
    true,
    true,
    false,
    false,
  ]);
});

test('only a configuration whose keys are below BATON_ROOT is a drill', () => {
  const drill = buildConfig({ keyDir: '/tmp/d/run/k', stateDir: '/tmp/d/s' });
  expect([
    isDrill(drill, '/tmp/d'),
    isDrill(drill, '/tmp/d2'),
    isDrill(drill, '/'),
    isDrill(drill, ''),
    isDrill(drill, undefined),
  ]).toEqual([...[true, false, false, false, false]]);
  expect(isDrill(buildConfig(), '/tmp/d')).toBe(false);
  expect(
    isDrill(buildConfig({ keyDir: '/tmp/d/../../run/k', stateDir: '/tmp/d/s' }), '/tmp/d'),
  ).toBe(false);
});

test('the checks run on the real machine', async () => {
  const dir = tempDirForTest('preflight-');
  mkdirSync(join(dir, 'open'));
  chmodSync(join(dir, 'open'), 0o777);
  writeFileSync(join(dir, 'open', 'c.json'), '{}', { mode: 0o600 });
  symlinkSync('open', join(dir, 'link'));
  expect([
    thisMachine.file(join(dir, 'link'))?.kind,
    thisMachine.file(join(dir, 'open', 'c.json'))?.kind,
    thisMachine.file(join(dir, 'no')),
  ]).toEqual(['link', 'file', null]);
  expect(thisMachine.list(join(dir, 'open'))).toEqual(['c.json']);
  expect(thisMachine.read(join(dir, 'no'))).toBe(null);
  const config = buildConfig({ keyDir: join(dir, 'k'), stateDir: join(dir, 's') });
  const found = await preflight({
    config,
    configFile: join(dir, 'link', 'c.json'),
    as: 'guard',
    machine: thisMachine,
  });
  expect(found.map(({ message }) => message)).toContainEqual(
    wording('config', join(dir, 'open'), '0777'),
  );
  expect(found.filter(({ code }) => code === 'ClockUnsafe')).toEqual([]);
});

test.each<[string, Changes]>([
  ['node', { files: { '/usr/bin/node': file(0o755, 1_001) } }],
  ['node', { as: 'check', files: { '/usr/bin': folder(0o777), '/usr/bin/node': file(0o755) } }],
  ['guard', { files: { '/opt/baton/guard.mjs': file(0o664) } }],
  ['guard', { files: { '/opt/baton/blst.node': file(0o644, 1_001) } }],
  [
    'chain.healthCommand',
    { files: { '/usr/local/bin': folder(0o1777), '/usr/bin/h': file(0o755) } },
  ],
  ['chain.healthCommand', { files: { '/usr/bin/h': file(0o775) } }],
])('only root may be able to change what root runs: %s', async (field, changes) => {
  expect(await refusals(changes)).toEqual([wording(`PathUnsafe ${field}`)]);
});

const agave = '/home/sol/.local/share/solana/install/active_release/bin/agave-validator';
const solana = {
  kind: 'solana',
  client: 'agave',
  command: [agave],
  ledger: '/mnt/ledger',
  identity: '1'.repeat(32),
  spareIdentity: '2'.repeat(32),
  spareKeypair: '/home/sol/spare-identity.json',
  rpc: 'http://127.0.0.1:8899',
};
const solHome = { '/home/sol': folder(0o750, 1_001), '/home/sol/.local': folder(0o775, 1_001) };

test.each(['check', 'guard'] as const)('agave in a home passes as %s', async (as) => {
  const files = { ...solHome, [agave]: file(0o775, 1_001) };
  expect(await refusals({ as, chain: solana, files })).toEqual([]);
});

test.each([
  ['a second user owns', file(0o755, 1_002)],
  ['everyone can write', file(0o757, 1_001)],
  ["root's group can write", file(0o775)],
])('a program in a home that %s is refused', async (_, program) => {
  expect(await refusals({ chain: solana, files: { ...solHome, [agave]: program } })).toEqual([
    wording('PathUnsafe', 'chain.command', agave, '1001'),
  ]);
});

test('the installer’s own folder, and a file that a command only reads, may be another user’s', async () => {
  const chain = { ...buildConfig().chain, watermarkCommand: ['cat', '/srv/mark'] };
  expect(
    await refusals({
      as: 'check',
      chain,
      files: { '/opt/baton': folder(0o755, 1_001), '/srv/mark': file(0o644, 1_001) },
    }),
  ).toEqual([]);
});

test.each(['/dev/shm/p.sock', '/dev/shm/not-yet/p.sock'])(
  'any user could listen at %s',
  async (socket) => {
    const chain = {
      kind: 'cometbft',
      chainId: 'hub',
      publicKey: `${'A'.repeat(43)}=`,
      socket: `unix://${socket}`,
      rpc: 'http://127.0.0.1:1',
    };
    expect(await refusals({ chain, files: { '/dev/shm': folder(0o1777) } })).toEqual([
      wording('PathUnsafe', 'chain.socket', '/dev/shm', '01777'),
    ]);
  },
);
