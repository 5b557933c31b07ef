import { createHash } from 'node:crypto';
import type { RequestListener } from 'node:http';
import type { HttpRequest } from '../../../chains/shared/rpc/http.ts';
import type { Clock } from '../../../core/safety/time.ts';

/** A CometBFT chain without Cosmos SDK modules, whose validators a test stops and starts. */

const sha256 = (data: string | Buffer): Buffer => createHash('sha256').update(data).digest();
const noEvidence = sha256('').toString('hex').toUpperCase();
const firstHeight = 5_000;

export class PlainCometbft {
  readonly members: readonly { readonly publicKey: string; readonly address: string }[];
  readonly chainId: string;
  readonly #clock: Pick<Clock, 'epochMs'>;
  readonly #blockMs: number;
  readonly #startMs: number;
  readonly #outages: { member: number; from: number; until: number }[] = [];
  #haltedAt = Infinity;

  constructor(clock: Pick<Clock, 'epochMs'>, { chainId = 'hub', blockMs = 1_000, size = 4 } = {}) {
    this.#clock = clock;
    this.#blockMs = blockMs;
    this.#startMs = clock.epochMs();
    this.chainId = chainId;
    this.members = Array.from({ length: size }, (_, index) => {
      const key = sha256(`member ${index}`);
      const address = sha256(key).toString('hex').slice(0, 40).toUpperCase();
      return { publicKey: key.toString('base64'), address };
    });
  }

  get head(): number {
    const blocks = Math.floor((this.#clock.epochMs() - this.#startMs) / this.#blockMs);
    return Math.min(this.#haltedAt, firstHeight + blocks);
  }

  /** An entry of validators.yaml. */
  getEntry(member: number, url = 'http://localhost:26657'): Record<string, unknown> {
    const { publicKey } = this.members[member] ?? {};
    return {
      id: `hub-${member}`,
      chain: { kind: 'cometbft', chainId: this.chainId, publicKey },
      vantages: [{ name: 'own', url }],
    };
  }

  /** The member has signed up to the head, and misses every later block. */
  stop(member: number): void {
    this.#outages.push({ member, from: this.head + 1, until: Infinity });
  }

  start(member: number): void {
    for (const outage of this.#outages.filter((entry) => entry.member === member)) {
      outage.until = Math.min(outage.until, this.head);
    }
  }

  halt(): void {
    this.#haltedAt = this.head;
  }

  readonly request: HttpRequest = async (url, { body }) => this.#respond(url, body !== undefined);

  readonly handle: RequestListener = ({ url = '/', method }, response) => {
    const { status, text } = this.#respond(new URL(url, 'http://localhost'), method === 'POST');
    response.writeHead(status).end(text);
  };

  #respond(url: URL, isPost: boolean): { status: number; text: string } {
    const envelope = { jsonrpc: '2.0', id: -1 };
    if (isPost) {
      const error = { code: -32601, message: 'Method not found' };
      return { status: 200, text: JSON.stringify({ ...envelope, error }) };
    }
    const result = this.#getResult(url);
    if (result === null) return { status: 404, text: '' };
    return { status: 200, text: JSON.stringify({ ...envelope, result }) };
  }

  #getHeader(height: number): { height: string; time: string; evidence_hash: string } {
    const time = new Date(this.#startMs + (height - firstHeight) * this.#blockMs).toISOString();
    return { height: String(height), time, evidence_hash: noEvidence };
  }

  #getResult({ pathname, searchParams }: URL): object | null {
    const height = Number(searchParams.get('height') ?? this.head);
    switch (pathname.slice(pathname.lastIndexOf('/'))) {
      case '/status': {
        const { height: head, time } = this.#getHeader(this.head);
        return {
          node_info: { network: this.chainId },
          sync_info: { latest_block_height: head, latest_block_time: time, catching_up: false },
        };
      }
      case '/commit': {
        const signatures = this.members.map(({ address }, index) =>
          this.#outages.some((o) => o.member === index && o.from <= height && height <= o.until)
            ? { block_id_flag: 1, validator_address: '' }
            : { block_id_flag: 2, validator_address: address },
        );
        return { signed_header: { header: this.#getHeader(height), commit: { signatures } } };
      }
      case '/validators': {
        const page = Number(searchParams.get('page'));
        const validators = this.members.slice(100 * (page - 1), 100 * page).map((member) => ({
          address: member.address,
          pub_key: { type: 'tendermint/PubKeyEd25519', value: member.publicKey },
          voting_power: '10',
        }));
        return { validators, total: String(this.members.length) };
      }
      case '/abci_query':
        return {
          response: { code: 0, log: 'does not exist', value: null, height: String(height) },
        };
      default:
        return null;
    }
  }
}
