import * as z from 'zod';
import { readClientFile } from '../../adapters/os/client-files.ts';
import { anyOf, switches } from '../../adapters/os/workload.ts';
import { tryParseJson } from '../../core/parse.ts';
import {
  isUnknown,
  locate,
  parseVariables,
  type Command,
  type Findings,
  type Mount,
  type Variables,
} from './command.ts';
import { parseOptions, type ParsedOptions } from './options.ts';
import type { Runtime, StartedContainers } from './runtime.ts';

/** Reads the arguments of `docker run`, which no runtime can explain without running them. */

const rareSwitches = anyOf(`--publish-all --sig-proxy --oom-kill-disable --quiet --no-hosts --rmi
  --env-host --http-proxy --read-only-tmpfs --tls-verify --disable-content-trust`);
/** The options that decide what a program in the container sees. */
const viewOptions = `-v --volume --mount --volumes-from -e --env --env-file -u --user --userns
  --group-add -w --workdir --security-opt --platform --network --net`.split(/\s+/);

const readMounts = async ({ list }: ParsedOptions, runtime: Runtime): Promise<Mount[]> => {
  const pairs = list('-v', '--volume').map((volume) =>
    volume.includes(':') ? volume.split(':') : ['', volume],
  );
  for (const mount of list('--mount')) {
    const { source, src, target, destination, dst } = parseVariables(mount.split(','));
    const origin = mount.includes('subpath=') ? '' : (source ?? src ?? '');
    pairs.push([origin, target ?? destination ?? dst ?? '']);
  }
  const mounts: Mount[] = list('--tmpfs').map((value) => ({
    target: value.replace(/:.*/, ''),
    source: null,
  }));
  for (const [source = '', target = ''] of pairs) {
    if (source === '') mounts.push({ target, source: null });
    else if (/^[./$]/.test(source)) mounts.push({ target, source: locate(runtime.caller, source) });
    else mounts.push({ target, source: await runtime.locateVolume(source) });
  }
  return mounts;
};

const readEnvironment = (
  { list }: ParsedOptions,
  caller: Command,
  findings: Findings,
): Variables => {
  const lines = list('--env-file').flatMap((path) => {
    const file = locate(caller, path);
    const text = file === null ? null : readClientFile(file);
    if (file === null || text === null) throw new Error(`its --env-file ${path} was not found`);
    findings.files.add(file);
    return text.match(/(?<=^[ \t]*)\w.*/gm) ?? [];
  });
  // A name without a value passes the caller's variable on.
  return parseVariables(
    [...lines, ...list('-e', '--env')].map((entry) =>
      entry in caller.environment ? `${entry}=${caller.environment[entry]}` : entry,
    ),
  );
};

/** Podman also accepts a JSON array. */
const parseEntrypoint = (value: string): string[] =>
  tryParseJson(z.array(z.string()), value) ?? (value === '' ? [] : [value]);

export const readContainerRun = async (
  words: readonly string[],
  runtime: Runtime,
  findings: Findings,
): Promise<StartedContainers> => {
  const options = parseOptions(words, (name) => !switches.test(name) && !rareSwitches.test(name));
  const { operands, list, last } = options;
  const [image = '$IMAGE', ...args] = operands;
  if (image.startsWith('$')) throw new Error(`the value of ${image} is not known`);
  const command = await runtime.describe({
    image,
    entrypoint: list('--entrypoint').map(parseEntrypoint).at(-1),
    args: args.length > 0 ? args : undefined,
    environment: readEnvironment(options, runtime.caller, findings),
    directory: last('-w', '--workdir'),
    user: last('-u', '--user'),
    mounts: await readMounts(options, runtime),
  });
  const view = viewOptions.flatMap((name) => list(name).flatMap((value) => [name, value]));
  return {
    containers: [
      {
        image,
        network: last('--network', '--net'),
        command,
        toCommand: runtime.toRunCommand(image, view),
      },
    ],
    selectors: list('--name').filter((name) => !isUnknown(name)),
  };
};
