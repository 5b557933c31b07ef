import { sign, verify, type KeyObject } from 'node:crypto';
import type { Socket } from 'node:net';
import * as z from 'zod';
import { signedText } from '../../core/guard/peer-signature.ts';
import { parseCompatible } from '../../core/other-builds.ts';
import type { PromiseResponse, PromiseRequest } from '../../core/safety/peer-promises.ts';

/**
 * The protocol between two guards. Each message is one line of JSON:
 *
 *     server ── {challenge} ──────────────────▶ client
 *     server ◀─ {said: request, signature} ──── client
 *     server ── {said: response, signature} ──▶ client
 *
 * The challenge is random for each connection and the nonce for each request, so a message cannot
 * be replayed or redirected. The two guards may be different builds: the signature covers the whole
 * message, and unknown fields are ignored. Guards of the first release know exactly today's fields,
 * and reject a line with any other.
 */

/** No guard sends a longer line. */
export const maxLineBytes = 4_096;

const signature = z.base64().length(88);
export const challengeLine = z.strictObject({ challenge: z.string().regex(/^[0-9a-f]{64}$/) });
const parseOptions = { what: 'a message from a peer', code: 'InputInvalid' } as const;
/**
 * Keeps the message as it was received next to the parsed one, because the signature covers the
 * former.
 */
export const signedLineSchema = <T extends z.ZodType>(messageSchema: T) =>
  z.object({ said: z.unknown(), signature }).transform(({ said: raw, ...line }) => ({
    ...line,
    heard: raw,
    said: parseCompatible(messageSchema, raw, parseOptions),
  }));

type Purpose = 'question' | 'answer';

export const encodeSignedLine = (
  purpose: Purpose,
  challenge: string,
  message: PromiseRequest | PromiseResponse,
  key: KeyObject,
): string =>
  `${JSON.stringify({ said: message, signature: sign(null, Buffer.from(signedText(purpose, challenge, message)), key).toString('base64') })}\n`;

export const hasValidSignature = (
  purpose: Purpose,
  challenge: string,
  line: { heard: unknown; signature: string },
  key: KeyObject,
): boolean =>
  verify(
    null,
    Buffer.from(signedText(purpose, challenge, line.heard as PromiseRequest | PromiseResponse)),
    key,
    Buffer.from(line.signature, 'base64'),
  );

/**
 * Reads one line at a time. A read rejects if the message is too long, the connection ends first, or
 * the signal aborts.
 */
export class LineReader {
  readonly #socket: Socket;
  #buffer = Buffer.alloc(0);

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  next(signal: AbortSignal): Promise<string> {
    const socket = this.#socket;
    return new Promise<string>((resolve, reject) => {
      const done = (settle: () => void): void => {
        socket.off('data', onData).off('error', onEnd).off('close', onEnd);
        signal.removeEventListener('abort', onEnd);
        socket.pause();
        settle();
      };
      const takeLine = (): void => {
        const end = this.#buffer.indexOf(0x0a);
        const size = end === -1 ? this.#buffer.length : end;
        if (size > maxLineBytes) {
          done(() => {
            reject(new Error('the message is too long'));
          });
          return;
        }
        if (end === -1) return;
        const line = this.#buffer.subarray(0, end).toString('utf8');
        this.#buffer = this.#buffer.subarray(end + 1);
        done(() => {
          resolve(line);
        });
      };
      const onData = (chunk: Buffer): void => {
        this.#buffer = Buffer.concat([this.#buffer, chunk]);
        takeLine();
      };
      const onEnd = (): void => {
        done(() => {
          reject(new Error('the connection ended'));
        });
      };
      if (signal.aborted || socket.destroyed) {
        reject(new Error('the connection ended'));
        return;
      }
      socket.on('data', onData).on('error', onEnd).on('close', onEnd);
      signal.addEventListener('abort', onEnd);
      socket.resume();
      takeLine();
    });
  }

  /** Reads the next line as JSON with this schema. */
  async read<T extends z.ZodType>(schema: T, signal: AbortSignal): Promise<z.output<T>> {
    return parseCompatible(schema, JSON.parse(await this.next(signal)), parseOptions);
  }
}
