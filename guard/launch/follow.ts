import { realpathSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { readClientFile, unlessMissing } from '../../adapters/os/client-files.ts';
import { anyOf, shells, shellScript } from '../../adapters/os/workload.ts';
import { readHead } from '../unit/unit-host.ts';
import { isUnknown, locate, resolvePath, toGap, type Command, type Findings } from './command.ts';
import type { LaunchHost } from './host.ts';
import { parseOptions } from './options.ts';
import { readScript } from './shell.ts';
import { isWrapper, unwrap } from './wrappers.ts';

/** Follows a command through wrappers and scripts to the programs that it runs. */

const maxScripts = 32;
/** Their arguments may quote a client's flags. `ln` and `cp` are kept: they may put a key in place. */
const utilities = anyOf(`echo printf logger cat tee grep sed awk mkdir rm touch chown chmod ulimit
  egrep fgrep gunzip zcat ldconfig ldd lsb_release service
  umask shopt trap wait kill pkill pgrep sysctl which type hash test`);
export const runtimes = anyOf('docker podman nerdctl docker-compose podman-compose');

/**
 * Prysm's downloader and Gradle's start script, which Teku uses, only pass their arguments on. They
 * are part of the client's release, so the way back must not restore them either.
 */
const isClientLauncher = (path: string, text: string): boolean =>
  /^DEFAULT_JVM_OPTS=/m.test(text) || (basename(path) === 'prysm.sh' && /gpg|curl/.test(text));

/** The program's path as the command sees it, and on this machine. */
const findProgram = (command: Command, folders: string): { path: string; file: string } | null => {
  const [program = ''] = command.args;
  for (const folder of program.includes('/') ? ['.'] : folders.split(':')) {
    const path = resolvePath(resolvePath(command.directory, folder), program);
    const file = locate(command, path);
    if (file !== null && unlessMissing(() => statSync(file))?.isFile()) return { path, file };
  }
  return null;
};

/** eth-docker's `ethd` runs Compose in its own folder. */
const translateEthd = (command: Command, file: string): Command[] => {
  const [, action = '', ...rest] = command.args;
  if (!['up', 'start', 'restart', 'cmd'].includes(action)) return [];
  const args = ['docker', 'compose', ...(action === 'cmd' ? [] : ['up']), ...rest];
  return [{ ...command, args, directory: dirname(realpathSync(file)) }];
};

/** A script comes after the programs that it runs. It is listed because it may be the client. */
export const followCommand = (
  first: Command,
  host: Pick<LaunchHost, 'findUser' | 'run'>,
  findings: Findings,
): Promise<Command[]> => {
  let scripts = 0;

  const followText = async (text: string, caller: Command): Promise<Command[]> => {
    scripts += 1;
    if (scripts > maxScripts) throw new Error(`the unit runs more than ${maxScripts} scripts`);
    const found: Command[] = [];
    for (const command of readScript(text, caller, findings))
      found.push(...(await follow(command)));
    return found;
  };

  const followFile = async (
    command: Command,
    { isScript }: { isScript: boolean },
  ): Promise<Command[]> => {
    const [name = '', ...args] = command.args;
    const program = findProgram(command, isScript ? '.' : (command.environment['PATH'] ?? ''));
    if (program === null) {
      // A program in a container's image is never found, and that is no fault.
      const isMissingScript = (isScript || name.endsWith('.sh')) && locate(command, '/') !== null;
      if (isMissingScript || isUnknown(basename(name))) throw new Error('it was not found');
      return [command];
    }
    const { path, file } = program;
    if (basename(path) === 'ethd') return translateEthd(command, file);
    const head = readHead(file) ?? '';
    const lacksShebang = path.endsWith('.sh') && !head.startsWith('#!');
    if (!isScript && !shellScript.test(head) && !lacksShebang) return [command];
    const text = readClientFile(file) ?? '';
    const script = { ...command, args: [path, ...args] };
    if (args.length > 0 && isClientLauncher(path, text)) return [script];
    findings.files.add(file);
    return [...(await followText(text, script)), script];
  };

  const follow = async (command: Command): Promise<Command[]> => {
    const [program = '', ...args] = command.args;
    const tool = basename(program);
    if (program === '' || utilities.test(tool)) return [];
    if (runtimes.test(tool)) return [command];
    if (isWrapper(tool)) return follow(await unwrap(command, host));
    let script = command;
    try {
      if (!shells.test(tool)) return await followFile(command, { isScript: false });
      const { operands, last } = parseOptions(args, (option) => /^-o$/i.test(option));
      const readsProfile = last('-l', '--login', '-i') !== undefined;
      const shell = { ...command, hasHiddenVariables: command.hasHiddenVariables || readsProfile };
      if (last('-c') !== undefined) {
        return await followText(operands[0] ?? '', { ...shell, args: operands.slice(1) });
      }
      script = { ...shell, args: operands };
      return await followFile(script, { isScript: true });
    } catch (error) {
      findings.gaps.push(toGap(error, `Baton cannot follow ${script.args[0] ?? program}`));
      return [script];
    }
  };

  return follow(first);
};
