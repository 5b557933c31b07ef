import { setTimeout as sleep } from 'node:timers/promises';
import { Bytes, compact, Hex, Struct, u32, u8, Vector } from '@polkadot-api/substrate-bindings';
import { storageKey } from '../../../../../chains/polkadot/protocol/storage.ts';
import { clientLog } from '../../hand-over/site.ts';
import { waitFor } from '../../hand-over/wait.ts';
import { eventually } from '../eventually.ts';
import type { Machine } from '../machine.ts';
import { rigPace, type Witness } from '../set-up.ts';
import { otherValidators } from './polkadot-genesis.ts';
import { query, stash } from './polkadot-network.ts';

/** Follows the validator's bitfields in the finalized blocks, without the probe's decoders. */

const slotMs = 6_000;
const sessionSlots = 10;
/** A node compiles the runtime at each start, on a busy machine. */
const startMs = 30_000;

/** Makes a node log the block for which it signs a bitfield. */
export const logFlag = '--log=parachain::bitfield-signing=debug';

const bitfield = Struct({ cores: compact, bits: Bytes(1), signer: u32, signature: Bytes(64) });
const parachainInherent = Struct({ length: compact, call: Bytes(3), bitfields: Vector(bitfield) });
const unsignedCall = Struct({ length: compact, version: u8, pallet: u8 });
const unsignedVersion = 5;
/** BABE, GRANDPA and BEEFY. Their only unsigned calls report equivocations. */
const consensusPallets: ReadonlySet<number> = new Set([1, 10, 240]);

/**
 * The runtime's list of offences would miss BABE's: this node version reports both headers without
 * their seals, so the runtime rejects the proof.
 */
const isEquivocationReport = (extrinsic: string): boolean => {
  const { version, pallet } = unsignedCall.dec(extrinsic);
  return version === unsignedVersion && consensusPallets.has(pallet);
};

interface Duty {
  readonly parentHash: string;
  readonly equivocations: number;
  /** `none`: the block lacks another validator's too, so its author was late or alone. */
  readonly result: 'signed' | 'missed' | 'none';
}

interface BlockReply {
  readonly block: { header: { parentHash: string }; extrinsics: string[] };
}

const readDuty = async (height: number): Promise<Duty> => {
  const hash = await query<string>('chain_getBlockHash', height);
  const { block } = await query<BlockReply>('chain_getBlock', hash);
  const { parentHash } = block.header;
  const [, parachains = ''] = block.extrinsics;
  const { bitfields } = parachainInherent.dec(parachains);
  const read = (pallet: string, item: string): Promise<string> =>
    query('state_getStorage', storageKey(pallet, item), parentHash);
  const validators = Vector(Hex(32)).dec(await read('Session', 'Validators'));
  const positions = Vector(u32).dec(await read('ParasShared', 'ActiveValidatorIndices'));
  const index = positions.indexOf(validators.indexOf(stash));
  const others = bitfields.filter(({ signer }) => signer !== index);
  const duty = { parentHash, equivocations: block.extrinsics.filter(isEquivocationReport).length };
  if (others.length < otherValidators.length) return { ...duty, result: 'none' };
  return { ...duty, result: others.length < bitfields.length ? 'signed' : 'missed' };
};

const readHeight = async (...hash: string[]): Promise<number> =>
  Number((await query<{ number: string }>('chain_getHeader', ...hash)).number);

const hasSigned = (machine: Machine, { parentHash }: Duty): boolean =>
  machine.isUp() && new RegExp(`Signing Bitfield.*${parentHash}`).test(machine.read(clientLog));

/** From its first signature on. A block that shows nothing counts like the one before it. */
const countMissed = (duties: readonly Duty[]): number => {
  let missed = 0;
  let state: Duty['result'] = 'none';
  for (const { result } of duties) {
    if (result === 'signed' || (result === 'missed' && state !== 'none')) state = result;
    if (state === 'missed') missed += 1;
  }
  return missed;
};

export class BitfieldWitness {
  /** One for each finalized block, from height 1. */
  readonly #duties: Duty[] = [];

  constructor(log: (text: string) => void) {
    void this.#follow(log);
  }

  /** The nodes keep the state of only the last 256 blocks. */
  async #follow(log: (text: string) => void): Promise<never> {
    for (;;) {
      await eventually(async () => {
        const finalized = await readHeight(await query<string>('chain_getFinalizedHead'));
        while (this.#duties.length < finalized) {
          const duty = await readDuty(this.#duties.length + 1);
          const hasChanged = duty.result !== this.#duties.at(-1)?.result;
          this.#duties.push(duty);
          if (hasChanged) log(`BITFIELDS from block ${this.#duties.length}: ${duty.result}`);
        }
      });
      await sleep(1_000);
    }
  }

  /** Waits until a block with a duty, at least this far above the present head, is final. */
  async waitForBlocks(count: number): Promise<Duty> {
    const height = (await readHeight()) + count;
    return waitFor(`block ${height}`, async () =>
      this.#duties.slice(height - 1).find(({ result }) => result !== 'none'),
    );
  }

  getWitness(mode: string): Witness {
    const chain = { kind: 'polkadot', mode };
    return {
      meter: {
        pace: { ...rigPace, chain, startMs, dutyMs: slotMs, epochMs: sessionSlots * slotMs },
        countMissedMs: async () => countMissed(this.#duties) * slotMs,
      },
      findSigners: async (machines) => {
        // The next block's bitfields may have been signed already.
        const duty = await this.waitForBlocks(2);
        if (duty.result !== 'signed') return [];
        return machines.filter((machine) => hasSigned(machine, duty)).map(({ name }) => name);
      },
      countConflicts: async () => this.#duties.reduce((sum, duty) => sum + duty.equivocations, 0),
    };
  }
}
