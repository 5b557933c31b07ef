import { basename } from 'node:path';
import * as z from 'zod';
import { listClientFolder } from '../../adapters/os/client-files.ts';
import { listFilters } from '../../adapters/os/containers.ts';
import type { Storage } from '../../chains/interface/node/launch.ts';
import { tryParseJson } from '../../core/parse.ts';
import {
  parseVariables,
  toHostCommand,
  type Command,
  type Mount,
  type Variables,
} from './command.ts';
import type { LaunchHost } from './host.ts';

/** Asks docker, podman or nerdctl about images, volumes and containers. It changes nothing. */

export interface ContainerLaunch {
  readonly image: string;
  readonly network: string | undefined;
  readonly command: Command;
  /** Runs other arguments in a new container with the same image, user and volumes. */
  readonly toCommand: (args: readonly string[]) => string[];
}

/** What a command starts, and the selectors of those containers, as in `ContainerTarget`. */
export interface StartedContainers {
  readonly containers: readonly ContainerLaunch[];
  readonly selectors: readonly string[];
}

/** What is undefined comes from the image. */
interface ContainerSettings {
  readonly image: string;
  readonly entrypoint: readonly string[] | undefined;
  readonly args: readonly string[] | undefined;
  readonly environment: Variables;
  readonly directory: string | undefined;
  readonly user: string | undefined;
  readonly mounts: readonly Mount[];
}

const words = z.array(z.string()).nullish();
const sharedConfig = z.object({
  Env: words,
  User: z.string().optional(),
  WorkingDir: z.string().optional(),
});
const imageReply = z.array(
  z.object({ Config: sharedConfig.extend({ Entrypoint: words, Cmd: words }) }),
);
const volumeReply = z.array(
  z.object({
    Name: z.string().optional(),
    Mountpoint: z.string(),
    Options: z.record(z.string(), z.string()).nullish(),
  }),
);
const containerReply = z.array(
  z.object({
    Path: z.string(),
    Args: words,
    HostConfig: z.object({ NetworkMode: z.string() }).optional(),
    State: z.object({ Pid: z.number() }),
    Config: sharedConfig.extend({ Image: z.string() }),
    Mounts: z.array(
      z.object({ Name: z.string().optional(), Source: z.string(), Destination: z.string() }),
    ),
  }),
);

const toVolumeFolder = ({
  Mountpoint,
  Options,
}: z.infer<typeof volumeReply>[number]): string | null => {
  const { device, o: options = '' } = Options ?? {};
  if (device === undefined) return Mountpoint;
  return options.includes('bind') ? device : null;
};

export class Runtime {
  /** The command that calls the runtime. Its user and variables select the daemon. */
  readonly caller: Command;
  readonly #program: readonly string[];
  readonly #host: LaunchHost;

  constructor(program: readonly string[], caller: Command, host: LaunchHost) {
    this.#program = program;
    this.caller = caller;
    this.#host = host;
  }

  /** The output of a whole command line; null if it fails. */
  async run(argv: readonly string[]): Promise<string | null> {
    const { exitCode, stdout } = await this.#host.run(toHostCommand(this.caller, argv));
    return exitCode === 0 ? stdout : null;
  }

