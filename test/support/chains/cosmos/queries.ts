import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { bech32 } from '@scure/base';
import {
  bytesField,
  int32Field,
  readFields,
  stringField,
} from '../../../../chains/cometbft/protocol/protobuf.ts';
import { keyTypes } from './keys.ts';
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

export interface QueryError {
  readonly code: number;
  readonly log: string;
}

type Handler = (height: number, data: Uint8Array) => Uint8Array | QueryError;

/** How a chain's modules differ from those of the SDK. */
export interface ModuleOptions {
  readonly indexOffset?: 'wraps' | 'frozen';
  /** Both refuse the SDK's list of validators. `initia` has its own. */
  readonly staking?: 'initia' | 'unlisted';
  /** Upgrades are scheduled there, and x/upgrade has no plan. */
  readonly hasSignalModule?: boolean;
  readonly governance?: readonly ('v1' | 'v1beta1')[];
  readonly operatorPrefix?: string;
  /** `votes` has the time of each validator's vote. */
  readonly proposals?: readonly {
    readonly id: number;
    readonly endMs: number;
    readonly votes?: Readonly<Record<number, number>>;
  }[];
}

const createGovernance = (
  ledger: Ledger,
  { governance = ['v1', 'v1beta1'], proposals = [] }: ModuleOptions,
): Record<string, Handler> => {
  const listProposals: Handler = (height, data) => {
    let wanted = 0;
    readFields(data, { 1: int32Field((value) => (wanted = value)) });
    const items = proposals.flatMap(({ id, endMs }) => {
      const status = endMs > ledger.getTimeMs(height) ? 2 : 3;
      const end = encode({ 1: (startMs + endMs) / 1_000 });
      return wanted === 0 || wanted === status ? [encode({ 1: id, 3: status, 9: end })] : [];
    });
    return paginate(items, data, 4);
  };
  const findVote: Handler = (height, data) => {
    let id = 0;
    let voter = '';
    readFields(data, {
      1: int32Field((value) => (id = value)),
      2: stringField((value) => (voter = value)),
    });
    if (!voter.startsWith('cosmos1'))
      return { code: 18, log: 'invalid Bech32 prefix: invalid request' };
    const votes = Object.entries(proposals.find((proposal) => proposal.id === id)?.votes ?? {});
    const hasVoted = votes.some(
      ([index, atMs]) =>
        toBech32('cosmos', getAccountHex(Number(index))) === voter &&
        atMs <= ledger.getTimeMs(height),
    );
    const log = `rpc error: code = InvalidArgument desc = voter: ${voter} not found for proposal: ${id}: invalid request`;
    return hasVoted ? encode({ 1: encode({ 1: id, 2: voter }) }) : { code: 18, log };
  };
  return Object.fromEntries(
    governance.flatMap((version) => [
      [`/cosmos.gov.${version}.Query/Proposals`, listProposals],
      [`/cosmos.gov.${version}.Query/Vote`, findVote],
    ]),
  );
};

const createUpgrades = (
  ledger: Ledger,
  { hasSignalModule }: ModuleOptions,
): Record<string, Handler> => {
  const findPlan = (height: number): { name: string; height: number } | undefined => {
    const halt = ledger.options.halts.find(
      ({ plan, atMs }) =>
        plan && height >= ledger.getHeight(plan.fromMs) && height < ledger.getHeight(atMs),
    );
    return halt?.plan && { name: halt.plan.name, height: ledger.getHeight(halt.atMs) };
  };
  const getSignalled: Handler = (height) => {
    const plan = findPlan(height);
    return encode(plan ? { 1: encode({ 1: Number(plan.name.slice(1)), 2: plan.height }) } : {});
  };
  return {
    '/cosmos.upgrade.v1beta1.Query/CurrentPlan': (height) => {
      const plan = !hasSignalModule && findPlan(height);
      return encode(plan ? { 1: encode({ 1: plan.name, 3: plan.height }) } : {});
    },
    ...(hasSignalModule && { '/celestia.signal.v1.Query/GetUpgrade': getSignalled }),
  };
};

/** The queries that this kind of chain serves, by path. */
export const createHandlers = (
  ledger: Ledger,
  modules: ModuleOptions,
): Readonly<Record<string, Handler>> => {
  const { kind, window, minSigned, seats, keyType } = ledger.options;
  const toOffset = (counted = 0): number =>
    modules.indexOffset
      ? { wraps: counted % window, frozen: 731_204 }[modules.indexOffset]
      : counted;
  const consensusAddresses = ledger.keys.map(({ address }) => toBech32('cosmosvalcons', address));
  const profiles = ledger.keys.map(({ publicKey }, index) =>
    encode({
      1: toBech32(modules.operatorPrefix ?? 'cosmosvaloper', getAccountHex(index)),
      2: encode({
        1: keyTypes[keyType].sdkName,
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
            ...{ 1: consensusAddresses[index] ?? '', 2: startHeight, 3: toOffset(counted[index]) },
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
    '/cosmos.auth.v1beta1.Query/Bech32Prefix': () => encode({ 1: 'cosmos' }),
    ...createUpgrades(ledger, modules),
  };
  const consumer: Record<string, Handler> = {
    '/interchain_security.ccv.consumer.v1.Query/QueryParams': () =>
      encode({ 1: encode({ 1: true, 2: 1_000, 14: '0' }) }),
  };
  const listValidators: Handler = (height, data) => {
    const { validators, bonded } = ledger.getState(height);
    const items = validators.map(({ isJailed, tokens, unbondingHeight = 0 }, index) => {
      const stake: Record<number, Field> =
        modules.staking === 'initia'
          ? { 5: encode({ 1: 'uinit', 2: String(tokens) }), 12: String(tokens) }
          : { 5: String(tokens), 6: toDecimal(tokens / 1e6) };
      const state = encode({
        3: isJailed,
        4: bonded.includes(index) ? 3 : 1,
        8: unbondingHeight,
        ...stake,
      });
      return Buffer.concat([profiles[index] ?? new Uint8Array(), state]);
    });
    return paginate(items, data, 2);
  };
  const staking: Record<string, Handler> = {
    '/cosmos.staking.v1beta1.Query/Params': () => encode({ 1: encode({ 2: seats, 5: 'uatom' }) }),
    '/cosmos.staking.v1beta1.Query/Validators': modules.staking
      ? () => ({ code: 6, log: 'feature not supported: unknown request' })
      : listValidators,
    ...(modules.staking === 'initia' && { '/initia.mstaking.v1.Query/Validators': listValidators }),
    ...createGovernance(ledger, modules),
  };
  return kind === 'plain' ? {} : { ...shared, ...(kind === 'consumer' ? consumer : staking) };
};
