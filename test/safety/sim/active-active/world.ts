import { sign, verify } from 'node:crypto';
import { unmarshall } from '@aws-sdk/util-dynamodb';
import { ArbiterStore } from '../../../../adapters/aws/stores/arbiter.ts';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import type { ClaimDuty } from '../../../../chains/shared/signer/arbiter-client.ts';
import { toWatermark } from '../../../../chains/cometbft/node/privval/duty.ts';
import type { Vote } from '../../../../chains/cometbft/node/privval/read.ts';
import { signBytes, type Signed } from '../../../../chains/cometbft/node/privval/write.ts';
import { attemptId, validatorId } from '../../../../core/safety/ids.ts';
import {
  compareWatermarks,
  formatDuty,
  type Watermark,
} from '../../../../core/safety/watermark.ts';
import { toPrivateKey, toPublicKey, getRawPublicKey } from '../../../../adapters/os/ed25519.ts';
import { block, vote } from '../../../support/chains/privval.ts';
import { ViolationReporter, type Verdict } from '../checks/violations.ts';
import { createClients, type Services } from '../cloud/clients.ts';
import { familyKinds, Faults, parsePlannedFault } from '../faults/faults.ts';
import { hostKinds, injectMemberFault, type After } from './faults.ts';
import { Member } from './member.ts';
import { Prng } from '../prng.ts';
import { Proc } from '../node/proc.ts';
import { Scheduler } from '../scheduler.ts';
import { Table } from '../cloud/table.ts';
import { connected, Wire } from '../cloud/network.ts';

/**
 * Active-active signing in the simulator. Three members share one key, in memory or in KMS, and one
 * arbiter on the simulated table. Requests and responses are lost, duplicated and delayed.
 * Processes are paused and killed. Disks are torn, filled and restored from snapshots, and a cloned
 * machine signs too.
 *
 * The invariants:
 * - Each duty has at most one signature.
 * - The closed arbiter's watermark covers every signature that left.
 * - With one member down and the rest healthy, every height is signed.
 */

export type Plant = (claimDuty: ClaimDuty) => ClaimDuty;
export interface ActiveActiveOptions {
  readonly seed: number;
  /** Faults to inject in addition to those drawn from the seed. */
  readonly planned?: readonly string[];
  readonly plant?: Plant;
}
export interface ActiveActiveOutcome {
  readonly violations: readonly string[];
  readonly verdict: Verdict;
  readonly lines: readonly string[];
  readonly struck: readonly string[];
  readonly hash: string;
  readonly events: number;
  readonly left: number;
  readonly inKms: boolean;
}

const validator = validatorId.parse('hub-1');
const startingWatermark: Watermark = {
  kind: 'consensus',
  height: 3,
  round: 2_147_483_647,
  step: 3,
};
const ids = {
  amber: 'i-0a11ce0000000001',
  birch: 'i-0b0b000000000002',
  cedar: 'mi-0ceda00000000003',
} as const;
const blockMs = 1_000;
const stormMs = 60_000;
const calmMs = 40_000;
/** By then, everything that hung during the faults has ended, and every height must be signed. */
const settledMs = 20_000;
const firstHeight = 4;
const steps = [1, 2] as const;
const seedOfKey = Buffer.alloc(32, 11);
const publicKey = getRawPublicKey(toPrivateKey(seedOfKey));
const verifier = toPublicKey(publicKey);

class ActiveActiveWorld {
  readonly scheduler = new Scheduler();
  readonly random: Prng;
  readonly faults: Faults;
  readonly wire: Wire;
  readonly table = new Table(() => undefined);
  readonly services: Services;
  readonly members: Member[];
  readonly lines: string[] = [];
  readonly checker = new ViolationReporter((message) => this.log(message));
  readonly inKms: boolean;
  readonly #plant: Plant;
  /** The signatures that left, in hex, by duty. */
  readonly #left = new Map<string, Set<string>>();
  readonly #signedHeights = new Set<number>();
  #highest: Watermark | null = null;
  #copy: Member | null = null;
  #calm = false;
  left = 0;

