import type { Machine } from './machine-facts.ts';

/**
 * Detects whether a machine is set up to hibernate, which writes its memory, including keys, to a
 * disk and later resumes from it. Being able to hibernate does not count, because every server with
 * swap can, and OS installers add a `resume=` by default.
 */

type MachineFiles = Pick<Machine, 'read' | 'file' | 'list'>;

const parseKernelOptions = (text: string | null): ReadonlyMap<string, string> =>
  new Map(
    (text ?? '')
      .trim()
      .split(/\s+/)
      .map((option) => {
        const [name = '', ...value] = option.split('=');
        return [name, value.join('=')];
      }),
  );

const isSet = (offset: string | null | undefined): boolean =>
  offset !== null && offset !== undefined && /[1-9]/.test(offset);

const agentConfig = '/etc/hibinit-config.cfg';

/**
 * EC2's hibernation agent leaves this file if the instance was launched with hibernation. It
 * enables its swap only when the machine hibernates.
 */
const getAgentMarkerPath = ({ read }: MachineFiles): string => {
  const [, folder = '/var/lib/hibinit-agent'] =
    /^\s*state-dir\s*[=:]\s*(\/\S*)/m.exec(read(agentConfig) ?? '') ?? [];
  return `${folder.replace(/\/$/, '')}/hibernation-enabled`;
};

const loginConfig = '/etc/systemd/logind.conf';
/**
 * The events on which systemd acts: idleness, a key press (which is also how a hypervisor requests
 * it), or a closed lid.
 */
const triggerSettings =
  /^(?:IdleAction|Handle(?:Power|Reboot|Suspend)Key(?:LongPress)?|HandleLidSwitch(?:ExternalPower|Docked)?)$/;
const hibernateActions: readonly string[] = ['hibernate', 'hybrid-sleep', 'suspend-then-hibernate'];

/**
 * Finds a setting that makes systemd hibernate on such an event. A later setting overrides an
 * earlier one with the same name.
 */
const findLogindSetting = ({ read, file, list }: MachineFiles): string | null => {
  const dropInDir = `${loginConfig}.d`;
  const dropIns =
    file(dropInDir)?.kind === 'folder'
      ? list(dropInDir).filter((name) => name.endsWith('.conf'))
      : [];
  const settings = new Map<string, { readonly value: string; readonly path: string }>();
  for (const path of [loginConfig, ...[...dropIns].sort().map((name) => `${dropInDir}/${name}`)]) {
    for (const [, name = '', value = ''] of (read(path) ?? '').matchAll(
      /^[ \t]*(\w+)[ \t]*=[ \t]*(\S*)[ \t]*$/gm,
    )) {
      settings.set(name, { value, path });
    }
  }
  const found = [...settings].find(
    ([name, { value }]) => triggerSettings.test(name) && hibernateActions.includes(value),
  );
  return found ? `${found[0]}=${found[1].value} in ${found[1].path}` : null;
};

/**
 * Returns the setting that enables hibernation, or null.
 * @param swaps lists the active swap devices that are on a disk.
 */
export const findHibernationSetup = (
  machine: MachineFiles,
  swaps: () => readonly string[],
): string | null => {
  const { read, file } = machine;
  const options = parseKernelOptions(read('/proc/cmdline'));
  // A kernel that cannot hibernate has no such file.
  if (
    read('/sys/power/disk') === null ||
    options.has('nohibernate') ||
    options.get('hibernate') === 'no'
  ) {
    return null;
  }
  const marker = getAgentMarkerPath(machine);
  if (file(marker) !== null) return marker;
  const offset = options.get('resume_offset');
  // Only a swap file that was created for hibernation needs an offset.
  if (isSet(offset)) return `resume_offset=${offset ?? ''} on the kernel's command line`;
  if (isSet(read('/sys/power/resume_offset'))) return '/sys/power/resume_offset';
  const setting = findLogindSetting(machine);
  return setting !== null && swaps().length > 0 ? setting : null;
};
