import { basename } from 'node:path';
import { namePattern, type Launches } from '../../core/guard/launches.ts';

/**
 * Determines what a unit launches, and so what must be stopped before a proof. infra/scripts/workload.sh
 * applies the same rule in shell; test/integration/documents/stop-cases.ts checks both.
 */

export interface ContainerTarget {
  /** The runtime's command. */
  readonly runtime: string;
  /** `NAME` of a container, `PROJECT/SERVICE`, or `PROJECT/` for a whole compose project. */
  readonly selector: string;
  /** Unit settings under which the runtime sees the same containers as the unit does. */
  readonly settings: readonly string[];
  /** Each start creates the container, so a stopped one may be removed. */
  readonly disposable: boolean;
}

export type Workload =
  | { readonly kind: 'processes'; readonly program: string }
  | ({ readonly kind: 'container' } & ContainerTarget)
  | {
      readonly kind: 'unknown';
      readonly reason: string;
      readonly fix?: string;
      readonly usesRuntime: boolean;
    };

export const declareContainer = "name its container in launches in the guard's file";
const declareEither = "set launches in the guard's file to its container, or to processes";

const commandProperties = [
  'ExecCondition',
  'ExecStartPre',
  'ExecStartPost',
  'ExecStop',
  'ExecStopPost',
  'ExecStart',
];
const settingProperties = ['User', 'Group', 'SupplementaryGroups', 'Environment'];
/** What `resolveWorkload` needs from `systemctl show`. */
export const workloadProperties: readonly string[] = [
  ...['Type', 'RemainAfterExit', 'PAMName', 'EnvironmentFiles'],
  ...settingProperties,
  ...commandProperties,
];

/** Matches any of these patterns, which are separated by white space, as a whole word. */
export const anyOf = (patterns: string): RegExp =>
  new RegExp(`^(${patterns.split(/\s+/).join('|')})$`);

/** Programs whose containers run outside the caller's cgroup. */
export const containerTools = anyOf(`docker podman nerdctl docker-compose podman-compose conmon ctr
  crictl kubectl lxc lxc-start incus machinectl`);
/** These can start anything, anywhere. */
const launchers = anyOf(`systemd-run systemctl service sudo su runuser setpriv doas gosu ssh at make
  xargs find flock chroot nsenter unshare cgexec screen tmux tini dumb-init daemonize
  start-stop-daemon supervisorctl busybox eval source [.] perl ruby python[0-9.]* .*[$].*`);
/** These run the rest of their command line in place. */
const wrappers = anyOf(`env exec nice ionice timeout taskset chrt numactl stdbuf setsid nohup
  if then elif else while until do !`);
/** An option, a variable or a number in front of the program. */
const wrapperArgument = /^(-|\w+=|[0-9][0-9.,-]*[smhd]?$|0x[0-9a-f]+$)/;
export const shells = anyOf('sh bash dash');
export const shellScript = /^#! ?\S*\/(env +)?(sh|bash|dash)(\s|$)/;
/** These start nothing. */
const utilities = anyOf(`: [[] test true false set unset cd ulimit umask echo printf trap wait
  exit fi done mkdir rm cp mv ln chown chmod touch install cat sleep sysctl kill logger`);
const launchSubcommands = anyOf('run start up compose container');
const passiveSubcommands = anyOf(
  'pull build create stop kill rm down wait logs ps inspect network volume image login',
);
/** Options of the runtimes that take no value. */
export const switches =
  anyOf(`-[aditPq]+ --rm --init --detach --interactive --tty --privileged --read-only
  --replace --no-healthcheck --attach --build --remove-orphans --force-recreate --no-color
  --abort-on-container-exit --wait`);
const selectsDaemon = /^(DOCKER_|CONTAINER_|CONTAINERS_|XDG_)\w*=/;

const defaultPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
export const maxScriptBytes = 8_192;
const maxDepth = 3;

