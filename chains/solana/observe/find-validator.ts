import { BatonError } from '../../../core/errors.ts';
import { toOneLine } from '../../../core/safety/text.ts';
import { formatList } from '../../../core/format.ts';
import { detectChain, listClosest } from '../../shared/observe/lookup.ts';
import type { ChainMonitor } from '../../interface/monitor.ts';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { fromBase58 } from '../../shared/keys/base58.ts';
import { config } from '../config.ts';
import { fetchGenesisHash } from '../protocol/node-rpc.ts';
import {
  fetchVoteAccount,
  fetchVoteAccounts,
  largeResponse,
  type VoteAccount,
} from './vote-accounts.ts';

const minPrefixLength = 4;

/** A node rejects a query for anything but 32 bytes. */
const isAddress = (text: string): boolean =>
  config.shape.voteAccount.safeParse(text).success && fromBase58(text).length === 32;

/** An identity may also run vote accounts that it has abandoned, so a staked one is preferred. */
const findMatches = (wanted: string, accounts: readonly VoteAccount[]): VoteAccount[] => {
  const isMatch = (key: string): boolean =>
    wanted.length >= minPrefixLength && key.startsWith(wanted);
  const matches = accounts.filter(({ address, node }) => isMatch(address) || isMatch(node));
  const staked = matches.filter(({ stake }) => stake > 0);
  const isOneIdentity = new Set(matches.map(({ node }) => node)).size === 1;
  return isOneIdentity && staked.length > 0 ? staked : matches;
};

const findAccount = async (endpoint: Endpoint, wanted: string): Promise<VoteAccount> => {
  const direct = isAddress(wanted) ? await fetchVoteAccount(endpoint, wanted) : null;
  if (direct) return direct;
  const accounts = await fetchVoteAccounts(endpoint, largeResponse);
  const matches = findMatches(wanted, accounts);
  const [match] = matches;
  if (match && matches.length === 1) return match;
  const fix = 'Give the address of the vote account, as `solana validators` lists it.';
  const quoted = `"${toOneLine(wanted)}"`;
  if (match) {
    const list = formatList(matches.map(({ address }) => toOneLine(address)));
    const message = `${quoted} matches ${matches.length} vote accounts: ${list}`;
    throw new BatonError('InputInvalid', message, { fix });
  }
  const closest = listClosest(
    wanted,
    accounts.flatMap(({ address, node }) => [address, node]),
  );
  const hint = closest.length === 0 ? '' : `; the closest are ${toOneLine(formatList(closest))}`;
  const message = `${quoted} is not a vote account or identity on this Solana cluster${hint}`;
  throw new BatonError('InputInvalid', message, { fix });
};

/** Accepts a vote account or an identity, or the unique beginning of one. */
export const findValidator: ChainMonitor['findValidator'] = async (endpoint, query) => {
  const genesisHash = await detectChain(endpoint, (probed) =>
    fetchGenesisHash(cachedRpc(probed), probed.url, probed.signal),
  );
  if (genesisHash === null) return null;
  const { address, node } = await findAccount(endpoint, query.trim());
  const chain = { kind: 'solana', genesisHash, voteAccount: address, identity: node };
  config.parse(chain);
  return { chain };
};
