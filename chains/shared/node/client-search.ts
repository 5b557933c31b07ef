import { statSync } from 'node:fs';
import { basename, join } from 'node:path';
import {
  isSameFile,
  listClientFolder,
  readClientFile,
  unlessMissing,
} from '../../../adapters/os/client-files.ts';
import type { ClientLaunch, Invocation, Obstacle } from '../../interface/node/launch.ts';
import type { LayoutContext } from '../../interface/node/layout.ts';

/** What the layouts share: finding the client in a launch, and following its paths. */

const maxKeyBytes = 4_096;
const copiers = /^(ln|cp|mv|install)$/;
/** A value for these cannot be mistaken for further flags. */
const takesValue =
  /^-\w$|^--.*(addr|address|host|port|url|version|hash|slot|\w-validator|entrypoint|log|name|threads|size|account|identity|voter|ledger|path|home|chain|nodes)$/;

export const getProgramName = ({ args }: Invocation): string => basename(args[0] ?? '');

/** An argument of unknown value that may stand for further flags. */
export const findHiddenArgument = ({ args }: Invocation): string | undefined =>
  args.find(
    (arg, index) => index > 0 && arg.startsWith('$') && !takesValue.test(args[index - 1] ?? ''),
  );

/** A script may add options of its own. Prysm's launcher only passes its arguments on. */
export const isScript = (program: string): boolean =>
  /(?<!^prysm)\.(sh|bash|py|pl|rb)$|^(python[\d.]*|perl|ruby)$/.test(basename(program));

/** A start script counts only if none of the programs does, because it may add flags. */
export const pickClients = (
  invocations: readonly Invocation[],
  { files }: ClientLaunch,
  isClient: (invocation: Invocation) => boolean,
): Invocation[] => {
  const clients = invocations.filter(
    (invocation) =>
      !copiers.test(getProgramName(invocation)) &&
      !invocation.args.some((arg) => ['--version', '-V', '--help'].includes(arg)) &&
      isClient(invocation),
  );
  const programs = clients.filter(
    ({ args, locate }) => !files.includes(locate(args[0] ?? '') ?? ''),
  );
  return programs.length > 0 ? programs : clients;
};

/** The text of a file that is small enough to be a key; otherwise empty. */
export const readKeyCandidate = (file: string): string => {
  const facts = unlessMissing(() => statSync(file));
  return facts?.isFile() && facts.size <= maxKeyBytes ? (readClientFile(file) ?? '') : '';
};

export const listJsonFiles = (folder: string): string[] =>
  listClientFolder(folder)
    .filter((name) => name.endsWith('.json'))
    .map((name) => join(folder, name));

/** A script with several branches yields the same obstacle for each. */
export const isFirstOfItsCause = (
  { cause }: Obstacle,
  index: number,
  all: readonly Obstacle[],
): boolean => all.findIndex((other) => other.cause === cause) === index;

type Remedy = Omit<Obstacle, 'cause'>;

export class ClientSearch {
  readonly next: readonly Invocation[];
  readonly running: readonly Invocation[];
  /** The first reason why the places may be incomplete. */
  unknown: Obstacle | null = null;
  readonly #context: LayoutContext;
  readonly #remedy: Remedy;

  /** @param rules `fix` and `option` (default `--key-file`) say how to name what cannot be read. */
  constructor(
    context: LayoutContext,
    rules: Remedy & { name: string; isClient: (invocation: Invocation) => boolean },
  ) {
    const { launch, config } = context;
    this.#context = context;
    this.#remedy = { fix: rules.fix, option: rules.option ?? '--key-file' };
    this.next = pickClients(launch.next, launch, rules.isClient);
    this.running = pickClients(launch.running, launch, rules.isClient);
    if (this.next.length === 0) this.doubt(`no command of ${config.unit} looks like ${rules.name}`);
    if (launch.gaps.length > 0 && this.next.some(({ image }) => image !== null)) {
      this.doubt(`the containers of ${config.unit} could not be read in full`);
    }
    for (const client of this.next) {
      const hidden = findHiddenArgument(client);
      if (hidden !== undefined) this.doubt(`${config.unit} takes unknown arguments from ${hidden}`);
    }
  }

  /** True if the client runs, and any key that it has is not from its guard. */
  get runsUnbound(): boolean {
    return this.running.length > 0 && this.#context.stage === 'unbound';
  }

  doubt(cause: string): void {
    const [gap] = this.#context.launch.gaps;
    this.unknown ??= { cause: gap ? `${cause} (${gap.cause})` : cause, ...this.#remedy };
  }

  /** Where these paths are on this machine. One that cannot be found makes the result unknown. */
  locate(client: Invocation, paths: readonly string[]): string[] {
    return paths.flatMap((path) => {
      const file = client.locate(path);
      if (file === null) this.doubt(`the client's path ${path} cannot be found on this machine`);
      return file ?? [];
    });
  }

  /** The files that the unit links or copies to one of these places at each start. */
  listSources(places: readonly string[]): string[] {
    const isPlace = (path: string): boolean => places.some((place) => isSameFile(place, path));
    return this.#context.launch.next
      .filter((invocation) => copiers.test(getProgramName(invocation)))
      .flatMap((copier) => {
        const sources = copier.args.filter(
          (arg, index) =>
            index > 0 && !arg.startsWith('-') && !/^-[mog]$/.test(copier.args[index - 1] ?? ''),
        );
        const destination = sources.pop() ?? '';
        const target = copier.locate(destination);
        if (target === null) return [];
        const isLink = getProgramName(copier) === 'ln';
        const placed = sources
          .filter((source) => isPlace(target) || isPlace(join(target, basename(source))))
          .map((source) =>
            isLink && !/^[/$]/.test(source) ? join(destination, '..', source) : source,
          );
        return this.locate(copier, placed);
      });
  }

  refuseSource(file: string): Obstacle {
    return {
      cause: `${this.#context.config.unit} puts ${file} in the key's place at each start`,
      fix: 'Remove that command from the unit or its start script.',
    };
  }
}
