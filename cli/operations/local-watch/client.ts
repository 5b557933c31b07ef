import { once } from 'node:events';
import { readdir, realpath } from 'node:fs/promises';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { systemClock } from '../../../adapters/os/clock.ts';
import { BatonError } from '../../../core/errors.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { getSocketPath, isDefaultStateName, listDefaultFolders } from './paths.ts';
import { watchReply, type WatchReply, type WatchRequest } from './protocol.ts';

/** Finds the watches that run on this machine, and sends them requests. */

export interface RunningWatch extends WatchReply {
  readonly stateFile: string;
}

export interface FoundWatches {
  readonly watches: RunningWatch[];
  /** One for each place where a watch may run, but cannot be reached. */
  readonly errors: BatonError[];
}

const timeoutMs = durationMs(15_000);

const getCode = (error: unknown): string => {
  const { code, name } = error as NodeJS.ErrnoException;
  return code ?? name;
};

const toUnreachable = (place: string, cause: unknown): BatonError =>
  getCode(cause) === 'EACCES'
    ? new BatonError('InputInvalid', `the watch with the state in ${place} is another user's`, {
        cause,
        reason: 'AccessDenied',
        fix: 'Run the same command with sudo.',
      })
    : new BatonError(
        'EndpointUnreachable',
        `the watch with the state in ${place} did not respond (${getCode(cause)})`,
        { cause, fix: 'Restart that watch. It may be suspended, or of an earlier release.' },
      );

const send = async (stateFile: string, body: WatchRequest): Promise<WatchReply> => {
  const request = httpRequest({
    socketPath: getSocketPath(await realpath(stateFile)),
    method: 'POST',
    // The global agent may use a proxy.
    agent: false,
    signal: systemClock.timeout(timeoutMs),
  });
  request.end(JSON.stringify(body));
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  return watchReply.parse(await json(response));
};

/** @throws BatonError EndpointUnreachable. */
export const sendToWatch = ({ stateFile }: RunningWatch, body: WatchRequest): Promise<WatchReply> =>
  send(stateFile, body).catch((cause: unknown) => {
    throw toUnreachable(stateFile, cause);
  });

/** @param state a state file. Without it, the user's own watches and the service are found. */
export const findWatches = async (state: string | undefined): Promise<FoundWatches> => {
  const errors: BatonError[] = [];
  const skip = (place: string, cause: unknown): [] => {
    const isAbsent = ['ENOENT', 'ENOTDIR', 'ECONNREFUSED'].includes(getCode(cause));
    if (!isAbsent) errors.push(toUnreachable(place, cause));
    return [];
  };
  const listStateFiles = async (folder: string): Promise<string[]> => {
    const names = await readdir(folder).catch((cause: unknown) => skip(folder, cause));
    return names.filter(isDefaultStateName).map((name) => join(folder, name));
  };
  const describe = (stateFile: string): Promise<RunningWatch[]> =>
    send(stateFile, { action: 'describe' }).then(
      (reply) => [{ ...reply, stateFile }],
      (cause: unknown) => skip(stateFile, cause),
    );
  const stateFiles =
    state === undefined
      ? (await Promise.all(listDefaultFolders(process.env).map(listStateFiles))).flat()
      : [state];
  return { watches: (await Promise.all(stateFiles.map(describe))).flat(), errors };
};
