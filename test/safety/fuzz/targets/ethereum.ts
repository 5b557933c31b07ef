import {
  isInterchange,
  getExportWatermark,
  getInterchangeWatermark,
  readInterchange,
} from '../../../../chains/ethereum/keys/interchange.ts';
import { Keymanager } from '../../../../chains/ethereum/node/keymanager.ts';
import { openKeystore, sealKeystore } from '../../../../chains/ethereum/keys/keystore.ts';
import type { EthereumWatermark } from '../../../../chains/ethereum/protocol/watermark.ts';
import { EthereumSigner } from '../../../../chains/ethereum/node/signer/signer.ts';
import { HistoryStore, type StoreDisk } from '../../../../chains/ethereum/node/signer/store.ts';
import { systemClock } from '../../../../adapters/os/clock.ts';
import { mutate, mutateText, noise } from '../mutate.ts';
import type { Random } from '../random.ts';
import { ensure, ensureEqual, target, type Outcome, type Target } from '../target.ts';

/**
 * Fuzzes input from validator clients and keymanagers. It must never lower a watermark, yield an
 * unknown key, or get conflicting messages signed.
 */

const makeKey = (fill: string): string => `0x${fill.repeat(48)}`;
const keys = [makeKey('a1'), makeKey('b2')];
const chain = `0x${'0a'.repeat(32)}`;
const startingWatermark: EthereumWatermark = { kind: 'eip3076', slot: 10, source: 1, target: 2 };

/** Serialises a value as JSON, mutated unless `valid`. */
export const jsonText = (random: Random, value: unknown, valid: boolean): string => {
  if (valid) return JSON.stringify(value);
  if (random.once(12)) return noise(random);
  const changed = JSON.stringify(mutate(random, value)) ?? 'undefined';
  return random.once(3) ? mutateText(random, changed) : changed;
};

const root = (fill: string): string => `0x${fill.repeat(32)}`;
const exported = (random: Random): unknown => ({
  metadata: { interchange_format_version: '5', genesis_validators_root: chain },
  data: keys.map((pubkey) => ({
    pubkey,
    signed_blocks: Array.from({ length: random.between(1, 3) }, () => ({
      slot: String(random.between(10, 99)),
      signing_root: root('01'),
    })),
    signed_attestations: Array.from({ length: random.between(1, 3) }, () => {
      const source = random.between(1, 50);
      return {
        source_epoch: String(source),
        target_epoch: String(source + random.between(1, 9)),
        signing_root: root('02'),
      };
    }),
  })),
});

/** The oracle: the maximum of each part over everything that was read. */
const findHighest = (text: string): EthereumWatermark => {
  const { data } = JSON.parse(text) as {
    data: {
      signed_blocks: { slot: string }[];
      signed_attestations: { source_epoch: string; target_epoch: string }[];
    }[];
  };
  const votes = data.flatMap((item) => item.signed_attestations);
  const max = (list: readonly string[]): number => Math.max(0, ...list.map(Number));
  return {
    kind: 'eip3076',
    slot: max(
      data.flatMap((item) =>
        item.signed_attestations.length === 0 ? [] : item.signed_blocks.map(({ slot }) => slot),
      ),
    ),
    source: max(votes.map((vote) => vote.source_epoch)),
    target: max(votes.map((vote) => vote.target_epoch)),
  };
};

const interchange = target<string>({
  name: 'eip3076',
  about:
    'chains/ethereum/keys/interchange.ts readInterchange, getInterchangeWatermark, getExportWatermark',
  make: (random, valid) => jsonText(random, exported(random), valid),
  run: (text) => {
    const watermark = getInterchangeWatermark(text);
    ensure(isInterchange(JSON.parse(text)), 'a watermark from an invalid export');
    // A key may be listed twice, with votes in only one entry. The watermark may then be higher.
    const lowerBound = findHighest(text);
    ensure(
      watermark.slot >= lowerBound.slot &&
        watermark.source >= lowerBound.source &&
        watermark.target >= lowerBound.target,
      `the watermark ${JSON.stringify(watermark)} is too low`,
    );
    for (const history of readInterchange(
      text,
      String(
        (JSON.parse(text) as { metadata: { genesis_validators_root: string } }).metadata
          .genesis_validators_root,
      ),
    ).values()) {
      ensure(
        (history.vote?.source ?? 0) <= watermark.source &&
          (history.vote?.target ?? 0) <= watermark.target,
        'a key is above the combined watermark',
      );
    }
    return 'accepted';
  },
});

