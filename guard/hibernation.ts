import type { Machine } from './machine-facts.ts';

/**
 * Whether a machine is set up to hibernate: to write its memory, keys and all, to a disk, and to go
 * on later where it was. One that merely could, as every server with a swap can, is none: a
 * `resume=` alone is what installers write beside it.
 */

type MachineFiles = Pick<Machine, 'read' | 'file' | 'list'>;

const optionsOf = (text: string | null): ReadonlyMap<string, string> =>
  new Map(
    (text ?? '')
      .trim()
      .split(/\s+/)
      .map((one) => {
        const [name = '', ...value] = one.split('=');
        return [name, value.join('=')];
      }),
  );

const isSet = (offset: string | null | undefined): boolean =>
  offset !== null && offset !== undefined && /[1-9]/.test(offset);

const agentConfig = '/etc/hibinit-config.cfg';

/**
 * The agent of EC2 leaves this file where the instance was launched with hibernation. It turns its
 * swap on only when the machine hibernates.
 */
const agentMark = ({ read }: MachineFiles): string => {
  const [, folder = '/var/lib/hibinit-agent'] =
    /^\s*state-dir\s*[=:]\s*(\/\S*)/m.exec(read(agentConfig) ?? '') ?? [];
  return `${folder.replace(/\/$/, '')}/hibernation-enabled`;
};

const loginConfig = '/etc/systemd/logind.conf';
/**
 * What makes systemd act: nobody is there, a key is pressed (a hypervisor asks so too), or a lid is
 * closed.
 */
const occasions =
  /^(?:IdleAction|Handle(?:Power|Reboot|Suspend)Key(?:LongPress)?|HandleLidSwitch(?:ExternalPower|Docked)?)$/;
const hibernating: readonly string[] = ['hibernate', 'hybrid-sleep', 'suspend-then-hibernate'];

/**
 * Where systemd was told to hibernate on such an occasion. Of two settings of one name the later
 * one counts.
 */
const loginSetting = ({ read, file, list }: MachineFiles): string | null => {
  const more = `${loginConfig}.d`;
  const parts =
    file(more)?.kind === 'folder' ? list(more).filter((name) => name.endsWith('.conf')) : [];
  const settings = new Map<string, { readonly value: string; readonly path: string }>();
  for (const path of [loginConfig, ...[...parts].sort().map((name) => `${more}/${name}`)]) {
    for (const [, name = '', value = ''] of (read(path) ?? '').matchAll(
      /^[ \t]*(\w+)[ \t]*=[ \t]*(\S*)[ \t]*$/gm,
    )) {
      settings.set(name, { value, path });
    }
  }
  const found = [...settings].find(
    ([name, { value }]) => occasions.test(name) && hibernating.includes(value),
  );
  return found ? `${found[0]}=${found[1].value} in ${found[1].path}` : null;
};

/**
 * By what it is set up to hibernate, or null.
 * @param swaps tells those that are on a disk and on.
 */
export const hibernatesBy = (
  machine: MachineFiles,
  swaps: () => readonly string[],
): string | null => {
  const { read, file } = machine;
  const options = optionsOf(read('/proc/cmdline'));
  // A kernel that cannot hibernate has no such file.
  if (
    read('/sys/power/disk') === null ||
    options.has('nohibernate') ||
    options.get('hibernate') === 'no'
  ) {
    return null;
  }
  const mark = agentMark(machine);
  if (file(mark) !== null) return mark;
  const offset = options.get('resume_offset');
  // Only a swap file that was made to hibernate into needs an offset.
  if (isSet(offset)) return `resume_offset=${offset ?? ''} on the kernel's command line`;
  if (isSet(read('/sys/power/resume_offset'))) return '/sys/power/resume_offset';
  const setting = loginSetting(machine);
  return setting !== null && swaps().length > 0 ? setting : null;
};
