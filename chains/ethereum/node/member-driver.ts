import { BatonError } from '../../../core/errors.ts';
import type { Distress } from '../../../core/guard/distress.ts';
import { buildClaim } from '../../../core/safety/arbiter.ts';
import { ArbiterVersions } from '../../shared/signer/arbiter-versions.ts';
import { ArbiterClient } from '../../shared/signer/arbiter-client.ts';
import type { Health } from '../../interface/node/driver.ts';
import type {
  MemberDriver,
  MemberDriverOptions,
  MemberKey,
} from '../../interface/node/member-driver.ts';
import { ClientKeeper } from './client-keeper.ts';
import type { EthereumNode } from '../config.ts';
import { blockLane, laneParts, voteLane } from '../protocol/lanes.ts';
import { loadBls } from '../keys/bls.ts';
import { SignerHost } from './signer/host.ts';
import type { BlsOutcome, Slashable } from './signer/signer.ts';

/**
 * Ethereum, active-active (custody `gate`): every node runs a validator client and a signer that
 * has the keys. A block or vote is signed, saved to disk, and claimed from the arbiter. Its
 * signature is released only if the arbiter returns it. Messages that cannot be slashed are signed
 * without a claim.
 */
const zeroWatermark = { kind: 'eip3076', slot: 0, source: 0, target: 0 } as const;

const refused = (status: 412 | 500, reason: string): BlsOutcome => ({ ok: false, status, reason });

export class EthereumMemberDriver implements MemberDriver {
  readonly #options: MemberDriverOptions<EthereumNode>;
  readonly #host: SignerHost;
  readonly #arbiter: ArbiterClient;
  readonly #keeper: ClientKeeper | null;
  #isGateOpen = false;
  #fault: Distress | null = null;

  constructor(options: MemberDriverOptions<EthereumNode>) {
    this.#options = options;
    const { chain, paths, unit } = options.config;
    const { systemctl, clock, readLaunch } = options;
    this.#keeper =
      systemctl && unit !== undefined
        ? new ClientKeeper({ unit, stateDir: paths.stateDir, clock, systemctl, readLaunch })
        : null;
    const memory = new ArbiterVersions({ stateDir: paths.stateDir, clock: options.clock });
    this.#arbiter = new ArbiterClient({
      claim: options.claim,
      readArbiter: options.readArbiter,
      clock: options.clock,
      memory,
    });
    this.#host = new SignerHost({
      chain,
      stateDir: paths.stateDir,
      state: options.state,
      clock: options.clock,
      unitUid: options.unitUid,
      containerUid: options.containerUid,
      publishFacts: options.publishFacts,
      clientRun: options.clientRun,
      isOpen: () => this.#isGateOpen && options.maySign(),
    });
  }

  async run(signal: AbortSignal): Promise<void> {
    await Promise.all([
      this.#host.run((publicKey, body) => this.sign(publicKey, body), signal),
      this.#keeper?.run(signal, this.#host),
    ]);
  }

  /** Never rejects. */
  async sign(publicKey: string, body: unknown): Promise<BlsOutcome> {
    const signed = this.#host.signer.sign(publicKey, body);
    return !signed.ok || signed.slashable === null
      ? signed
      : this.#publish(signed.slashable, signed);
  }

  async #publish(
    { key, kind, watermark, signingRoot }: Slashable,
    signed: BlsOutcome & { ok: true },
  ): Promise<BlsOutcome> {
    const { config, maySign } = this.#options;
    const claim = buildClaim({
      validator: config.validator,
      node: config.node,
      lane: kind === 'block' ? blockLane(key) : voteLane(key),
      duty: laneParts[kind](watermark),
      claimed: {
        content: signingRoot.slice(2),
        signature: hexToBase64(signed.signature),
        time: null,
      },
    });
    const outcome =
      (await this.#arbiter.findExistingClaim(claim)) ?? (await this.#arbiter.claim(claim));
    this.#fault = null;
    if (outcome.outcome === 'unknown') {
      const errorName = (outcome.cause as Error).name;
      this.#fault = {
        code: errorName === 'ArbiterWentBack' ? errorName : 'ArbiterSilent',
        message: `the arbiter did not respond to the claim of a ${kind} (${errorName}), so nothing is signed.`,
      };
      return refused(500, 'the arbiter does not answer');
    }
    if (outcome.outcome === 'refused') {
      const { found: item } = outcome;
      // A signature that lost must never be released, even by an arbiter restored from a backup.
      if (item?.phase === 'open') this.#host.signer.blockRepeat(key, kind);
      if (item?.phase !== 'open') {
        this.#fault = {
          code: 'ArbiterClosed',
          message: `${item === undefined ? 'a key has no arbiter' : 'the arbiter is closed'}.`,
        };
      }
      return refused(
        412,
        item === undefined
          ? 'this key has no arbiter'
          : `the arbiter refuses this ${kind}: one at or above it was claimed`,
      );
    }
    // BLS signatures are deterministic, so different bytes cannot be a signature of this message.
    if (outcome.claimed.signature !== hexToBase64(signed.signature)) {
      return refused(500, 'the signature stored in the arbiter does not match this message');
    }
    // The key may have been unloaded, or the machine frozen, during the claim.
    if (!this.#isGateOpen || !this.#host.signer.loaded || !maySign()) {
      return refused(412, 'this node stopped being a member while it waited for the arbiter');
    }
    return signed;
  }

  async activate(key: MemberKey): Promise<void> {
    if (!Buffer.isBuffer(key)) {
      throw new BatonError('KeyInvalid', 'BLS keys cannot sign in KMS', {
        fix: 'Take kmsKey out of validators.yaml.',
      });
    }
    await this.#host.shrinker.wait();
    const bls = await loadBls();
    // The arbiter holds the starting watermarks. The local history applies in addition.
    this.#host.signer.load(key, zeroWatermark, bls);
    this.#isGateOpen = true;
  }

  closeGate(): void {
    this.#isGateOpen = false;
    this.#host.shrinker.cancelWait();
  }

  // Nothing is signed without keys. A claim in progress finds the gate closed, and releases
  // nothing.
  async demote(): Promise<void> {
    this.#isGateOpen = false;
    this.#host.signer.unload();
  }

  async health(isMember: boolean, signal: AbortSignal): Promise<Health> {
    // A drain of the other member relies on this one's next report, so that must be current.
    const clientDistress = await this.#keeper?.readDistress();
    return this.#host.health(
      {
        isActivated: isMember && this.#isGateOpen,
        // Only the next claim ends a fault, and a client that is down makes none.
        fault: clientDistress ?? this.#fault,
        notice: this.#keeper?.pendingRestart,
      },
      signal,
    );
  }
}

const hexToBase64 = (hex: string): string =>
  Buffer.from(hex.replace(/^0x/, ''), 'hex').toString('base64');
