import {
  createServer,
  request as httpRequest,
  type IncomingMessage,
  type ServerResponse,
} from 'node:http';
import { buffer } from 'node:stream/consumers';
import { closeServer, listen } from '../../../../local/loopback.ts';
import type { PublishedDuty } from './conflicts.ts';

/**
 * A proxy between a validator client and its beacon node, which records every vote and block that
 * the client publishes.
 */

interface EpochCheckpoint {
  readonly epoch: string;
}
interface WireVote {
  readonly attester_index: string;
  readonly data: {
    readonly slot: string;
    readonly source: EpochCheckpoint;
    readonly target: EpochCheckpoint;
  };
}
interface WireRegistration {
  readonly message: { readonly fee_recipient: string; readonly pubkey: string };
}

/** In SSZ, a signed block begins with an offset and its signature. */
const beforeBlock = 4 + 96;

export class RecordingProxy {
  readonly #name: string;
  readonly #target: URL;
  readonly #server = createServer((request, response) => {
    this.#pass(request, response).catch(() => response.destroy());
  });
  readonly published: PublishedDuty[] = [];
  /** The fee recipients of the signed registrations for relays. */
  readonly registered = new Set<string>();
  /** The same for each public key. */
  readonly recipients = new Map<string, Set<string>>();
  /** Publications in a form that it cannot read. */
  unknown = 0;

  constructor(options: { name: string; target: string }) {
    this.#name = options.name;
    this.#target = new URL(options.target);
  }

  /** @returns its own URL. */
  start(): Promise<string> {
    return listen(this.#server);
  }

  stop(): Promise<void> {
    return closeServer(this.#server);
  }

  async #pass(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = 'GET', url = '/' } = request;
    const path = url.split('?')[0] ?? '';
    const body = method === 'POST' ? await buffer(request) : Buffer.alloc(0);
    if (method === 'POST') {
      this.#record(path, body, request.headers['content-type'] === 'application/octet-stream');
    }
    const headers = { ...request.headers, host: this.#target.host, 'accept-encoding': 'identity' };
    await new Promise<void>((resolve, reject) => {
      const onward = httpRequest(
        { host: this.#target.hostname, port: this.#target.port, method, path: url, headers },
        (reply) => {
          response.writeHead(reply.statusCode ?? 502, reply.headers);
          reply.on('end', resolve).pipe(response);
          reply.on('error', reject);
        },
      );
      onward.on('error', reject);
      // Event streams stay open until the client disconnects.
      response.on('close', () => onward.destroy());
      onward.end(body);
    });
  }

  #record(path: string, body: Buffer, isSsz: boolean): void {
    if (path === '/eth/v2/beacon/pool/attestations' && !isSsz) {
      for (const vote of JSON.parse(body.toString('utf8')) as WireVote[]) this.#recordVote(vote);
    } else if (path === '/eth/v2/beacon/blocks' && isSsz) {
      const block = body.subarray(body.readUInt32LE(0) + beforeBlock, body.readUInt32LE(4));
      this.published.push({
        kind: 'block',
        by: this.#name,
        slot: Number(block.readBigUInt64LE(0)),
        validator: Number(block.readBigUInt64LE(8)),
        data: block.toString('base64'),
      });
    } else if (path === '/eth/v1/validator/register_validator' && !isSsz) {
      const registrations = JSON.parse(body.toString('utf8')) as WireRegistration[];
      for (const { fee_recipient: address, pubkey } of registrations.map(
        ({ message }) => message,
      )) {
        this.registered.add(address);
        this.recipients.set(
          pubkey,
          (this.recipients.get(pubkey) ?? new Set<string>()).add(address),
        );
      }
    } else if (path.endsWith('blocks') || path.endsWith('attestations')) this.unknown += 1;
  }

  #recordVote({ attester_index: index, data }: WireVote): void {
    this.published.push({
      kind: 'vote',
      by: this.#name,
      validator: Number(index),
      slot: Number(data.slot),
      source: Number(data.source.epoch),
      target: Number(data.target.epoch),
      data: JSON.stringify(data),
    });
  }
}
