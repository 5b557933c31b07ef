import type { Endpoint } from '../../../shared/rpc/round-cache.ts';
import { toAddress } from '../../protocol/identity.ts';
import {
  bytesField,
  int32Field,
  int64Field,
  readFields,
  stringField,
} from '../../protocol/protobuf.ts';
import { nullIfUnsupported, queryList, queryParams, unwrap } from './abci.ts';

/** The staking module, which knows every validator, in the set or not. */

export interface StakingValidator {
  operator: string;
  /** Untrusted text. */
  moniker: string;
  /** In base64. */
  publicKey: string;
  keyType: string;
  isJailed: boolean;
  isBonded: boolean;
  tokens: number;
  /** When it last left the set, or 0. */
  unbondingHeight: number;
  /** Its position by stake among those that are not jailed, from 1. 0 if it is jailed. */
  rank: number;
}

const bonded = 3;

const decodeValidator = (bytes: Uint8Array, stakeField: number): StakingValidator => {
  const validator = {
    ...{ operator: '', moniker: '', publicKey: '', keyType: '' },
    ...{ isJailed: false, isBonded: false, tokens: 0, unbondingHeight: 0, rank: 0 },
  };
  const key = {
    1: stringField((type) => (validator.keyType = type)),
    2: bytesField((value) => {
      validator.publicKey = Buffer.from(unwrap(value) ?? []).toString('base64');
    }),
  };
  const description = {
    1: bytesField((text) => (validator.moniker = Buffer.from(text).toString())),
  };
  readFields(bytes, {
    1: stringField((value) => (validator.operator = value)),
    2: bytesField((value) => readFields(value, key)),
    3: int32Field((value) => (validator.isJailed = value !== 0)),
    4: int32Field((value) => (validator.isBonded = value === bonded)),
    [stakeField]: stringField((value) => (validator.tokens = Number(value) || 0)),
    7: bytesField((value) => readFields(value, description)),
    8: int64Field((value) => (validator.unbondingHeight = Number(value))),
  });
  return validator;
};

export interface StakingSet {
  readonly height: number;
  /** By consensus address in hex. */
  readonly validators: ReadonlyMap<string, Readonly<StakingValidator>>;
  /** Those that are not jailed, by rank. */
  readonly ranked: readonly Readonly<StakingValidator>[];
}

const lists = [
  { method: '/cosmos.staking.v1beta1.Query/Validators', pageField: 2, stakeField: 5 },
  // Initia stakes several tokens, and adds them up in `voting_power`.
  { method: '/initia.mstaking.v1.Query/Validators', pageField: 2, stakeField: 12 },
];

const toStakingSet = (height: number, items: StakingValidator[]): StakingSet => {
  const ranked = items
    .filter(({ isJailed }) => !isJailed)
    .sort((a, b) => Number(b.isBonded) - Number(a.isBonded) || b.tokens - a.tokens);
  for (const [index, validator] of ranked.entries()) validator.rank = index + 1;
  const validators = new Map(items.map((item) => [toAddress(item.publicKey), item]));
  return { height, validators, ranked };
};

/** Null if the chain has no staking module that Baton can read. */
export const readStakingSet = (endpoint: Endpoint): Promise<StakingSet | null> =>
  endpoint.cache.once('staking set', async () => {
    for (const list of lists) {
      const decode = (bytes: Uint8Array): StakingValidator =>
        decodeValidator(bytes, list.stakeField);
      const read = await queryList(endpoint, list, decode).catch(nullIfUnsupported);
      if (read) return toStakingSet(read.height, read.items);
    }
    return null;
  });

const readCount = (endpoint: Endpoint, method: string, field: number): Promise<number | null> =>
  queryParams(endpoint, method, (params) => {
    let count = 0;
    readFields(params, { [field]: int32Field((value) => (count = value)) });
    return count;
  });

/**
 * The size limit of the consensus set, or 0 without a staking module. A provider chain such as the
 * Cosmos Hub bonds more validators than it lets sign.
 */
export const readSeats = async (endpoint: Endpoint): Promise<number> => {
  const bondedSeats = await readCount(endpoint, '/cosmos.staking.v1beta1.Query/Params', 2);
  if (!bondedSeats) return 0;
  const provider = '/interchain_security.ccv.provider.v1.Query/QueryParams';
  return Math.min(bondedSeats, (await readCount(endpoint, provider, 12)) || Infinity);
};

/**
 * On a consumer chain the provider chain's stake decides the set. A staking module there lists only
 * governors, or the validators from before it became a consumer.
 */
export const isConsumerChain = async (endpoint: Endpoint): Promise<boolean> =>
  (await readCount(endpoint, '/interchain_security.ccv.consumer.v1.Query/QueryParams', 1)) === 1;