  constructor({ seed, planned = [], plant = (claimDuty) => claimDuty }: ActiveActiveOptions) {
    this.random = new Prng(seed);
    this.#plant = plant;
    this.inKms = this.random.chance(0.5);
    const chances = Object.fromEntries(
      familyKinds.sdk.flatMap((kind) =>
        this.random.chance(0.5) ? [[`sdk.${kind}`, 0.12 * this.random.next() ** 2]] : [],
      ),
    );
    this.faults = new Faults({
      planned: planned.map(parsePlannedFault),
      chances,
      random: this.random,
    });
    this.wire = new Wire({ scheduler: this.scheduler, random: this.random, faults: this.faults });
    const unavailable = (): never => {
      throw new Error('it is not asked here');
    };
    this.services = {
      dynamo: (action, input, caller) => this.table.handle(action, input, caller.actor, null),
      kms: (_action, input) => ({
        Signature: sign(null, input['Message'] as Uint8Array, toPrivateKey(seedOfKey)),
      }),
      ssm: unavailable,
      ec2: unavailable,
      sfn: unavailable,
      sns: unavailable,
    };
    this.members = Object.entries(ids).map(([name, id]) => this.#member(name, id));
  }

  #member(name: string, id: string): Member {
    const { scheduler, random, wire, services } = this;
    return new Member({
      name,
      id,
      validator,
      scheduler,
      random,
      wire,
      services,
      publicKey,
      seed: this.inKms ? null : seedOfKey,
      plant: this.#plant,
      log: (message) => {
        this.log(message);
      },
    });
  }

  log(message: string): void {
    this.scheduler.mix(message);
    this.lines.push(`${(this.scheduler.nowMs / 1_000).toFixed(3)} s  ${message}`);
  }

  /** The arbiter, as an operator with a working network reaches it. */
  arbiter(): ArbiterStore {
    const proc = new Proc(this.scheduler, 'person', { rate: 1, aheadMs: 0 });
    const caller = {
      proc,
      actor: 'person',
      arn: 'person',
      timeoutMs: 2_000,
      line: () => connected,
    };
    return new ArbiterStore({
      client: createClients(this.wire, this.services, caller).dynamo,
      table: 'baton',
    });
  }

