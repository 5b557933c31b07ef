import { expect, test } from 'vitest';
import { identifyBoot } from './machine-identity.ts';

const bootId = '0f0e0d0c-0000-4000-8000-000000000001';
const uuid = '4c4c4544-0030-3010-8043-b4c04f4e4d32';
const dmi = '/sys/class/dmi/id';
const procMount = '22 1 0:21 / /proc rw - proc proc rw\n';

type Files = Readonly<Record<string, string | null>>;

const server: Files = {
  '/proc/sys/kernel/random/boot_id': `${bootId}\n`,
  '/proc/self/mountinfo': `${procMount}23 22 0:21 /sys /proc/sys ro - proc proc rw\n`,
  '/proc/cpuinfo': 'processor\t: 0\nflags\t\t: fpu vme sse2\n',
  [`${dmi}/sys_vendor`]: 'Dell Inc.\n',
  [`${dmi}/product_uuid`]: `${uuid.toUpperCase()}\n`,
  [`${dmi}/board_serial`]: 'CN123\n',
};
const guest: Files = { ...server, '/proc/cpuinfo': 'flags\t\t: fpu hypervisor sse2\n' };
const arm = { '/proc/cpuinfo': 'Features\t: fp asimd\n' };
const ec2: Files = {
  ...guest,
  [`${dmi}/sys_vendor`]: 'Amazon EC2\n',
  [`${dmi}/board_asset_tag`]: 'i-0a11ce0000000001\n',
};
const identify = (files: Files) => identifyBoot({ read: (path) => files[path] ?? null });

test.each<[string, Files, string]>([
  ['an EC2 instance', ec2, 'i-0a11ce0000000001'],
  ['an EC2 instance on ARM', { ...ec2, ...arm }, 'i-0a11ce0000000001'],
  ['a physical server', server, `${uuid} CN123`],
])('%s is identified', (_, files, machine) => {
  expect(identify(files)).toEqual({ machine, id: bootId });
});

test.each<[string, Files]>([
  ['a guest of another hypervisor', guest],
  ['a guest with an asset tag like an instance id', { ...ec2, [`${dmi}/sys_vendor`]: 'QEMU\n' }],
  ['an EC2 instance without its id', { ...ec2, [`${dmi}/board_asset_tag`]: '\n' }],
  ['an ARM machine, which may be a guest', { ...server, ...arm }],
  ['a server without DMI', { ...server, [`${dmi}/product_uuid`]: null }],
  ['a machine without a boot id', { ...ec2, '/proc/sys/kernel/random/boot_id': null }],
  [
    'a container with a boot id of its own',
    {
      ...ec2,
      '/proc/self/mountinfo': `${procMount}24 22 0:30 /id /proc/sys/kernel/random/boot_id ro - tmpfs tmpfs rw\n`,
    },
  ],
  ...[
    '00000000-0000-0000-0000-000000000000',
    'FFFFFFFF-FFFF-FFFF-FFFF-FFFFFFFFFFFF',
    '03000200-0400-0500-0006-000700080009',
    '00020003-0004-0005-0006-000700080009',
    '12345678-1234-5678-90ab-cddeefaabbcc',
    'Not Settable',
  ].map((value): [string, Files] => [
    `a board with the UUID ${value}`,
    { ...server, [`${dmi}/product_uuid`]: value },
  ]),
])('%s is not', (_, files) => {
  expect(identify(files)).toBeNull();
});

test('a file that cannot be read does not keep the guard from starting', () => {
  const read = (): never => {
    throw new Error('EACCES');
  };
  expect(identifyBoot({ read })).toBeNull();
});
