import { logFailure } from '../../adapters/os/failure-log.ts';
import type { Boot } from '../../core/safety/writer-record.ts';
import { findMount, type Machine } from './machine-facts.ts';

/**
 * Identifies the machine by something that a copy of its disk cannot have, so that a new boot
 * proves the end of every earlier guard. Only an EC2 instance and a physical server qualify. Other
 * hypervisors keep a guest's UUID when they restore it or restart it on a second host.
 */

export type MachineFiles = Pick<Machine, 'read'>;

const bootIdFile = '/proc/sys/kernel/random/boot_id';
const uuidPattern = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
/** Values that vendors leave in the firmware of many boards. */
const placeholderUuid = /^(?:[0f-]+|.*-0006-000700080009|12345678-.*)$/;

export const readDmi = ({ read }: MachineFiles, name: string): string =>
  read(`/sys/class/dmi/id/${name}`)?.trim() ?? '';

/** The Nitro system puts the instance id there. Instances on Xen have none. */
const findInstanceId = (machine: MachineFiles): string | null => {
  const tag = readDmi(machine, 'board_asset_tag');
  const isEc2 = readDmi(machine, 'sys_vendor') === 'Amazon EC2' && /^i-[0-9a-f]{8,17}$/.test(tag);
  return isEc2 ? tag : null;
};

/** Only x86 processors have `flags`, which show a hypervisor. */
const isPhysical = ({ read }: MachineFiles): boolean => {
  const flags = /^flags\s*:(.*)$/m.exec(read('/proc/cpuinfo') ?? '')?.[1];
  return flags !== undefined && !flags.trim().split(/\s+/).includes('hypervisor');
};

const findServerId = (machine: MachineFiles): string | null => {
  if (!isPhysical(machine)) return null;
  const uuid = readDmi(machine, 'product_uuid').toLowerCase();
  if (!uuidPattern.test(uuid) || placeholderUuid.test(uuid)) return null;
  return `${uuid} ${readDmi(machine, 'board_serial').slice(0, 100)}`;
};

/** Some runtimes mount a boot id of its own into each container, while all see one firmware. */
const readKernelBootId = ({ read }: MachineFiles): string | null => {
  const mount = findMount(read('/proc/self/mountinfo') ?? '', bootIdFile);
  return mount?.type === 'proc' ? (read(bootIdFile)?.trim() ?? null) : null;
};

/** Null if this machine cannot be distinguished from a copy of it. */
export const identifyBoot = (machine: MachineFiles): Boot | null => {
  try {
    const identity = findInstanceId(machine) ?? findServerId(machine);
    const id = readKernelBootId(machine);
    return identity === null || id === null ? null : { machine: identity, id };
  } catch (error) {
    logFailure('Identifying this machine', error);
    return null;
  }
};
