import { dirname, join } from 'node:path';
import { registry } from '../chains/registry.ts';
import { BatonError } from '../core/errors.ts';
import { findClockFault } from '../adapters/os/clock.ts';
import type { GuardConfig } from './config.ts';
import { hibernatesBy } from './hibernation.ts';
import {
  existingPart,
  isTrusted,
  isWithin,
  mountOf,
  parentsOf,
  swapsOf,
  takesNoswap,
  type FileFacts,
  type Machine,
} from './machine-facts.ts';
import { findUnsafePrograms } from './programs.ts';

/**
 * What the machine must be like before a guard starts on it. Each refusal names the field, what was
 * found, what is expected, and what to do.
 */

export interface PreflightInput {
  readonly config: GuardConfig;
  readonly configFile: string;
  /**
   * `check`: before the installation, when the guard's unit and its folders need not be there yet.
   */
  readonly as: 'guard' | 'check';
  readonly machine: Machine;
}

type Check = (asked: PreflightInput) => readonly BatonError[];

const othersWrite = 0o022;
const othersAny = 0o077;
const sticky = 0o1000;
const octal = (mode: number): string => `0${(mode & 0o7777).toString(8)}`;
const quoted = (path: string): string => `'${path.replaceAll("'", String.raw`'\''`)}'`;

const refuse = (
  code: 'PathUnsafe' | 'KeyStorageUnsafe' | 'SwapUnsafe' | 'HibernationUnsafe' | 'ClockUnsafe',
  of: { field: string; path?: string; is: string; expected: string; fix: string },
): BatonError =>
  new BatonError(
    code,
    `${of.field}: ${of.path ?? ''}${of.path === undefined ? '' : ' '}is ${of.is}: expected ${of.expected}`,
    of,
  );

const foreign = (field: string, path: string, { uid }: FileFacts): BatonError =>
  refuse('PathUnsafe', {
    field,
    path,
    is: `owned by uid ${uid}`,
    expected: 'root',
    fix: `chown root:root ${quoted(path)}`,
  });

/**
 * Who may write to a folder may put another file in the place of the one that was checked. A sticky
 * folder keeps it in place.
 */
const parentFault = (asked: PreflightInput, field: string, path: string): BatonError | null => {
  const found = asked.machine.file(path);
  if (found === null) return null;
  if (!isTrusted(asked.machine, found)) return foreign(field, path, found);
  if (found.kind !== 'folder' || (found.mode & othersWrite) === 0 || (found.mode & sticky) !== 0) {
    return null;
  }
  const expected = 'no write for group and others';
  return refuse('PathUnsafe', {
    field,
    path,
    is: `mode ${octal(found.mode)}`,
    expected,
    fix: `chmod go-w ${quoted(path)}`,
  });
};

const ownFault = (
  asked: PreflightInput,
  of: { field: string; path: string; kind: 'file' | 'folder'; refused: number },
): BatonError | null => {
  const { field, path } = of;
  const found = asked.machine.file(path);
  if (found === null) return null;
  if (found.kind !== of.kind) {
    return refuse('PathUnsafe', {
      field,
      path,
      is: `a ${found.kind}`,
      expected: `a ${of.kind}`,
      fix: `ls -ld ${quoted(path)}`,
    });
  }
  if (!isTrusted(asked.machine, found)) return foreign(field, path, found);
  if ((found.mode & of.refused) === 0) return null;
  const expected =
    of.refused === othersAny ? 'nothing for group and others' : 'no write for group and others';
  const fix = `chmod ${of.refused === othersAny ? 'go=' : 'go-w'} ${quoted(path)}`;
  return refuse('PathUnsafe', { field, path, is: `mode ${octal(found.mode)}`, expected, fix });
};

// Before the installation the configuration lies anywhere: the installer copies it to where only
// root may write.
const configPlace = ({ configFile, as }: PreflightInput) =>
  as === 'check' && !isWithin(configFile, '/etc/baton')
    ? []
    : [{ field: 'config', path: configFile, kind: 'file', refused: othersWrite } as const];

const placesOf = ({ config }: PreflightInput) =>
  [
    { field: 'paths.keyDir', path: config.paths.keyDir, kind: 'folder', refused: othersAny },
    { field: 'paths.stateDir', path: config.paths.stateDir, kind: 'folder', refused: othersWrite },
    {
      field: 'paths.stateDir',
      path: join(config.paths.stateDir, 'watermark.json'),
      kind: 'file',
      refused: othersWrite,
    },
    ...(config.peers
      ? ([
          { field: 'peers.keyFile', path: config.peers.keyFile, kind: 'file', refused: othersAny },
        ] as const)
      : []),
  ] as const;