const keyExport = target<string>({
  name: 'eip3076-export',
  about: 'chains/ethereum/keys/interchange.ts getExportWatermark',
  make: (random, valid) => jsonText(random, exported(random), valid),
  run: (text) => {
    const watermark = getExportWatermark({
      text,
      publicKeys: keys,
      genesisValidatorsRoot: chain,
      floor: startingWatermark,
    });
    ensure(
      watermark.slot >= startingWatermark.slot &&
        watermark.source >= startingWatermark.source &&
        watermark.target >= startingWatermark.target,
      'a watermark below the given starting watermark',
    );
    for (const key of keys) {
      ensure(text.toLowerCase().includes(key.slice(2)), `the export does not mention ${key}`);
    }
    return 'accepted';
  },
});

interface Replies {
  readonly list: string;
  readonly remove: string;
  readonly status: number;
}

const keymanager = target<Replies>({
  name: 'keymanager',
  about: 'chains/ethereum/node/keymanager.ts',
  make: (random, valid) => ({
    list: jsonText(
      random,
      { data: valid || random.once(2) ? [] : keys.map((key) => ({ validating_pubkey: key })) },
      valid || random.once(2),
    ),
    remove: jsonText(
      random,
      {
        data: keys.map(() => ({ status: 'deleted' })),
        slashing_protection: JSON.stringify(exported(random)),
      },
      valid || random.once(3),
    ),
    status: valid || !random.once(10) ? 200 : random.pick([204, 400, 401, 500]),
  }),
  run: async ({ list, remove, status }) => {
    const manager = new Keymanager({
      url: 'http://127.0.0.1:1',
      tokenFile: null,
      clock: systemClock,
      timeoutMs: 1_000,
      call: async (_, { method }) => ({ status, text: method === 'GET' ? list : remove }),
    });
    const given = await manager.deleteKeys({
      publicKeys: keys,
      floor: startingWatermark,
      genesisValidatorsRoot: chain,
      restart: null,
    });
    ensure(status === 200, 'given up by a refusal');
    ensure(
      !keys.some(
        (key) =>
          list.includes(key) &&
          /^\{"data":\[/.test(list) &&
          (JSON.parse(list) as { data: { validating_pubkey?: string }[] }).data.some(
            (item) => item.validating_pubkey === key,
          ),
      ),
      'given up while it is listed',
    );
    if (given.watermark !== null) {
      ensure(
        given.watermark.slot >= startingWatermark.slot &&
          given.watermark.target >= startingWatermark.target,
        'a watermark below the starting watermark',
      );
    }
    return 'accepted' as const;
  },
  // Any unclear response counts as a failure.
  refuses: () => true,
});

const memoryDisk: StoreDisk = {
  openSync: () => 3,
  writeSync: (_, text) => Buffer.byteLength(text),
  fsyncSync: () => undefined,
  closeSync: () => undefined,
  renameSync: () => undefined,
  mkdirSync: () => undefined,
  rmSync: () => undefined,
  listFolder: () => [],
  getBirthTime: () => '0',
  statSync: () => undefined,
  readSync: () => 0,
  openReader: () => Promise.reject(new Error('there is no file')),
};
const secret = '25295f0d1d592a90b333e26e85149708208e9f8e8bc18f6c77bd62f8ad7a6866';
const fork = {
  fork: { previous_version: '0x01000001', current_version: '0x02000001', epoch: '1' },
  genesis_validators_root: chain,
};

const voteRequest = (source: number, targetEpoch: number, fill: string): unknown => ({
  type: 'ATTESTATION',
  fork_info: fork,
  attestation: {
    slot: String(targetEpoch * 8 + 3),
    index: '0',
    beacon_block_root: root(fill),
    source: { epoch: String(source), root: root('02') },
    target: { epoch: String(targetEpoch), root: root('03') },
  },
});
const blockRequest = (slot: number, fill: string): unknown => ({
  type: 'BLOCK_V2',
  fork_info: fork,
  beacon_block: {
    version: 'BELLATRIX',
    block_header: {
      slot: String(slot),
      proposer_index: '7',
      parent_root: root(fill),
      state_root: root('02'),
      body_root: root('03'),
    },
  },
});

interface Signed {
  readonly kind: 'block' | 'vote';
  readonly mark: EthereumWatermark;
  readonly signingRoot: string;
}

const conflict = (a: Signed, b: Signed): boolean => {
  if (a.kind !== b.kind || a.signingRoot === b.signingRoot) return false;
  if (a.kind === 'block') return a.mark.slot === b.mark.slot;
  return (
    a.mark.target === b.mark.target ||
    (a.mark.source < b.mark.source && b.mark.target < a.mark.target) ||
    (b.mark.source < a.mark.source && a.mark.target < b.mark.target)
  );
};

const web3signer = target<string[]>({
  name: 'web3signer',
  about: 'chains/ethereum/node/signer/signer.ts sign, duties.ts',
  make: (random, valid) => {
    const targetEpoch = random.between(3, 9);
    return Array.from({ length: random.between(1, 6) }, (_, at) => {
      const fill = random.pick(['01', '04']);
      const item = random.once(2)
        ? voteRequest(random.between(1, targetEpoch), targetEpoch + random.below(3), fill)
        : blockRequest(random.between(11, 14), fill);
      return jsonText(
        random,
        valid && at === 0 ? voteRequest(2, 4, '01') : item,
        (valid && at === 0) || random.once(2),
      );
    });
  },
  run: (texts) => {
    let watermark: EthereumWatermark | null = null;
    const signer = new EthereumSigner({
      publicKeys: keys.slice(0, 1),
      genesisValidatorsRoot: chain,
      genesisForkVersion: () => '0x00000001',
      slotsPerEpoch: 8,
      store: new HistoryStore({ file: '/signed.jsonl', chain, disk: memoryDisk }),
      watermarkFile: {
        load: () => watermark,
        loadPossiblyStale: () => watermark,
        save: (saved) => {
          watermark = saved;
        },
      },
      isOpen: () => true,
    });
    signer.load(Buffer.from(secret), startingWatermark, () => ({
      publicKey: keys[0] ?? '',
      sign: (buffer) => `0x${buffer.toString('hex').repeat(3)}`,
    }));
    const signed: Signed[] = [];
    let outcome: Outcome = 'refused';
    for (const text of texts) {
      let body: unknown;
      try {
        body = JSON.parse(text);
      } catch {
        continue;
      }
      const found = signer.sign(keys[0] ?? '', body);
      if (!found.ok) {
        ensure(
          [400, 404, 412].includes(found.status) && !found.reason.includes(secret),
          `refused as ${found.status}: ${found.reason}`,
        );
        continue;
      }
      outcome = 'accepted';
      if (found.slashable === null) continue;
      const { watermark: own, kind, signingRoot } = found.slashable;
      ensure(
        kind === 'block'
          ? own.slot > startingWatermark.slot
          : own.target > startingWatermark.target && own.source >= startingWatermark.source,
        'a signature at or below the starting watermark',
      );
      ensure(
        !signed.some((signed) => conflict(signed, { kind, mark: own, signingRoot })),
        'two signatures that conflict',
      );
      signed.push({ kind, mark: own, signingRoot });
      const held = watermark as EthereumWatermark | null;
      ensure(
        held !== null &&
          held.slot >= own.slot &&
          held.source >= own.source &&
          held.target >= own.target,
        'signed above the stored watermark',
      );
    }
    return outcome;
  },
});

let good = { keystore: '', password: '' };
const keystore = target<{ text: string; password: string }>({
  name: 'keystore',
  about: 'chains/ethereum/keys/keystore.ts openKeystore',
  open: async () => {
    good = await sealKeystore({ publicKey: keys[0] ?? '', secret: Buffer.from(secret, 'hex') });
  },
  make: (random, valid) => ({
    text: jsonText(random, JSON.parse(good.keystore), valid),
    password: valid || !random.once(5) ? good.password : random.text(8, 'ab19'),
  }),
  run: async ({ text, password }) => {
    const { crypto } = JSON.parse(text) as {
      crypto: { kdf: { params: { c?: unknown; n?: unknown } } };
    };
    // Key stretching is slow by design, so skip expensive parameters.
    if (Number(crypto.kdf.params.c) > 50_000 || crypto.kdf.params.n !== undefined) return 'refused';
    const opened = await openKeystore(text, password);
    ensureEqual(password, good.password, 'the password that opens it');
    ensure(/^0x[0-9a-f]{96}$/.test(opened.publicKey), 'an invalid public key');
    return 'accepted';
  },
  // It is documented to throw plain errors. Check that they do not contain the secret.
  refuses: (error) => !String(error).includes(secret),
});

export const ethereumTargets: readonly Target[] = [
  interchange,
  keyExport,
  keymanager,
  web3signer,
  keystore,
];
