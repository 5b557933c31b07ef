import { join } from 'node:path';
import { parseDocument, stringify } from 'yaml';
import * as z from 'zod';
import { readClientFile } from '../../../../adapters/os/client-files.ts';
import { writeOwned } from '../../../../adapters/os/owned-files.ts';
import type { EthereumNode } from '../../config.ts';
import { noHistory, raiseHistory, type KeyHistory } from '../../protocol/eip3076.ts';
import { findOwnership, provideFolder, type Histories, type ProtectionRecord } from './record.ts';

/** Teku's slashing protection, and Prysm's minimal one: a file with the last duties of each key. */

export const yamlPlace = z.object({
  kind: z.literal('yaml'),
  client: z.enum(['Teku', 'Prysm']),
  path: z.string(),
});

const formats = {
  Teku: { slotField: 'lastSignedBlockSlot', toName: (key: string) => `${key.slice(2)}.yml` },
  Prysm: { slotField: 'latestSignedBlockSlot', toName: (key: string) => `${key}.yaml` },
} as const;

/** Teku also takes the highest 64-bit number to mean "never". */
const counter = z.union([z.int().min(0), z.null(), z.literal(2 ** 64).transform(() => null)]);
const fileSchema = z.object({
  genesisValidatorsRoot: z.string().nullish(),
  lastSignedBlockSlot: counter.default(null),
  latestSignedBlockSlot: counter.default(null),
  lastSignedAttestationSourceEpoch: counter,
  lastSignedAttestationTargetEpoch: counter.default(null),
});

export const openYamlFiles = (
  { client, path }: z.infer<typeof yamlPlace>,
  { publicKeys, genesisValidatorsRoot }: EthereumNode,
): ProtectionRecord => {
  const { slotField, toName } = formats[client];

  const readFile = (file: string): KeyHistory => {
    const text = readClientFile(file);
    if (text === null) return noHistory;
    // The parser's own errors quote the file, which may be a link to a secret.
    const document = parseDocument(text);
    const { data } = fileSchema.safeParse(document.errors.length === 0 ? document.toJS() : null);
    if (data === undefined) throw new Error(`${file} is not a slashing protection file`);
    const root = data.genesisValidatorsRoot ?? genesisValidatorsRoot;
    if (root !== genesisValidatorsRoot) throw new Error(`${file} is of chain ${root}`);
    const slot = data[slotField];
    const source = data.lastSignedAttestationSourceEpoch ?? 0;
    const target = data.lastSignedAttestationTargetEpoch;
    if (source > (target ?? 0)) throw new Error(`${file} is cut short`);
    return {
      block: slot === null ? null : { slot, signingRoot: null },
      vote: target === null ? null : { source, target, signingRoot: null },
    };
  };

  const read = async (): Promise<Histories> =>
    new Map(publicKeys.map((key) => [key, readFile(join(path, toName(key)))]));

  return {
    read,
    async check() {
      await read();
    },
    async raise(behind, floor) {
      provideFolder(path, findOwnership(path));
      for (const [key, history] of behind) {
        const { block, vote } = raiseHistory(history, floor);
        const file = join(path, toName(key));
        const text = stringify({
          ...(client === 'Teku' ? { genesisValidatorsRoot } : {}),
          [slotField]: block?.slot,
          lastSignedAttestationSourceEpoch: vote?.source,
          lastSignedAttestationTargetEpoch: vote?.target,
        });
        writeOwned(file, text, findOwnership(file));
      }
    },
  };
};
