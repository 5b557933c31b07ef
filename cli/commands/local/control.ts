import { once } from 'node:events';
import { mkdirSync, rmSync } from 'node:fs';
import { createConnection, createServer, type Socket } from 'node:net';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { CommandResult } from '../../io/output.ts';
import { BatonError } from '../../../core/errors.ts';
import type { localJson } from './json.ts';

/**
 * How another terminal reaches a running `baton local`: one JSON request on a Unix socket that only
 * this user can open.
 */

export const subcommands = ['env', 'status', 'break', 'mend', 'stop'] as const;
export const faults = ['crash', 'freeze', 'cut', 'power-off', 'destroy'] as const;

export interface LocalRequest {
  readonly verb: (typeof subcommands)[number];
  readonly how: (typeof faults)[number];
  readonly node?: string | undefined;
  readonly validator?: string | undefined;
}

type LocalReply =
  { answer: CommandResult<typeof localJson> } | { error: ReturnType<BatonError['toJSON']> };

const controlDir = (): string =>
  resolve(process.env['BATON_LOCAL_DIR'] ?? join(homedir(), '.cache', 'baton', 'local'));
const socketFile = (): string => join(controlDir(), 'control.sock');

const tryConnect = async (): Promise<Socket | null> => {
  const socket = createConnection(socketFile());
  try {
    await once(socket, 'connect');
    return socket;
  } catch {
    // The socket is missing or stale, so no local cloud is running.
    return null;
  }
};

/** Waits while the cloud is still starting. @throws BatonError InputInvalid if none is running. */
export const sendLocalRequest = async (
  request: LocalRequest,
): Promise<CommandResult<typeof localJson>> => {
  const socket = await tryConnect();
  const body = socket
    ? await text(socket.end(JSON.stringify(request))).catch(
        logAndReturn('Reading the local cloud’s response', ''),
      )
    : '';
  if (body === '') {
    throw new BatonError('InputInvalid', 'no local cloud is running', {
      fix: 'Start one in another terminal: baton local',
    });
  }
  const reply = JSON.parse(body) as LocalReply;
  if ('answer' in reply) return reply.answer;
  throw new BatonError(reply.error.code, reply.error.message, reply.error);
};

/**
 * @returns a function that stops listening once every request has its response.
 * @throws BatonError InputInvalid if a local cloud is already running.
 */
export const serveLocal = async (
  handle: (request: LocalRequest) => Promise<CommandResult<typeof localJson>>,
): Promise<() => Promise<void>> => {
  const other = await tryConnect();
  if (other) {
    other.destroy();
    throw new BatonError('InputInvalid', 'a local cloud is already running', {
      fix: 'baton local stop   (or set BATON_LOCAL_DIR to run a second one)',
    });
  }
  mkdirSync(controlDir(), { recursive: true, mode: 0o700 });
  // A cloud that was killed leaves its socket behind.
  rmSync(socketFile(), { force: true });

  const replyTo = async (body: string): Promise<LocalReply> => {
    try {
      return { answer: await handle(JSON.parse(body) as LocalRequest) };
    } catch (error) {
      if (error instanceof BatonError) return { error: error.toJSON() };
      return { error: { code: 'DrillFailed', message: String(error), fix: 'baton local status' } };
    }
  };
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    let body = '';
    socket.setEncoding('utf8');
    socket.on('error', () => socket.destroy());
    socket.on('data', (chunk: string) => (body += chunk));
    socket.on('end', () => void replyTo(body).then((reply) => socket.end(JSON.stringify(reply))));
  });
  await once(server.listen(socketFile()), 'listening');
  return async () => void (await once(server.close(), 'close'));
};
