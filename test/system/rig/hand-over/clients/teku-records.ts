import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import {
  mergeHistories,
  noHistory,
  type KeyHistory,
} from '../../../../../chains/ethereum/protocol/eip3076.ts';
import {
  readInterchange,
  writeInterchange,
} from '../../../../../chains/ethereum/keys/interchange.ts';

export const genesisValidatorsRoot = `0x${'0a'.repeat(32)}`;

interface SigningRecord {
  readonly lastSignedBlockSlot: number;
  readonly lastSignedAttestationSourceEpoch: number | null;
  readonly lastSignedAttestationTargetEpoch: number | null;
}

/** Teku's slashing protection: one YAML file for each key, with its highest block and vote. */
export class SlashingRecords {
  readonly #folder: string;

  constructor(dataPath: string) {
    this.#folder = join(dataPath, 'validator', 'slashprotection');
  }

  #toFile(publicKey: string): string {
    return join(this.#folder, `${publicKey.slice(2)}.yml`);
  }

  has(publicKey: string): boolean {
    return existsSync(this.#toFile(publicKey));
  }

  read(publicKey: string): KeyHistory {
    if (!this.has(publicKey)) return noHistory;
    const {
      lastSignedBlockSlot: slot,
      lastSignedAttestationSourceEpoch: source,
      lastSignedAttestationTargetEpoch: target,
    } = parse(readFileSync(this.#toFile(publicKey), 'utf8')) as SigningRecord;
    return {
      block: { slot, signingRoot: null },
      vote: source === null || target === null ? null : { source, target, signingRoot: null },
    };
  }

  raise(publicKey: string, history: KeyHistory): void {
    const { block, vote } = mergeHistories(this.read(publicKey), history);
    const record: SigningRecord = {
      lastSignedBlockSlot: block?.slot ?? 0,
      lastSignedAttestationSourceEpoch: vote?.source ?? null,
      lastSignedAttestationTargetEpoch: vote?.target ?? null,
    };
    const temporary = join(this.#folder, 'record.tmp');
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(temporary, `---\n${stringify({ genesisValidatorsRoot, ...record })}`);
    renameSync(temporary, this.#toFile(publicKey));
  }

  import(interchange: string): void {
    for (const [publicKey, history] of readInterchange(interchange, genesisValidatorsRoot)) {
      this.raise(publicKey, history);
    }
  }

  export(publicKeys: readonly string[]): string {
    const known = publicKeys.filter((key) => this.has(key));
    return writeInterchange(
      new Map(known.map((key) => [key, this.read(key)])),
      genesisValidatorsRoot,
    );
  }
}
