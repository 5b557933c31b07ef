import * as z from 'zod';
import { toDistress } from '../../../core/guard/distress.ts';
import { BatonError } from '../../../core/errors.ts';
import { tryParseJson } from '../../../core/parse.ts';
import {
  matchConfiguredKey,
  invalidKey,
  type KeyFormat,
  type ParsedKey,
} from '../../interface/key-format.ts';
import { cachedRpc } from '../../shared/rpc/round-cache.ts';
import { parseConfig } from '../config.ts';
import { parseKeys } from './keys.ts';
import { fetchVoteAuthorities } from '../protocol/node-rpc.ts';

const keypair = z.union([z.array(z.number()), z.object({ identity: z.array(z.number()) })]);

const requireVoter: KeyFormat['requireVoter'] = async (voter, { id, chain }, endpoints) => {
  const { identity, voteAccount: vote } = parseConfig(chain);
  const results = await Promise.all(
    endpoints.map((endpoint) =>
      fetchVoteAuthorities(cachedRpc(endpoint), { url: endpoint.url, vote }, endpoint.signal).catch(
        () => null,
      ),
    ),
  );
  const accounts = results.filter((account) => account !== null);
  if (accounts.some(({ node, voters }) => node === identity && voters.includes(voter))) return;
  const [account] = accounts;
  if (account === undefined) {
    // The identity is compared with the configuration. Only the chain can vouch for another voter.
    if (voter === identity) return;
    throw new BatonError('ProbeFailed', `no vantage reports the authorized voter of ${vote}`, {
      field: 'vantages',
      fix: 'Check chain.voteAccount, and run it again from a machine that reaches the vantages.',
    });
  }
  const reason =
    account.node === identity
      ? `authorizes the voter ${account.voters.join(' and ')}, but the key's voter is ${voter}`
      : `belongs to the identity ${account.node}, not ${identity}`;
  throw new BatonError('KeyInvalid', `${id}: the vote account ${vote} ${reason}`, {
    field: 'chain.voteAccount',
    fix: `Keep every copy. Compare with: solana vote-account ${vote}. Seal a separate voter as {"identity": […], "voter": […]}.`,
  });
};

const read = (text: string): ParsedKey | null => {
  if (!tryParseJson(keypair, text)) return null;
  const plaintext = Buffer.from(text);
  try {
    const keys = parseKeys(plaintext);
    keys.drop();
    return { plaintext, publicKey: keys.identity, voter: keys.voter };
  } catch (error) {
    throw invalidKey(toDistress(error).message);
  }
};

const joinFiles: KeyFormat['joinFiles'] = (texts, { chain }) => {
  const byAddress = new Map(texts.map((text) => [read(text)?.publicKey, text]));
  const identity = byAddress.get(parseConfig(chain).identity);
  const voters = [...byAddress.values()].filter((text) => text !== identity);
  const voter = voters[0] ?? identity;
  if (identity && voters.length <= 1) return `{"identity": ${identity}, "voter": ${voter}}`;
  throw new BatonError(
    'KeyInvalid',
    'the client loads other keys than its identity and one voter',
    {
      field: '--key-file',
      fix: 'Write the two as {"identity": […], "voter": […]}, and name that file with --key-file.',
    },
  );
};

export const solanaKey: KeyFormat = {
  description: 'a keypair file of solana-keygen',
  read,
  joinFiles,
  findMismatch: matchConfiguredKey(({ chain }) => parseConfig(chain).identity),
  requireVoter,
};