  async #inspect<T>(kind: string, names: readonly string[], reply: z.ZodType<T[]>): Promise<T[]> {
    const output = await this.run([...this.#program, kind, 'inspect', ...names]);
    return tryParseJson(reply, output ?? '') ?? [];
  }

  /** Null if the volume does not exist, or its files are only there while a container runs. */
  async locateVolume(name: string): Promise<string | null> {
    const [volume] = await this.#inspect('volume', [name], volumeReply);
    return volume ? toVolumeFolder(volume) : null;
  }

  async #inspectAll<T>(kind: string, list: readonly string[], reply: z.ZodType<T[]>): Promise<T[]> {
    const listed = await this.run([...this.#program, ...list, '--quiet']);
    const names = listed?.match(/\S+/g) ?? [];
    const replies = names.length === 0 ? [] : await this.#inspect(kind, names, reply);
    if (listed !== null && replies.length === names.length) return replies;
    throw new Error(`${basename(this.#program[0] ?? '')} does not list its ${kind}s`);
  }

  /** Every volume, and what any container mounts, whichever project it belongs to. */
  async listStorage(): Promise<Pick<Storage, 'folders' | 'failures'>> {
    const folders: string[] = [];
    const failures: string[] = [];
    try {
      for (const volume of await this.#inspectAll('volume', ['volume', 'ls'], volumeReply)) {
        const folder = toVolumeFolder(volume);
        const { Mountpoint: mountpoint, Options: options } = volume;
        if (folder || listClientFolder(mountpoint).length > 0) folders.push(folder ?? mountpoint);
        else if (options?.['type'] !== 'tmpfs')
          failures.push(`the volume ${volume.Name ?? mountpoint} is not mounted`);
      }
      const containers = await this.#inspectAll('container', ['ps', '--all'], containerReply);
      folders.push(
        ...containers.flatMap(({ Mounts }) => Mounts.flatMap(({ Source }) => Source || [])),
      );
    } catch (error) {
      failures.push((error as Error).message);
    }
    return { folders, failures };
  }

  /** The same runtime, asked through another host. */
  through(host: LaunchHost): Runtime {
    return new Runtime(this.#program, this.caller, host);
  }

  /** @param options those of `run` that give a new container the same view of the files. */
  toRunCommand(image: string, options: readonly string[]): ContainerLaunch['toCommand'] {
    return ([program = '', ...args]) =>
      toHostCommand(this.caller, [
        ...[...this.#program, 'run', '--rm', '--interactive', ...options],
        ...['--entrypoint', program, image, ...args],
      ]);
  }

  /** The first command in a container. An image that is not pulled yet has an unknown program. */
  async describe(settings: ContainerSettings): Promise<Command> {
    const [image] = await this.#inspect('image', [settings.image], imageReply);
    const defaults = image?.Config ?? {
      Entrypoint: [`$(entry point of the image ${basename(settings.image)})`],
      WorkingDir: '$PWD',
      User: '$USER',
    };
    const user = settings.user ?? defaults.User ?? '';
    const defaultArgs = settings.entrypoint === undefined ? defaults.Cmd : [];
    return {
      args: [
        ...(settings.entrypoint ?? defaults.Entrypoint ?? []),
        ...(settings.args ?? defaultArgs ?? []),
      ],
      environment: {
        // Any other user's home is in the image's /etc/passwd.
        HOME: /^(root|0|)(:|$)/.test(user) ? '/root' : '$HOME',
        ...parseVariables(defaults.Env ?? []),
        ...settings.environment,
      },
      hasHiddenVariables: image === undefined,
      directory: (settings.directory ?? defaults.WorkingDir) || '/',
      user,
      mounts: settings.mounts,
    };
  }

  /** The containers that exist. `pid` is 0 for one that is stopped. */
  async list(selector: string): Promise<(ContainerLaunch & { pid: number })[]> {
    const filters = listFilters(selector).flatMap((filter) => ['--filter', filter]);
    const listed = await this.run([...this.#program, 'ps', '--all', '--quiet', ...filters]);
    const ids = listed?.match(/\S+/g) ?? [];
    const replies = ids.length === 0 ? [] : await this.#inspect('container', ids, containerReply);
    if (listed === null || replies.length !== ids.length) {
      throw new Error(`${basename(this.#program[0] ?? '')} does not report on ${selector}`);
    }
    const containers = [];
    for (const { Path, Args, State, Config, HostConfig, Mounts } of replies) {
      const { Image: image, User: user = '', WorkingDir: directory } = Config;
      const mounts: Mount[] = [];
      const options = (Config.Env ?? []).map((entry) => `--env=${entry}`);
      // The container's own network may be removed when the unit stops.
      if (HostConfig?.NetworkMode === 'host') options.push('--network=host');
      if (user) options.push(`--user=${user}`);
      if (directory) options.push(`--workdir=${directory}`);
      for (const { Name: name, Source: source, Destination: target } of Mounts) {
        mounts.push({ target, source: name ? await this.locateVolume(name) : source });
        if (source !== '') options.push(`--volume=${name || source}:${target}`);
      }
      const environment = parseVariables(Config.Env ?? []);
      const settings = { image, user, directory, environment, mounts };
      const command = await this.describe({ ...settings, entrypoint: [Path], args: Args ?? [] });
      containers.push({
        image,
        command,
        network: HostConfig?.NetworkMode,
        pid: State.Pid,
        toCommand: this.toRunCommand(image, options),
      });
    }
    return containers;
  }
}
