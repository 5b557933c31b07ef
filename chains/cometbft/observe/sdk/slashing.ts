import type { Endpoint } from '../../../shared/rpc/round-cache.ts';
import { int64Field, readFields, stringField, timestampField } from '../../protocol/protobuf.ts';
import { queryList, queryParams } from './abci.ts';
import { encodeAddress, getDataPart } from '../../protocol/address.ts';

/** The slashing module, which counts each validator's misses in a sliding window. */

export interface SlashingWindow {
  readonly blocks: number;
  /** One more miss than this means jail. */
  readonly allowed: number;
}

const decimalOne = 10n ** 18n;

/** The SDK's decimals are integers scaled by 10^18, and round half to even. */
const multiplyRounded = (count: bigint, decimal: string): number => {
  if (!/^\d{1,19}$/.test(decimal)) throw new Error('min_signed_per_window is not a decimal');
  const product = count * BigInt(decimal);
  const whole = product / decimalOne;
  const twiceRest = 2n * (product % decimalOne);
  const roundsUp = twiceRest > decimalOne || (twiceRest === decimalOne && whole % 2n === 1n);
  return Number(whole) + Number(roundsUp);
};

export const readSlashingWindow = (endpoint: Endpoint): Promise<SlashingWindow | null> =>
  queryParams(endpoint, '/cosmos.slashing.v1beta1.Query/Params', (params) => {
    let blocks = 0n;
    let minSigned = '0';
    readFields(params, {
      1: int64Field((value) => (blocks = value)),
      2: stringField((value) => (minSigned = value)),
    });
    return { blocks: Number(blocks), allowed: Number(blocks) - multiplyRounded(blocks, minSigned) };
  });

export interface SigningInfo {
  /** When it last entered the set. It cannot be jailed within a window of that. */
  startHeight: number;
  /** `index_offset`: the blocks counted since it was last jailed. Forks freeze it, or let it wrap. */
  counted: number;
  /** Stays after an unjail. 0 if it has never been jailed for downtime. */
  jailedUntilMs: number;
  isTombstoned: boolean;
  missed: number;
}

const decodeInfo = (bytes: Uint8Array): SigningInfo => {
  const info = { startHeight: 0, counted: 0, jailedUntilMs: 0, isTombstoned: false, missed: 0 };
  readFields(bytes, {
    2: int64Field((value) => (info.startHeight = Number(value))),
    3: int64Field((value) => (info.counted = Number(value))),
    4: timestampField((value) => (info.jailedUntilMs = value)),
    5: int64Field((value) => (info.isTombstoned = value !== 0n)),
    6: int64Field((value) => (info.missed = Math.max(0, Number(value)))),
  });
  return info;
};

const toEntry = (bytes: Uint8Array): [key: string, info: Uint8Array] => {
  let address = '';
  readFields(bytes, { 1: stringField((text) => (address = text)) });
  return [getDataPart(address), bytes];
};

export interface SigningInfos {
  readonly height: number;
  /** @param address the consensus address in hex. */
  find(address: string): SigningInfo | undefined;
}

const list = { method: '/cosmos.slashing.v1beta1.Query/SigningInfos', pageField: 1 };

/** The list has hundreds of entries, so only those that are looked up are decoded. */
export const readSigningInfos = (endpoint: Endpoint): Promise<SigningInfos> =>
  endpoint.cache.once(list.method, async () => {
    const { height, items } = await queryList(endpoint, list, toEntry);
    const entries = new Map(items);
    const find = (hex: string): SigningInfo | undefined => {
      const bytes = entries.get(getDataPart(encodeAddress({ prefix: 'valcons', hex })));
      return bytes && decodeInfo(bytes);
    };
    return { height, find };
  });