const pathFaults: Check = (asked) => {
  const { machine, config } = asked;
  const faults = [...configPlace(asked), ...placesOf(asked)].flatMap(
    ({ field, path, kind, refused }) => {
      const real = existingPart(machine, path);
      // Both ways: as it is written, and as it is when links are followed.
      const parents = new Set([...parentsOf(path), ...parentsOf(join(real, 'x'))]);
      parents.delete(path);
      const target = machine.file(path)?.kind === 'link' && field === 'config' ? real : path;
      return [
        ...[...parents].map((one) => parentFault(asked, field, one)),
        ownFault(asked, { field, path: target, kind, refused }),
      ];
    },
  );
  // A key that is left from the last life: who could read it may have it.
  const left =
    machine.file(config.paths.keyDir)?.kind === 'folder' ? machine.list(config.paths.keyDir) : [];
  const keys = left.map((name) =>
    ownFault(asked, {
      field: 'key file',
      path: join(config.paths.keyDir, name),
      kind: 'file',
      refused: othersAny,
    }),
  );
  const all = [...faults, ...keys].filter((one) => one !== null);
  return all.filter(
    (one, index) => all.findIndex(({ message }) => message === one.message) === index,
  );
};

/**
 * A program may lie in another user's home for good reasons, so the advice is a copy and not a
 * change of owner.
 */
const programFaults: Check = ({ config, machine, as }) =>
  findUnsafePrograms(config, machine, as === 'guard').map(({ field, path, uid, changeable }) => {
    const user = uid === 0 ? 'root' : `uid ${uid}`;
    return refuse('PathUnsafe', {
      field,
      path,
      is: `run by ${user}, and another user may change ${changeable}`,
      expected: `${user} alone`,
      fix: `install -o root -g root -m 0755 ${quoted(path)} /usr/local/bin/  # and use that copy; or give ${quoted(changeable)} to ${user} alone`,
    });
  });

/** Whoever may make the node's socket may ask for signatures. */
const socketFaults: Check = ({ config: { chain }, machine }) => {
  const socket = registry[chain.kind]?.getSocketPath?.(chain);
  if (socket === undefined) return [];
  const path = existingPart(machine, dirname(socket));
  const mode = machine.file(path)?.mode ?? 0;
  if ((mode & 0o002) === 0) return [];
  const fix = 'Put the socket into a folder of the node’s user, such as /run/NAME.';
  return [
    refuse('PathUnsafe', {
      field: 'chain.socket',
      path,
      is: `mode ${octal(mode)}`,
      expected: 'no write for others',
      fix,
    }),
  ];
};

const memoryTypes: readonly string[] = ['tmpfs', 'ramfs'];

const storageOf = ({ machine, config }: PreflightInput) =>
  mountOf(machine.read('/proc/self/mountinfo') ?? '', existingPart(machine, config.paths.keyDir));

const storageFaults: Check = (asked) => {
  const mount = storageOf(asked);
  if (mount !== null && memoryTypes.includes(mount.type)) return [];
  const is = mount === null ? 'on an unknown file system' : `on ${mount.type}`;
  const fix = `mount -t tmpfs -o mode=0755 tmpfs /run  # findmnt --target ${quoted(asked.config.paths.keyDir)} shows what is there`;
  return [
    refuse('KeyStorageUnsafe', {
      field: 'paths.keyDir',
      path: asked.config.paths.keyDir,
      is,
      expected: 'tmpfs or ramfs',
      fix,
    }),
  ];
};

/** Whether the kernel keeps this process itself out of the swap. */
const processStays = ({ machine, as }: PreflightInput): boolean => {
  // The unit sets MemorySwapMax=0, which holds only where cgroups of version 2 count memory.
  if (as === 'check') {
    return (machine.read('/sys/fs/cgroup/cgroup.controllers') ?? '').split(/\s/).includes('memory');
  }
  const [, path] = /^0::(\/.*)$/m.exec(machine.read('/proc/self/cgroup') ?? '') ?? [];
  return (
    path !== undefined &&
    (machine.read(join('/sys/fs/cgroup', path, 'memory.swap.max')) ?? '').trim() === '0'
  );
};