  /**
   * What a CometBFT node requests from its signer at this height: its own view of the block, with
   * its own timestamp, sometimes twice, and sometimes for another round.
   */
  #requestVotes(member: Member, height: number): void {
    const { random } = this;
    const round = !this.#calm && random.chance(0.1) ? 1 : 0;
    // Nodes may see different blocks, and a second signature would then be a double signature.
    const fill = random.chance(0.25) ? 2 : 1;
    for (const type of steps) {
      const seconds = BigInt(
        1_700_000_000 + Math.floor(this.scheduler.nowMs / 1_000) + random.int(3),
      );
      const duty = vote({
        type,
        height: BigInt(height),
        round,
        blockId: block(fill),
        timestamp: { seconds, nanos: random.int(1_000) },
      });
      for (const again of random.chance(0.15) ? [0, random.between(200, 3_000)] : [0]) {
        this.scheduler.after(
          again + random.between(0, 120) + (type === 2 ? 150 : 0),
          `${member.options.name} is asked`,
          () => {
            member.requestSignature(
              duty,
              (signed) => {
                this.#onSigned(member, duty, signed);
              },
              (reason) => {
                this.log(
                  `${member.options.name} refuses ${formatDuty(toWatermark(duty))}: ${reason}.`,
                );
              },
            );
          },
        );
      }
    }
  }

  #onSigned(member: Member, duty: Vote, { signature, timestamp }: Signed): void {
    this.left += 1;
    const watermark = toWatermark(duty);
    const dutyText = formatDuty(watermark);
    const hex = Buffer.from(signature).toString('hex');
    this.log(`${member.options.name} signs ${dutyText}: ${hex.slice(0, 8)}.`);
    if (!verify(null, signBytes(duty, 'hub', timestamp), verifier, signature)) {
      this.checker.violate(`what left for ${dutyText} is no signature of it`);
    }
    const known = this.#left.get(dutyText) ?? new Set<string>();
    known.add(hex);
    this.#left.set(dutyText, known);
    if (known.size === 2) this.checker.violate(`two signatures left for ${dutyText}`);
    if (this.#highest === null || compareWatermarks(watermark, this.#highest) > 0)
      this.#highest = watermark;
    if (duty.type === 2) this.#signedHeights.add(Number(duty.height));
  }

  /** Runs a clone of the machine, with the same identity. */
  #clone(member: Member, after: After): void {
    if (this.#copy !== null) return;
    const copy = this.#member(`copy of ${member.options.name}`, member.options.id);
    copy.disk.copyFrom(member.disk);
    copy.boot();
    this.#copy = copy;
    after(() => {
      copy.kill();
      this.#copy = null;
    });
  }

  #blocks(height: number, untilMs: number): void {
    if (this.scheduler.nowMs > untilMs) return;
    const all = this.#copy === null ? this.members : [...this.members, this.#copy];
    for (const member of all) {
      member.reopen();
      // A lagging node requests heights that the others have long passed.
      const behind = !this.#calm && this.random.chance(0.1) ? this.random.int(4) : 0;
      this.#requestVotes(member, Math.max(firstHeight, height - behind));
    }
    this.scheduler.after(blockMs, 'a block', () => {
      this.#blocks(height + 1, untilMs);
    });
  }

  #storm(): void {
    if (this.scheduler.nowMs > stormMs) return;
    injectMemberFault(this.random.pick(this.members), this.random.pick(hostKinds), {
      scheduler: this.scheduler,
      random: this.random,
      log: (message) => {
        this.log(message);
      },
      clone: (member, after) => {
        this.#clone(member, after);
      },
    });
    this.scheduler.after(this.random.between(1_000, 9_000), 'storm', () => {
      this.#storm();
    });
  }

  /** Repairs everything except one member, which stays down. */
  #heal(): void {
    this.#calm = true;
    this.faults.enabled = false;
    const down = this.random.pick(this.members);
    this.log(`All is mended but ${down.options.name}, which is down.`);
    for (const member of this.members) {
      if (member !== down) continue;
      down.kill();
      down.boot = () => undefined;
    }
  }

  async run(): Promise<void> {
    const arbiter = this.arbiter();
    this.faults.enabled = false;
    let opened = false;
    void arbiter
      .open({ validator, startingWatermark, attempt: attemptId.parse('open') })
      .then(() => (opened = true));
    await this.scheduler.run(
      5_000,
      () => opened,
      () => undefined,
    );
    this.faults.enabled = true;
    for (const member of this.members) member.boot();
    this.#blocks(firstHeight, stormMs + calmMs);
    this.#storm();
    this.scheduler.at(stormMs, 'heal', () => {
      this.#heal();
    });
    await this.scheduler.run(
      stormMs + calmMs,
      () => false,
      () => undefined,
    );
    const [from, to] = [stormMs + settledMs, stormMs + calmMs - 5_000].map(
      (atMs) => firstHeight + Math.round(atMs / blockMs),
    );
    for (let height = Number(from); height <= Number(to); height += 1) {
      if (!this.#signedHeights.has(height)) {
        this.checker.violateLiveness(`nobody signed height ${height} while one alone was down`);
      }
    }
    let closed = false;
    void this.arbiter()
      .close({ validator, attempt: attemptId.parse('close') })
      .then(() => (closed = true));
    await this.scheduler.run(
      this.scheduler.nowMs + 30_000,
      () => false,
      () => undefined,
    );
    if (!closed) this.checker.violateLiveness('the arbiter was not closed');
    const item = unmarshall(this.table.items.get(itemKeys.arbiter(validator)) ?? {}) as {
      watermark: Watermark;
    };
    if (this.#highest !== null && compareWatermarks(this.#highest, item.watermark) > 0) {
      this.checker.violate(
        `${formatDuty(this.#highest)} left, and the closed arbiter says ${formatDuty(item.watermark)}`,
      );
    }
    this.scheduler.end();
  }
}

/** One run, determined by its seed. */
export const simulateActiveActive = async (
  options: ActiveActiveOptions,
): Promise<ActiveActiveOutcome> => {
  const world = new ActiveActiveWorld(options);
  await world.run();
  const { checker, lines, faults, scheduler, left, inKms } = world;
  return {
    violations: checker.violations,
    verdict: checker.verdict,
    lines,
    struck: faults.struck,
    hash: scheduler.hash,
    events: scheduler.events,
    left,
    inKms,
  };
};
