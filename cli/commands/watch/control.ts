import type { IncomingMessage, RequestListener } from 'node:http';
import { json } from 'node:stream/consumers';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import {
  watchRequest,
  type WatchReply,
  type WatchRequest,
} from '../../operations/local-watch/protocol.ts';
import type { WatchSession } from './session.ts';

/** Serves the requests of `baton pause`, `baton resume` and `baton watch --save`. */

const execute = async (session: WatchSession, request: WatchRequest): Promise<string | null> => {
  switch (request.action) {
    case 'describe':
      return null;
    case 'reload':
      return session.reload();
    case 'pause':
      return session.setPause(request.validators, request.pause);
    case 'resume':
      return session.setPause(request.validators, null);
  }
};

export const createControlListener = (
  session: WatchSession,
  file: string | null,
): RequestListener => {
  const respond = async (request: IncomingMessage): Promise<WatchReply> => {
    const problem = await execute(session, watchRequest.parse(await json(request)));
    const view = session.getView();
    const validators = view.validators.map(({ config: { id } }) => ({
      id,
      pause: view.pauses.get(id) ?? null,
    }));
    return { file, validators, problem };
  };
  return (request, response) => {
    respond(request).then(
      (reply) => response.end(JSON.stringify(reply)),
      (error: unknown) => {
        logFailure("Serving a request on the watch's socket", error);
        response.writeHead(400).end();
      },
    );
  };
};