const swapsOn = ({ machine }: PreflightInput): readonly string[] =>
  swapsOf(machine.read('/proc/swaps'), (name) => machine.read(`/sys/block/${name}/backing_dev`));

const swapFaults: Check = (asked) => {
  const { machine, config, as } = asked;
  const swaps = swapsOn(asked);
  if (swaps.length === 0) return [];
  const mount = storageOf(asked);
  // Before the installation the folder of the keys is not there: the installer mounts it with
  // noswap where the kernel can.
  const filesStay =
    mount?.type === 'ramfs' ||
    (mount?.type === 'tmpfs' &&
      (mount.options.includes('noswap') || (as === 'check' && takesNoswap(machine.release))));
  if (filesStay && processStays(asked)) return [];
  const why = filesStay
    ? 'and nothing keeps the memory of the guard out of it'
    : `and ${config.paths.keyDir} could be written to it`;
  const expected =
    'none, or a key folder on tmpfs with noswap (kernel 6.4) or ramfs together with cgroups of version 2';
  const fix = 'swapoff -a, and take the swap out of /etc/fstab (systemctl list-units --type swap)';
  return [
    refuse('SwapUnsafe', { field: 'swap', is: `on (${swaps.join(', ')}), ${why}`, expected, fix }),
  ];
};

/**
 * No option of a mount and no limit of a cgroup keeps a key out of the memory that hibernation
 * writes.
 */
const hibernationFaults: Check = (asked) => {
  const by = hibernatesBy(asked.machine, () => swapsOn(asked));
  if (by === null) return [];
  const expected =
    'none: it writes the keys in memory to a disk, and a machine that wakes up keeps signing';
  const fix =
    'grubby --update-kernel=ALL --args=nohibernate && reboot  # Debian and Ubuntu: add nohibernate to GRUB_CMDLINE_LINUX in /etc/default/grub, then ' +
    'update-grub && reboot. An EC2 instance: launch another one without hibernation';
  return [
    refuse('HibernationUnsafe', { field: 'hibernation', is: `set up (${by})`, expected, fix }),
  ];
};

const clockFaults = async ({ machine }: PreflightInput): Promise<BatonError[]> => {
  const fault = findClockFault(await machine.clocks());
  if (fault === null) return [];
  const fix =
    'cat /proc/uptime /sys/devices/system/clocksource/clocksource0/current_clocksource; take another clocksource, or another machine';
  return [
    refuse('ClockUnsafe', {
      field: 'clock',
      is: fault,
      expected: 'two clocks that only go forward, one of which counts a suspended machine',
      fix,
    }),
  ];
};

type PreflightCode = Parameters<typeof refuse>[0];

/** What cannot be told is a refusal too. */
const told = (code: PreflightCode, check: Check, asked: PreflightInput): readonly BatonError[] => {
  try {
    return check(asked);
  } catch (cause) {
    const is = `unknown (${(cause as Error).message})`;
    return [
      refuse(code, {
        field: 'machine',
        is,
        expected: 'an answer',
        fix: `findmnt --target ${quoted(asked.config.paths.keyDir)}; cat /proc/swaps`,
      }),
    ];
  }
};

/** Everything that speaks against a start here; empty when the guard may start. */
export const preflight = async (asked: PreflightInput): Promise<readonly BatonError[]> => [
  ...told('KeyStorageUnsafe', storageFaults, asked),
  ...told('SwapUnsafe', swapFaults, asked),
  ...told('HibernationUnsafe', hibernationFaults, asked),
  ...[pathFaults, programFaults, socketFaults].flatMap((check) => told('PathUnsafe', check, asked)),
  ...(await clockFaults(asked)),
];

/** @throws BatonError with all that preflight found; its code is that of the first. */
export const refuseUnsafe = async (asked: PreflightInput): Promise<void> => {
  const faults = await preflight(asked);
  const [first] = faults;
  if (!first) return;
  const message = faults.map((one) => one.message).join('; ');
  throw new BatonError(first.code, message, {
    field: first.field,
    fix: faults.map(({ fix }) => fix).join('; then '),
  });
};

/**
 * A drill is no machine of its own: its files, keys among them, lie below BATON_ROOT, and only then
 * nothing is looked at. A real configuration has its keys in /run, whatever the variable says.
 */
export const isDrill = ({ paths }: GuardConfig, root: string | undefined): boolean =>
  root !== undefined &&
  root !== '' &&
  root !== '/' &&
  isWithin(paths.keyDir, root) &&
  isWithin(paths.stateDir, root);
