import { createHash } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { writeFileSync } from 'node:fs';
import { getRawPublicKey, toPrivateKey } from '../../../../adapters/os/ed25519.ts';
import { nodeId } from '../../../../core/safety/ids.ts';
import type { PeersConfig } from '../../../../guard/config/peers.ts';
import type { Proc } from '../node/proc.ts';
import type { Scheduler } from '../scheduler.ts';

/**
 * Policy `ask`: the network between the guards, and the part of `node:net` that they use on it. It
 * is separate from the route to AWS. Whatever cannot arrive is dropped, so the sender times out.
 */

const port = 7946;
const latencyMs = 2;

const getHost = (name: string): string => `${name}.invalid`;
const getPeerKey = (name: string): ReturnType<typeof toPrivateKey> =>
  toPrivateKey(createHash('sha256').update(`peer ${name}`).digest());

export type PeerNode = { readonly id: string; readonly name: string };

/** What the manual has an operator do on one node. @returns `peers` for its guard's file. */
export const setUpPeers = (
  name: string,
  others: readonly PeerNode[],
  keyFile: string,
): PeersConfig => {
  writeFileSync(keyFile, getPeerKey(name).export({ type: 'pkcs8', format: 'pem' }));
  const nodes = others.map((other) => ({
    node: nodeId.parse(other.id),
    address: `${getHost(other.name)}:${port}`,
    publicKey: getRawPublicKey(getPeerKey(other.name)).toString('base64'),
  }));
  return { listen: `0.0.0.0:${port}`, keyFile, nodes };
};

class Socket extends EventEmitter {
  destroyed = false;
  /** Null stands for the end of the connection. */
  send: (data: Buffer | null) => void = () => undefined;
  readonly #unread: (Buffer | null)[] = [];
  #isFlowing = false;

  receive(data: Buffer | null): void {
    this.#unread.push(data);
    this.#flush();
  }

  #flush(): void {
    while (this.#isFlowing && !this.destroyed && this.#unread.length > 0) {
      const data = this.#unread.shift();
      if (data) this.emit('data', data);
      else this.destroy();
    }
  }

  resume(): void {
    this.#isFlowing = true;
    queueMicrotask(() => this.#flush());
  }

  pause(): void {
    this.#isFlowing = false;
  }

  write(text: string): void {
    if (!this.destroyed) this.send(Buffer.from(text));
  }

  end(text: string, onSent: () => void): void {
    this.write(text);
    queueMicrotask(onSent);
  }

  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.send(null);
    queueMicrotask(() => this.emit('close'));
  }
}

export type Accept = (socket: Socket) => void;

/** What one guard process sees of the link. */
export interface PeerSockets {
  connect(host: string): Socket;
  /** Null closes the server. */
  listen(accept: Accept | null): void;
}

interface End {
  readonly name: string;
  /** It dies with its machine, and freezes with it. */
  readonly proc: Proc;
}

export class PeerLink {
  readonly #servers = new Map<string, End & { readonly accept: Accept }>();
  /** Until when each machine is cut off from the others. */
  readonly #cutUntilMs = new Map<string, number>();

  cut(name: string, untilMs: number): void {
    this.#cutUntilMs.set(name, untilMs);
  }

  open(end: End, scheduler: Scheduler): PeerSockets {
    const isCut = ({ name }: End): boolean => scheduler.nowMs < (this.#cutUntilMs.get(name) ?? 0);
    const carry = (from: End, to: End, action: () => void): void => {
      if (isCut(from) || isCut(to)) return;
      scheduler.after(latencyMs, 'peer link', () => to.proc.deliver(action));
    };
    return {
      listen: (accept) => {
        if (accept) this.#servers.set(getHost(end.name), { ...end, accept });
        else this.#servers.delete(getHost(end.name));
      },
      connect: (host) => {
        const [near, far] = [new Socket(), new Socket()];
        const server = this.#servers.get(host);
        if (!server) return near;
        near.send = (data) => carry(end, server, () => far.receive(data));
        far.send = (data) => carry(server, end, () => near.receive(data));
        carry(end, server, () => server.accept(far));
        return near;
      },
    };
  }
}

/** `net.createServer`. */
export const createPeerServer = (sockets: PeerSockets, accept: Accept): EventEmitter =>
  Object.assign(new EventEmitter(), {
    listen: (_endpoint: object, onListening: () => void) => {
      sockets.listen(accept);
      queueMicrotask(onListening);
    },
    close: () => sockets.listen(null),
    address: () => ({ port }),
  });