const splitWords = (text: string): string[] => text.replaceAll(/["'\\]/g, '').match(/\S+/g) ?? [];

/** The arguments from the first one that is neither an option nor an option's value. */
const skipOptions = (
  words: readonly string[],
  onOption: (option: string, value: string) => void,
): readonly string[] => {
  const [word = '', ...rest] = words;
  if (!word.startsWith('-')) return words;
  if (switches.test(word)) return skipOptions(rest, onOption);
  const [, option = word, value] = /^(--[^=]+|-[^-])=?(.+)?$/.exec(word) ?? [];
  onOption(option, value ?? rest[0] ?? '');
  return skipOptions(value === undefined ? rest.slice(1) : rest, onOption);
};

/** The selector of what a compose command starts: '' for nothing, null if it cannot be known. */
const parseCompose = (args: readonly string[]): string | null => {
  let project = '';
  let isKnown = true as boolean;
  const [subcommand = '', ...rest] = skipOptions(args, (option, value) => {
    if (option === '-p' || option === '--project-name') project = value;
    else isKnown &&= ['-f', '--file', '--env-file', '--project-directory'].includes(option);
  });
  if (passiveSubcommands.test(subcommand)) return '';
  // A named service starts its dependencies too, and any of them may be the signer.
  const startsWholeProject = subcommand === 'up' && rest.every((word) => switches.test(word));
  return isKnown && startsWholeProject && namePattern.test(project) ? `${project}/` : null;
};

/** The same for a command of docker, podman or nerdctl. */
const parseRuntime = (args: readonly string[]): string | null => {
  const [subcommand = '', ...rest] = args[0] === 'container' ? args.slice(1) : args;
  if (subcommand === 'compose') return parseCompose(rest);
  if (passiveSubcommands.test(subcommand)) return '';
  let container = '';
  const operands = skipOptions(rest, (option, value) => {
    if (subcommand === 'run' && option === '--name') container = value;
  });
  if (subcommand === 'start' && operands.length === 1) container = operands[0] ?? '';
  return namePattern.test(container) ? container : null;
};

/** The first bytes of a file, at most `maxScriptBytes`; null if it cannot be read. */
export type ReadHead = (file: string) => Promise<string | null>;

/** `main`: the command whose lifetime is the unit's. `stop`: one that runs when the unit stops. */
type CommandRole = 'main' | 'helper' | 'stop';

/** Collects what the commands of one unit start. */
class CommandScan {
  readonly targets = new Map<string, { runtime: string; disposable: boolean; asRoot: boolean }>();
  /** Why some command may start something else. */
  opaque: string | null = null;
  unreadable: string | null = null;
  /** Why a container cannot be identified. */
  unnamed: string | null = null;
  redirectsRuntime = false;
  attaches = false;
  readonly #readHead: ReadHead;
  readonly #path: readonly string[];
  readonly mainProgram: string;

  constructor(options: { readHead: ReadHead; path: string; mainProgram: string }) {
    this.#readHead = options.readHead;
    this.#path = options.path.split(':');
    this.mainProgram = options.mainProgram;
  }

  async command(words: readonly string[], role: CommandRole, depth: number): Promise<void> {
    const start = words.findIndex(
      (word) => !wrapperArgument.test(word) && !wrappers.test(basename(word)) && word !== 'export',
    );
    const prefix = start === -1 ? words : words.slice(0, start);
    this.redirectsRuntime ||= prefix.some((word) => selectsDaemon.test(word));
    if (start === -1) return;
    const asRoot =
      basename(words[start] ?? '') === 'sudo' &&
      containerTools.test(basename(words[start + 1] ?? ''));
    const [program = '', ...args] = words.slice(asRoot ? start + 1 : start);
    const tool = basename(program);
    if (containerTools.test(tool)) this.#runtime(program, args, { role, asRoot });
    else if (tool === 'systemd-nspawn') {
      if (!args.includes('--keep-unit')) this.unnamed ??= 'runs systemd-nspawn without --keep-unit';
    } else if (shells.test(tool)) await this.#shell(args, role, depth);
    else await this.#program(program, args, { role, depth });
  }

  #runtime(
    program: string,
    args: readonly string[],
    { role, asRoot }: { role: CommandRole; asRoot: boolean },
  ): void {
    const tool = basename(program);
    let selector: string | null = null;
    if (/^(docker|podman|nerdctl)$/.test(tool)) selector = parseRuntime(args);
    if (tool.endsWith('-compose')) selector = parseCompose(args);
    if (selector === null)
      this.unnamed ??= `runs ${tool} without a container name that Baton can read`;
    else if (selector === '') this.attaches ||= role === 'main';
    else {
      const runtime = tool.endsWith('-compose') ? tool.replace('-compose', '') : program;
      this.targets.set(selector, { runtime, asRoot, disposable: args.slice(0, 2).includes('run') });
    }
  }

  async #shell(args: readonly string[], role: CommandRole, depth: number): Promise<void> {
    const start = args.findIndex((word) => !word.startsWith('-'));
    if (start === -1) this.opaque ??= 'runs a shell';
    else if (args.slice(0, start).some((word) => /^-[a-z]*c$/.test(word))) {
      await this.#script(args.slice(start).join(' '), role, depth);
    } else await this.#file(args[start] ?? '', { role, depth, isScript: true });
  }

  async #program(
    program: string,
    args: readonly string[],
    { role, depth }: { role: CommandRole; depth: number },
  ): Promise<void> {
    const tool = basename(program);
    const passesRuntime = args.some(
      (word, index) =>
        containerTools.test(basename(word)) && launchSubcommands.test(args[index + 1] ?? ''),
    );
    if (passesRuntime || args.some((word) => /(docker|podman)\.sock/.test(word))) {
      this.unnamed ??= `runs a container through ${tool}`;
    } else if (utilities.test(tool)) return;
    else if (launchers.test(tool) || (await this.#passesScript(args))) {
      this.opaque ??= `runs ${tool}, which may start anything`;
    } else await this.#file(program, { role, depth, isScript: false });
  }

  /** Whether these look like the arguments of a wrapper. */
  async #passesScript(args: readonly string[]): Promise<boolean> {
    if (args.some((word) => /^\/[^=]*\.sh$/.test(word))) return true;
    const operand = args[args.indexOf('--') + 1] ?? '';
    return operand.startsWith('/') && shellScript.test((await this.#readHead(operand)) ?? '');
  }

  async #file(
    file: string,
    { role, depth, isScript }: { role: CommandRole; depth: number; isScript: boolean },
  ): Promise<void> {
    const candidates = file.includes('/')
      ? [file]
      : this.#path.map((folder) => `${folder}/${file}`);
    let head: string | null = null;
    for (const candidate of candidates.filter((path) => path.startsWith('/'))) {
      head ??= await this.#readHead(candidate);
    }
    if (head === null) this.unreadable ??= `runs ${file}, which Baton cannot read`;
    else if (head.startsWith('\x7fELF')) {
      // A program that returns before the unit ends may have left its work with a daemon.
      if (role === 'helper' && file !== this.mainProgram) {
        this.opaque ??= `runs ${file} beside its main program`;
      }
    } else if ((isScript || shellScript.test(head)) && Buffer.byteLength(head) < maxScriptBytes) {
      await this.#script(head, role, depth);
    } else this.opaque ??= `runs ${file}, which is not a short shell script`;
  }

  async #script(text: string, role: CommandRole, depth: number): Promise<void> {
    const code = text.replaceAll(/^[ \t]*#.*$/gm, '').replaceAll('\\\n', ' ');
    if (depth >= maxDepth || /[`()]/.test(code)) {
      this.opaque ??= 'runs a script that Baton cannot follow';
      if (depth >= maxDepth) return;
    }
    const commands = code
      .replaceAll(/>&[0-9-]|&>/g, '>')
      .split(/[;&|\n`()]/)
      .map(splitWords)
      .filter((words) => words.length > 0);
    for (const [index, words] of commands.entries()) {
      const isHelper = role === 'main' && index < commands.length - 1;
      await this.command(words, isHelper ? 'helper' : role, depth + 1);
    }
  }
}

