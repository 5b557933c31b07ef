import { dirname } from 'node:path';
import { fillReserve } from '../../../../adapters/os/disk-reserve.ts';
import { join } from 'node:path';
import { ArbiterStore } from '../../../../adapters/aws/stores/arbiter.ts';
import { KmsKey } from '../../../../adapters/aws/kms/kms-key.ts';
import type { ClaimDuty } from '../../../../chains/shared/signer/arbiter-client.ts';
import { MemberSigner } from '../../../../chains/cometbft/node/privval/member-signer.ts';
import type { Vote } from '../../../../chains/cometbft/node/privval/read.ts';
import type { Signed } from '../../../../chains/cometbft/node/privval/write.ts';
import type { MemberKey } from '../../../../chains/interface/node/member-driver.ts';
import { StateFile } from '../../../../chains/shared/signer/watermark-file.ts';
import { nodeId, type NodeId, type ValidatorId } from '../../../../core/safety/ids.ts';
import { kmsKeyArn } from '../../../../core/config/kms-key.ts';
import { createClients, type Services } from '../cloud/clients.ts';
import { SimDisk } from '../node/disk.ts';
import type { Prng } from '../prng.ts';
import { Proc } from '../node/proc.ts';
import type { Scheduler } from '../scheduler.ts';
import type { Wire } from '../cloud/network.ts';

/**
 * One active-active member: the real signer, with its state on a simulated disk. It reaches the
 * arbiter and KMS through the simulated network.
 */

export const chainId = 'hub';
export const arn = kmsKeyArn.parse(
  'arn:aws:kms:eu-central-1:123456789012:key/0a1b2c3d-0000-4000-8000-0123456789ab',
);
const file = join('/var/lib/baton/hub-1', 'watermark.json');
const requestMs = 2_000;

export interface MemberOptions {
  readonly name: string;
  readonly id: string;
  readonly validator: ValidatorId;
  readonly scheduler: Scheduler;
  readonly random: Prng;
  readonly wire: Wire;
  readonly services: Services;
  readonly publicKey: Buffer;
  /** The private key, or null if it is in KMS. */
  readonly seed: Buffer | null;
  /** Wraps the call to the arbiter, to plant a bug for a negative control. */
  readonly plant: (claimDuty: ClaimDuty) => ClaimDuty;
  readonly log: (message: string) => void;
}

export class Member {
  readonly options: MemberOptions;
  readonly id: NodeId;
  readonly disk: SimDisk;
  readonly line = { out: true, back: true };
  isMember = true;
  up = false;
  #proc: Proc;
  #signer: MemberSigner | null = null;

  constructor(options: MemberOptions) {
    this.options = options;
    this.id = nodeId.parse(options.id);
    this.#proc = this.#createProcess();
    this.disk = new SimDisk({
      random: options.random,
      onTear: () => {
        this.crash();
      },
      onDurable: () => undefined,
    });
    fillReserve(dirname(file), this.disk.asDisk());
  }

  #createProcess(): Proc {
    const { scheduler, name, random } = this.options;
    return new Proc(scheduler, name, {
      rate: 1 + random.between(-0.05, 0.05),
      aheadMs: random.between(-2_000, 2_000),
    });
  }

  /** Starts a new process, with the state on disk. */
  boot(): void {
    if (this.up) return;
    this.#proc = this.#createProcess();
    this.#signer = this.#build(this.#proc);
    this.up = true;
    this.reopen();
  }

  #build(proc: Proc): MemberSigner {
    const { wire, services, name, validator, publicKey, plant } = this.options;
    const clients = createClients(wire, services, {
      proc,
      actor: name,
      arn: name,
      timeoutMs: requestMs,
      line: () => this.line,
    });
    const arbiter = new ArbiterStore({ client: clients.dynamo, table: 'baton' });
    return new MemberSigner({
      chainId,
      validator,
      node: this.id,
      publicKey,
      state: new StateFile(file, this.disk.asDisk()),
      isOpen: () => this.isMember,
      claim: plant((claim, signal) => arbiter.claim(claim, signal)),
      readArbiter: ({ validator: validatorId, lane }, signal) =>
        arbiter.read(validatorId, signal, lane),
      clock: proc.clock,
    });
  }

  /** Reloads the key if the signer has dropped it, as the guard does. */
  reopen(): void {
    if (!this.up || this.#signer === null || this.#signer.loaded) return;
    try {
      this.#signer.load(this.#key());
    } catch {
      this.options.log(`${this.options.name} cannot read its state.`);
    }
  }

  #key(): MemberKey {
    const { seed, wire, services, name, publicKey } = this.options;
    if (seed !== null) return Buffer.from(seed);
    const clients = createClients(wire, services, {
      proc: this.#proc,
      actor: name,
      arn: name,
      timeoutMs: requestMs,
      line: () => this.line,
    });
    return new KmsKey({ client: clients.kms, arn, publicKey: publicKey.toString('base64') });
  }

  /** Requests a signature for this vote. Neither callback is called if the process dies first. */
  requestSignature(
    vote: Vote,
    onSigned: (signed: Signed) => void,
    onRefused: (reason: string) => void,
  ): void {
    const [signer, proc] = [this.#signer, this.#proc];
    if (!this.up || signer === null) return;
    proc.deliver(() => {
      void signer.sign(vote, chainId).then((outcome) => {
        if (proc.dead) return;
        if (outcome.ok) onSigned(outcome.signed);
        else onRefused(outcome.reason);
      });
    });
  }

  pause(lengthMs: number): void {
    const proc = this.#proc;
    proc.pause();
    this.options.scheduler.after(lengthMs, `${this.options.name} goes on`, () => {
      proc.resume();
    });
  }

  /** Kills the process. The disk is unaffected. */
  kill(): void {
    this.up = false;
    this.#proc.kill();
    this.#signer = null;
  }

  /** Simulates a power loss. */
  crash(): void {
    this.kill();
    this.disk.crash();
  }
}
