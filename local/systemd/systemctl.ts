import type { CommandResult } from '../../adapters/os/commands.ts';
import type { Signal } from './host.ts';
import { oldestVersion, showProperties } from './properties.ts';
import type { Service } from './service.ts';
import type { JobKind, Systemd } from './systemd.ts';

/** The model's command line. It refuses a verb or an option that the model does not know. */

export interface SystemctlResult extends CommandResult {
  readonly stderr: string;
}

type Reply = (result: SystemctlResult) => void;

interface Call {
  readonly systemd: Systemd;
  readonly service: Service;
  readonly options: ReadonlyMap<string, string>;
  readonly reply: Reply;
}

const knownOptions = [
  ...['--property', '--value', '--signal', '--kill-who', '--no-block'],
  ...['--no-pager', '--no-legend', '--full', '--lines', '--quiet'],
];
/** The version that introduced each. */
const laterOptions: Readonly<Record<string, number>> = { '--kill-whom': 252 };
const exitCodes = { notActive: 3, notFound: 5 };

const print = (lines: readonly string[] = [], exitCode = 0): SystemctlResult => ({
  exitCode,
  stdout: lines.map((line) => `${line}\n`).join(''),
  stderr: '',
});

const fail = (message: string, exitCode = 1): SystemctlResult => ({
  exitCode,
  stdout: '',
  stderr: `${message}\n`,
});

const printStatus = ({ service, reply }: Call, lines: readonly string[]): void =>
  reply(print(lines, service.activeState === 'active' ? 0 : exitCodes.notActive));

const runJob = (kind: JobKind, { systemd, service, options, reply }: Call): void => {
  const { name, definition } = service;
  if (definition.loadState === 'not-found' && (kind !== 'stop' || service.isStopped)) {
    reply(fail(`Unit ${name} not found.`, exitCodes.notFound));
  } else if (definition.loadState !== 'loaded' && kind !== 'stop') {
    reply(fail(`Unit ${name} is ${definition.loadState}.`));
  } else if (options.has('--no-block')) {
    systemd.enqueue(kind, name);
    reply(print());
  } else {
    systemd.enqueue(kind, name, (isSuccess) => {
      reply(isSuccess ? print() : fail(`Job for ${name} failed.`));
    });
  }
};

const replyAfterChange = ({ systemd, reply }: Call): void => {
  systemd.runJobs();
  reply(print());
};

const setMask = (call: Call, isMasked: boolean): void => {
  if (call.systemd.host.setMask(call.service.name, isMasked)) replyAfterChange(call);
  else call.reply(fail(`File /etc/systemd/system/${call.service.name} already exists.`));
};

const setEnabled = (call: Call, isEnabled: boolean): void => {
  call.service.isEnabled = isEnabled;
  replyAfterChange(call);
};

const verbs: Readonly<Record<string, (call: Call) => void>> = {
  start: (call) => runJob('start', call),
  stop: (call) => runJob('stop', call),
  restart: (call) => runJob('restart', call),
  'try-restart': (call) => {
    const { isStopped, activeState, definition } = call.service;
    const isDown = isStopped || activeState === 'deactivating';
    const { loadState } = definition;
    if (loadState === 'masked' || (isDown && loadState === 'loaded')) call.reply(print());
    else runJob('restart', call);
  },
  kill: ({ service, options, reply }) => {
    const isMainOnly = (options.get('--kill-who') ?? options.get('--kill-whom')) === 'main';
    if (isMainOnly && service.main === null) return reply(fail('No main process to kill'));
    reply(print());
    service.kill((options.get('--signal') ?? 'SIGTERM') as Signal, isMainOnly ? 'main' : 'all');
  },
  mask: (call) => setMask(call, true),
  unmask: (call) => setMask(call, false),
  enable: (call) => setEnabled(call, true),
  disable: (call) => setEnabled(call, false),
  'reset-failed': (call) => {
    call.service.resetFailed();
    replyAfterChange(call);
  },
  'is-active': (call) => printStatus(call, [call.service.activeState]),
  status: (call) => {
    const tree = call.service.processes.map(({ pid, argv }) => `  └─${pid} ${argv.join(' ')}`);
    printStatus(call, tree);
  },
  show: ({ systemd, service, options, reply }) => {
    const lines = showProperties(systemd, service.name, options.get('--property')?.split(','));
    reply(print(options.has('--value') ? lines.map((line) => line.replace(/^\w+=/, '')) : lines));
  },
};

const parseArguments = (
  args: readonly string[],
): { words: string[]; options: Map<string, string> } => {
  const words: string[] = [];
  const options = new Map<string, string>();
  const rest = [...args];
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    const [name = '', value = ''] = arg === '-p' ? ['--property', rest.shift()] : arg.split('=');
    if (!name.startsWith('-')) words.push(arg);
    else options.set(name, options.has(name) ? `${options.get(name)},${value}` : value);
  }
  return { words, options };
};

const combine = (results: readonly SystemctlResult[]): SystemctlResult => ({
  exitCode: Math.max(...results.map(({ exitCode }) => exitCode)),
  stdout: results.flatMap(({ stdout }) => stdout || []).join('\n'),
  stderr: results.map(({ stderr }) => stderr).join(''),
});

/**
 * Calls `reply` when the real program would exit. A job goes on if its caller gives up.
 * @returns false if the command was refused as unknown.
 */
export const runSystemctl = (systemd: Systemd, args: readonly string[], reply: Reply): boolean => {
  const { words, options } = parseArguments(args);
  const [verb = '', ...units] = words;
  const { version = oldestVersion } = systemd.host;
  const unknown = [...options.keys()].find(
    (name) => !knownOptions.includes(name) && version < (laterOptions[name] ?? Infinity),
  );
  if (unknown !== undefined) {
    reply(fail(`systemctl: unrecognized option '${unknown}'`));
    return false;
  }
  if (verb === 'daemon-reload') {
    systemd.runJobs();
    reply(print());
    return true;
  }
  const run = verbs[verb];
  if (run === undefined || units.length === 0 || units.some((unit) => unit.includes('/'))) {
    reply(fail(`Unknown operation ${words.join(' ')}.`));
    return false;
  }
  const results: SystemctlResult[] = [];
  const collect: Reply = (result) => {
    results.push(result);
    if (results.length === units.length) reply(combine(results));
  };
  for (const unit of units) {
    run({ systemd, service: systemd.getService(unit), options, reply: collect });
  }
  return true;
};
