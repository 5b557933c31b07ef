import type { Socket } from 'node:net';
import type { Distress } from '../../../../core/guard/distress.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../../core/safety/time.ts';
import { findPeerUid } from '../../../../adapters/os/socket-owner.ts';
import type { DriverOptions } from '../../../interface/node/driver.ts';

/** Each lookup of a container starts several programs. */
const refreshEveryMs = 10_000;

interface CallersOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Null if currently unknown. */
  readonly unitUid: () => Promise<number | null>;
  readonly containerUid?: DriverOptions['containerUid'];
}

/**
 * Admits only the validator client's user, because every user of the machine can reach loopback.
 * The unit's user controls its container, so both users count.
 */
export class Callers {
  readonly #options: CallersOptions;
  readonly #admitted = new WeakSet<Socket>();
  #unitUid: number | null = null;
  #containerUid: number | null | undefined;
  #lookup: Promise<void> | null = null;
  #refreshedMs: MonotonicMs | null = null;
  #refusedUid: number | null = null;
  #hasClientCalled = false;

  constructor(options: CallersOptions) {
    this.#options = options;
  }

  #lookUp(): Promise<void> {
    const { unitUid, containerUid } = this.#options;
    this.#lookup ??= Promise.all([unitUid(), containerUid?.()])
      .then(([unit, container]) => {
        this.#unitUid = unit ?? this.#unitUid;
        // A brief failure of the runtime does not change the user.
        if (container !== null || this.#containerUid === undefined) this.#containerUid = container;
      })
      .finally(() => (this.#lookup = null));
    return this.#lookup;
  }

  #isClient(uid: number): boolean {
    return uid === this.#unitUid || uid === this.#containerUid;
  }

  async admits(socket: Socket): Promise<boolean> {
    if (this.#admitted.has(socket)) return true;
    const uid = await findPeerUid(socket);
    if (uid === null) return false;
    // The uid can change, with a dynamic user or a new image.
    if (!this.#isClient(uid)) await this.#lookUp();
    if (!this.#isClient(uid)) {
      this.#refusedUid = uid;
      return false;
    }
    this.#admitted.add(socket);
    this.#hasClientCalled = true;
    return true;
  }

  /** Looks up the container's user in the background, because a standby's client may never call. */
  refresh(): void {
    const nowMs = this.#options.clock.monotonicMs();
    const isFresh =
      this.#refreshedMs !== null && elapsedMs(this.#refreshedMs, nowMs) < refreshEveryMs;
    if (this.#hasClientCalled || isFresh || typeof this.#containerUid === 'number') return;
    this.#refreshedMs = nowMs;
    void this.#lookUp();
  }

  /** Why the client may be refused. A standby reports this before it has to sign. */
  get fault(): Distress | null {
    if (this.#hasClientCalled) return null;
    if (this.#refusedUid !== null) {
      return {
        code: 'CallerRefused',
        message: `uid ${this.#refusedUid} requests signatures, but is not the user of the unit. If that is the client, set chain.clientUid.`,
      };
    }
    return this.#containerUid === null
      ? {
          code: 'ClientUnknown',
          message:
            "the guard cannot find the user of the client's container. Start the client, or set chain.clientUid.",
        }
      : null;
  }
}