/** Every non-empty value of a property: systemd prints one line for each command or file. */
const readValues = (output: string, property: string): string[] =>
  output
    .split('\n')
    .filter((line) => line.startsWith(`${property}=`) && line.length > property.length + 1)
    .map((line) => line.slice(property.length + 1));

const parseCommand = (value: string): string[] | null => {
  const [, path, args = ''] =
    /^\{ path=(\S+) ; argv\[\]=\S*(.*) ; ignore_errors=/.exec(value) ?? [];
  return path === undefined ? null : [path, ...splitWords(args)];
};

/** systemd reports none for a masked unit. */
const noCommand = 'has no command that systemd reports';

const chooseFix = (reason: string, usesRuntime: boolean): string => {
  if (reason === noCommand) return 'unmask the unit, or put its file back';
  return usesRuntime ? declareContainer : declareEither;
};

const scanUnit = async (output: string, readHead: ReadHead): Promise<CommandScan> => {
  const starts = readValues(output, 'ExecStart');
  const scan = new CommandScan({
    readHead,
    path: /^Environment=(?:.* )?PATH=(\S+)/m.exec(output)?.[1] ?? defaultPath,
    mainProgram: parseCommand(starts.at(-1) ?? '')?.[0] ?? '',
  });
  if (starts.length === 0) scan.opaque = noCommand;
  for (const property of commandProperties) {
    let role: CommandRole = property.startsWith('ExecStop') ? 'stop' : 'helper';
    if (property === 'ExecStart' && starts.length === 1) role = 'main';
    for (const words of readValues(output, property).map(parseCommand)) {
      if (words === null) scan.opaque ??= 'has a command that Baton cannot parse';
      else await scan.command(words, role, 0);
    }
  }
  if (/^PAMName=./m.test(output)) scan.opaque ??= 'moves its processes into a login session';
  if (scan.targets.size === 0 && /^(Type=oneshot|RemainAfterExit=yes)$/m.test(output)) {
    scan.opaque ??= 'stays active without a process';
  }
  if (scan.targets.size === 0 && scan.attaches) {
    scan.unnamed ??= 'attaches to a container that it does not start';
  }
  if (scan.targets.size > 1) scan.unnamed ??= 'starts several containers';
  if (scan.targets.size > 0 && scan.redirectsRuntime) {
    scan.unnamed ??= 'selects the runtime with a variable outside Environment=';
  }
  return scan;
};

const readSettings = (output: string, user: string | undefined): string[] => {
  if (user !== undefined) return user === 'root' ? [] : [`User=${user}`];
  return [
    ...settingProperties.flatMap((property) =>
      readValues(output, property).map((value) => `${property}=${value}`),
    ),
    ...readValues(output, 'EnvironmentFiles').map(
      (value) => `EnvironmentFile=-${value.replace(/ \(ignore_errors=.*/, '')}`,
    ),
  ];
};

/**
 * @param output the output of `systemctl show` for `workloadProperties`.
 * @param options.wasPlain whether this main program was earlier found to launch only processes. A
 * failed upgrade may have removed it since, which is exactly when a proof is needed.
 */
export const resolveWorkload = async (
  output: string,
  options: {
    declared: Launches | undefined;
    readHead: ReadHead;
    wasPlain: (program: string) => boolean;
  },
): Promise<Workload> => {
  const { declared, readHead, wasPlain } = options;
  const scan = await scanUnit(output, readHead);
  const unknown = (reason: string, usesRuntime: boolean): Workload => ({
    kind: 'unknown',
    reason,
    fix: chooseFix(reason, usesRuntime),
    usesRuntime,
  });
  if (typeof declared === 'object') {
    const selector =
      'container' in declared
        ? declared.container
        : `${declared.composeProject}/${declared.composeService ?? ''}`;
    const started = [...scan.targets.keys()];
    if (started.length === 1 && !`${selector}/`.startsWith(`${started[0]?.replace(/\/$/, '')}/`)) {
      return unknown(`starts ${started[0]}, not ${selector}`, true);
    }
    return {
      kind: 'container',
      runtime: declared.runtime,
      selector,
      settings: readSettings(output, declared.user),
      disposable: scan.targets.get(selector)?.disposable ?? false,
    };
  }
  if (scan.unnamed !== null) return unknown(scan.unnamed, true);
  const [target] = scan.targets;
  const opaque = scan.opaque ?? (wasPlain(scan.mainProgram) ? null : scan.unreadable);
  if (opaque !== null && (declared === undefined || target !== undefined)) {
    return unknown(opaque, target !== undefined);
  }
  if (target === undefined) return { kind: 'processes', program: scan.mainProgram };
  const [selector, { runtime, disposable, asRoot }] = target;
  const settings = readSettings(output, asRoot ? 'root' : undefined);
  return { kind: 'container', runtime, selector, settings, disposable };
};
