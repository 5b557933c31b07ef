import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import type { Endpoint } from '../../../shared/rpc/round-cache.ts';
import { int64Field, readFields, timestampField } from '../../protocol/protobuf.ts';
import { nullIfUnsupported, queryApp, QueryFailed, queryList, unwrap } from './abci.ts';
import { decodeAddress, encodeAddress } from '../../protocol/address.ts';

/** The governance module. The fields that Baton reads have the same numbers in both versions. */

/** v1 goes first: v1beta1 fails on a proposal that it cannot represent. */
const services = ['/cosmos.gov.v1.Query', '/cosmos.gov.v1beta1.Query'];
const votingPeriod = 2;

export interface Proposal {
  /** The version of the module that lists it. */
  readonly service: string;
  readonly id: bigint;
  readonly endMs: number;
}

const decodeProposal = (service: string, bytes: Uint8Array): Proposal => {
  const proposal = { service, id: 0n, endMs: 0 };
  readFields(bytes, {
    1: int64Field((id) => (proposal.id = id)),
    9: timestampField((endMs) => (proposal.endMs = endMs)),
  });
  return proposal;
};

/** Those in their voting period, the next to close first. Null if the chain lacks the module. */
export const readOpenProposals = (endpoint: Endpoint): Promise<readonly Proposal[] | null> =>
  endpoint.cache.once('open proposals', async () => {
    const filter = new BinaryWriter().tag(1, WireType.Varint).int32(votingPeriod).finish();
    for (const service of services) {
      const list = { method: `${service}/Proposals`, pageField: 4, filter };
      const read = await queryList(endpoint, list, (bytes) => decodeProposal(service, bytes)).catch(
        nullIfUnsupported,
      );
      if (read) return read.items.sort((left, right) => left.endMs - right.endMs);
    }
    return null;
  });

const readAccountPrefix = async (endpoint: Endpoint): Promise<string> => {
  const { message } = await queryApp(endpoint, '/cosmos.auth.v1beta1.Query/Bech32Prefix');
  return Buffer.from(unwrap(message) ?? []).toString();
};

/** A validator votes with the account that has its operator address's bytes. */
export const findVoter = async (endpoint: Endpoint, operator: string): Promise<string> => {
  const address = decodeAddress(operator);
  if (!address) throw new Error("the validator's operator address is not bech32");
  const prefix = /^(.+)valoper$/.exec(address.prefix)?.[1] ?? (await readAccountPrefix(endpoint));
  return encodeAddress({ ...address, prefix });
};

export const hasVoted = async (
  endpoint: Endpoint,
  { service, id }: Proposal,
  voter: string,
): Promise<boolean> => {
  const writer = new BinaryWriter().tag(1, WireType.Varint).int64(id);
  const data = writer.tag(2, WireType.LengthDelimited).string(voter).finish();
  try {
    const { message } = await queryApp(endpoint, `${service}/Vote`, { data });
    return unwrap(message) !== null;
  } catch (error) {
    // A missing vote has the same code as an invalid address.
    if (error instanceof QueryFailed && error.log.includes('not found for proposal')) return false;
    throw error;
  }
};
