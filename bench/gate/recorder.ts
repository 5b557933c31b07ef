import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import { createConnection, createServer, type Server, type Socket } from 'node:net';
import { toWatermark } from '../../chains/cometbft/node/privval/duty.ts';
import { FrameReader } from '../../chains/cometbft/node/privval/frames.ts';
import { readRequest } from '../../chains/cometbft/node/privval/read.ts';
import type { Clock, MonotonicMs } from '../../core/safety/time.ts';
import { formatDuty } from '../../core/safety/watermark.ts';
import { countConflicts } from '../../local/fault-run.ts';

/**
 * A transparent proxy between nodes and their signers that records every signature. It is a second
 * witness besides the chain.
 */

export interface RecordedResponse {
  /** The node whose signer responded. */
  readonly name: string;
  readonly duty: string;
  readonly height: number;
  /** When the request was sent. */
  readonly atMs: MonotonicMs;
  readonly tookMs: number;
  /** Hex, or null when it was refused. */
  readonly signature: string | null;
  readonly reason: string;
}

/** The length-delimited fields of a protobuf message. */
const decodeByteFields = (bytes: Uint8Array): Map<number, Uint8Array> => {
  const fields = new Map<number, Uint8Array>();
  const reader = new BinaryReader(bytes);
  while (reader.pos < reader.len) {
    const [field, wire] = reader.tag();
    if (wire === WireType.LengthDelimited) fields.set(field, reader.bytes());
    else reader.skip(wire, field);
  }
  return fields;
};

const signedVote = 4;
const signedProposal = 6;

/**
 * The signature in a response, or the reason for the refusal. Undefined for other kinds of
 * response.
 */
const decodeResponse = (
  frame: Uint8Array,
): Pick<RecordedResponse, 'signature' | 'reason'> | undefined => {
  const outer = decodeByteFields(frame);
  const response = outer.get(signedVote) ?? outer.get(signedProposal);
  if (!response) return undefined;
  const fields = decodeByteFields(response);
  const error = fields.get(2);
  if (error) {
    return {
      signature: null,
      reason: Buffer.from(decodeByteFields(error).get(2) ?? []).toString('utf8'),
    };
  }
  const signature = decodeByteFields(fields.get(1) ?? new Uint8Array()).get(
    outer.has(signedVote) ? 8 : 7,
  );
  return { signature: Buffer.from(signature ?? []).toString('hex'), reason: '' };
};

export class Recorder {
  readonly answers: RecordedResponse[] = [];
  readonly #clock: Clock;
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * @param options.near the socket that the signer dials.
   * @param options.far the socket that the node listens on.
   */
  stand(options: { readonly name: string; readonly near: string; readonly far: string }): void {
    const server = createServer((signer) => {
      this.#proxy(options.name, signer, createConnection({ path: options.far }));
    });
    this.#servers.push(server.listen(options.near));
  }

  #proxy(name: string, signer: Socket, node: Socket): void {
    const pending: { duty: string; height: number; atMs: MonotonicMs }[] = [];
    const requests = new FrameReader();
    const answers = new FrameReader();
    const wire = (from: Socket, to: Socket, record: (chunk: Buffer) => void): void => {
      this.#sockets.add(from);
      from.on('data', (chunk: Buffer) => {
        record(chunk);
        if (!to.destroyed) to.write(chunk);
      });
      from.on('error', () => {
        from.destroy();
      });
      from.on('close', () => {
        this.#sockets.delete(from);
        to.destroy();
      });
    };
    wire(node, signer, (chunk) => {
      for (const frame of requests.push(chunk)) {
        const request = readRequest(frame);
        if (request.kind === 'sign') {
          pending.push({
            duty: formatDuty(toWatermark(request.duty)),
            height: Number(request.duty.height),
            atMs: this.#clock.monotonicMs(),
          });
        }
      }
    });
    wire(signer, node, (chunk) => {
      for (const frame of answers.push(chunk)) {
        const response = decodeResponse(frame);
        const request = response && pending.shift();
        if (request) {
          this.answers.push({
            name,
            ...request,
            tookMs: this.#clock.monotonicMs() - request.atMs,
            ...response,
          });
        }
      }
    });
  }

  conflicts(): number {
    return countConflicts(
      this.answers.flatMap(({ duty, signature }) =>
        signature === null ? [] : { duty, content: signature },
      ),
    );
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all(
      this.#servers.map(
        (server) =>
          new Promise<void>((resolve) => {
            server.close(() => {
              resolve();
            });
          }),
      ),
    );
  }
}
