import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { bech32 } from '@scure/base';
import { bytesField, int32Field, readFields } from '../../../../chains/cometbft/protobuf.ts';
import type { Ledger } from './ledger.ts';

/** The Cosmos SDK's responses to `abci_query`, in protobuf. */

/** The wall clock at the ledger's time 0. */
export const startMs = Date.UTC(2026, 0, 1);

type Field = string | number | boolean | Uint8Array | readonly Uint8Array[];

/** Leaves out zeros and false, as protobuf does. */
export const encode = (fields: Readonly<Record<number, Field>>): Uint8Array => {
  const writer = new BinaryWriter();
  for (const [number, field] of Object.entries(fields)) {
    for (const value of [field].flat().filter(Boolean)) {
      if (typeof value === 'number' || typeof value === 'boolean') {
        writer.tag(Number(number), WireType.Varint).int64(Number(value));
      } else {
        writer.tag(Number(number), WireType.LengthDelimited).bytes(Buffer.from(value));
      }
    }
  }
  return writer.finish();
};

export const toBech32 = (prefix: string, hex: string): string =>
  bech32.encode(prefix, bech32.toWords(Buffer.from(hex, 'hex')), 200);

export const getAccountHex = (validator: number): string => String(validator).padStart(40, 'a');
export const getMoniker = (validator: number): string => `Validator ${validator} Staking`;

const toDecimal = (value: number): string => `${Math.round(value * 1e6)}000000000000`;
const defaultPageSize = 100;

const paginate = (items: readonly Uint8Array[], data: Uint8Array, field: number): Uint8Array => {
  let from = 0;
  let limit = defaultPageSize;
  const request = {
    1: bytesField((key) => (from = Number(Buffer.from(key).toString()))),
    3: int32Field((value) => (limit = value)),
  };
  readFields(data, { [field]: bytesField((page) => readFields(page, request)) });
  const end = from + limit;
  return encode({ 1: items.slice(from, end), 2: encode({ 1: end < items.length && String(end) }) });
};

type Handler = (height: number, data: Uint8Array) => Uint8Array;

/** The queries that this kind of chain serves, by path. */
export const createHandlers = (ledger: Ledger): Readonly<Record<string, Handler>> => {
  const { kind, window, minSigned, seats, halts } = ledger.options;
  const consensusAddresses = ledger.keys.map(({ address }) => toBech32('cosmosvalcons', address));
  const profiles = ledger.keys.map(({ publicKey }, index) =>
    encode({
      1: toBech32('cosmosvaloper', getAccountHex(index)),
      2: encode({
        1: '/cosmos.crypto.ed25519.PubKey',
        2: encode({ 1: Buffer.from(publicKey, 'base64') }),
      }),
      7: encode({
        1: getMoniker(index),
        3: 'https://example.com',
        5: 'Stake with us. '.repeat(14),
      }),
      10: encode({ 1: encode({ 1: toDecimal(0.05), 2: toDecimal(0.2), 3: toDecimal(0.01) }) }),
    }),
  );
  const shared: Record<string, Handler> = {
    '/cosmos.slashing.v1beta1.Query/Params': () =>
      encode({ 1: encode({ 1: window, 2: toDecimal(minSigned), 3: encode({ 1: 600 }) }) }),
    '/cosmos.slashing.v1beta1.Query/SigningInfos': (height, data) => {
      const { validators, counted } = ledger.getState(height);
      const infos = validators.flatMap(
        ({ startHeight, jailedUntilMs, isTombstoned, missed }, index) => {
          if (startHeight === null) return [];
          const until = jailedUntilMs === null ? 0 : Math.floor((startMs + jailedUntilMs) / 1_000);
          return encode({
            ...{ 1: consensusAddresses[index] ?? '', 2: startHeight, 3: counted[index] ?? 0 },
            ...{
              4: encode({ 1: isTombstoned ? 253_402_300_799 : until }),
              5: isTombstoned,
              6: missed,
            },
          });
        },
      );
      return paginate(infos, data, 1);
    },
    '/cosmos.upgrade.v1beta1.Query/CurrentPlan': (height) => {
      const halt = halts.find(
        ({ plan, atMs }) =>
          plan && height >= ledger.getHeight(plan.fromMs) && height < ledger.getHeight(atMs),
      );
      return encode(
        halt?.plan ? { 1: encode({ 1: halt.plan.name, 3: ledger.getHeight(halt.atMs) }) } : {},
      );
    },
  };
  const consumer: Record<string, Handler> = {
    '/interchain_security.ccv.consumer.v1.Query/QueryParams': () =>
      encode({ 1: encode({ 1: true, 2: 1_000, 14: '0' }) }),
  };
  const staking: Record<string, Handler> = {
    '/cosmos.staking.v1beta1.Query/Params': () => encode({ 1: encode({ 2: seats, 5: 'uatom' }) }),
    '/cosmos.staking.v1beta1.Query/Validators': (height, data) => {
      const { validators, bonded } = ledger.getState(height);
      const items = validators.map(({ isJailed, tokens }, index) => {
        const status = bonded.includes(index) ? 3 : 1;
        const state = encode({
          3: isJailed,
          4: status,
          5: String(tokens),
          6: toDecimal(tokens / 1e6),
        });
        return Buffer.concat([profiles[index] ?? new Uint8Array(), state]);
      });
      return paginate(items, data, 2);
    },
  };
  return kind === 'plain' ? {} : { ...shared, ...(kind === 'consumer' ? consumer : staking) };
};
