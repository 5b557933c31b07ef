import type { KeyObject } from 'node:crypto';
import { connect } from 'node:net';
import {
  promiseResponse,
  type PromiseResponse,
  type PromiseRequest,
} from '../../core/safety/peer-promises.ts';
import {
  challengeLine,
  hasValidSignature,
  signedLineSchema,
  LineReader,
  encodeSignedLine,
} from './wire.ts';

export interface Peer {
  readonly host: string;
  readonly port: number;
  readonly publicKey: KeyObject;
}

/**
 * Sends one request to one guard. Rejects unless a response signed by that guard arrives on this
 * connection before the signal aborts.
 */
export const requestPromise = async (
  peer: Peer,
  request: PromiseRequest,
  privateKey: KeyObject,
  signal: AbortSignal,
): Promise<PromiseResponse> => {
  const socket = connect({ host: peer.host, port: peer.port });
  const end = (): void => {
    socket.destroy();
  };
  signal.addEventListener('abort', end);
  socket.on('error', () => undefined);
  try {
    const lines = new LineReader(socket);
    const { challenge } = await lines.read(challengeLine, signal);
    socket.write(encodeSignedLine('question', challenge, request, privateKey));
    const line = await lines.read(signedLineSchema(promiseResponse), signal);
    if (!hasValidSignature('answer', challenge, line, peer.publicKey)) {
      throw new Error('the response is not signed by the expected peer');
    }
    return line.said;
  } finally {
    signal.removeEventListener('abort', end);
    end();
  }
};
