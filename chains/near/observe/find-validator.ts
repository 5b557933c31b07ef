import { BatonError } from '../../../core/errors.ts';
import { toOneLine } from '../../../core/safety/text.ts';
import { formatList } from '../../../core/format.ts';
import { detectChain, listClosest } from '../../shared/observe/lookup.ts';
import type { ChainMonitor } from '../../interface/monitor.ts';
import { cachedRpc } from '../../shared/rpc/round-cache.ts';
import { config } from '../config.ts';
import { fetchStatus } from '../protocol/node-rpc.ts';
import { fetchValidatorSet } from './validators.ts';

/** `amber` for `amber.poolv1.near`. */
const getPoolName = (account: string): string => account.split('.')[0] ?? account;

const findMatches = (wanted: string, accounts: readonly string[]): string[] =>
  [
    accounts.filter((account) => account === wanted),
    accounts.filter((account) => getPoolName(account) === wanted),
    accounts.filter((account) => wanted !== '' && account.includes(wanted)),
  ].find((matches) => matches.length > 0) ?? [];

/** Accepts a pool's account or a unique part of it, also for a pool that is joining or leaving. */
export const findValidator: ChainMonitor['findValidator'] = async (endpoint, query) => {
  const status = await detectChain(endpoint, (probed) =>
    fetchStatus(cachedRpc(probed), probed.url, probed.signal),
  );
  if (status === null) return null;
  const { current, next = [], proposals, kickouts } = await fetchValidatorSet(endpoint);
  const listed = [...current, ...kickouts].map(({ account }) => account);
  const accounts = [...new Set([...listed, ...next, ...proposals])].filter(
    (account) => config.shape.accountId.safeParse(account).success,
  );
  const wanted = query.trim().toLowerCase().replace(/^@/, '');
  const matches = findMatches(wanted, accounts);
  const [accountId] = matches;
  const chainId = status.chain_id;
  if (accountId !== undefined && matches.length === 1) {
    return {
      chain: config.parse({ kind: 'near', chainId, accountId }),
      name: getPoolName(accountId),
    };
  }
  const network = `NEAR ${toOneLine(chainId)}`;
  if (matches.length > 1) {
    throw new BatonError(
      'InputInvalid',
      `"${toOneLine(query)}" matches ${matches.length} pools of ${network}: ${formatList(matches)}`,
      { fix: "Give the pool's whole account." },
    );
  }
  const closest = listClosest(getPoolName(wanted), accounts.map(getPoolName)).flatMap((name) =>
    accounts.filter((account) => getPoolName(account) === name),
  );
  const hint = closest.length === 0 ? '' : `; the closest are ${formatList(closest)}`;
  throw new BatonError(
    'InputInvalid',
    `no current, next or proposed validator of ${network} matches "${toOneLine(query)}"${hint}`,
    {
      fix: 'Give the account of the staking pool. To watch a pool that has no seat, put its accountId in validators.yaml.',
    },
  );
};
