import type { Socket } from 'node:net';
import { ownerOf } from '../../../runtime/socket-owner.ts';

/**
 * Only the user of the validator client gets a signature. Every user of the machine can reach
 * loopback.
 */
export class Callers {
  readonly #clientUid: () => Promise<number | null>;
  readonly #admitted = new WeakSet<Socket>();
  #uid: number | null = null;
  #asking: Promise<number | null> | null = null;
  #stranger: number | null = null;
  #clientCame = false;

  /**
   * @param clientUid null when it is not known now. Asked again after a mismatch: a dynamic user
   * changes.
   */
  constructor(clientUid: () => Promise<number | null>) {
    this.#clientUid = clientUid;
  }

  async admits(socket: Socket): Promise<boolean> {
    if (this.#admitted.has(socket)) return true;
    const uid = await ownerOf(socket);
    if (uid === null) return false;
    if (uid !== this.#uid) {
      this.#asking ??= this.#clientUid().finally(() => (this.#asking = null));
      this.#uid = (await this.#asking) ?? this.#uid;
    }
    if (uid !== this.#uid) {
      this.#stranger = uid;
      return false;
    }
    this.#admitted.add(socket);
    this.#clientCame = true;
    return true;
  }

  /**
   * Only strangers have asked so far: the client probably runs in a container. A standby shows this
   * before it is needed.
   */
  get trouble(): string | null {
    if (this.#clientCame || this.#stranger === null) return null;
    return `CallerRefused: uid ${this.#stranger} asks for signatures, and is not the user of the unit. If that is the client, set chain.clientUid.`;
  }
}
