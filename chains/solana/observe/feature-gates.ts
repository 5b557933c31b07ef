import * as z from 'zod';
import { formatDuration } from '../../../core/format.ts';
import type { Findings } from '../../../core/health/checks.ts';
import type { Condition } from '../../../core/health/reading.ts';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import type { CheckInput } from './check.ts';
import { fetchAccounts } from './cluster.ts';

/** What the cluster's feature gates mean for a validator. The addresses are from agave-feature-set. */

/** As of agave 4.4, and as of 4.2. */
const alpenglowGates = [
  'A1pengvuM6JEcyNuTnMqepBKhwHE3N6PmUrdATGawhJS',
  'a1penGLz8Vm2QHYB3JPefBiU4BY3Z6JkW2k3Scw5GWP',
];
const admissionGate = 'VAT9huvhPjRN9cyrPytq9rwvEJ3J4ADtjdncgZRyANJ';

/** The ticket falls with the slot time. Without any of these gates, it costs the most. */
const maxTicketLamports = 1_600_000_000;
export const ticketsByFeature: Readonly<Record<string, number>> = {
  iBRL5RuWhw4yqaAZu96RUULHckHTZAoe2b77qaV38JZ: 1_400_000_000,
  iBRLL3k18HST852F1Mf3Lv83waTNQmmqvKDxvYGwQFL: 1_200_000_000,
  iBRLMc81UjRa8fn8A6eE8bJTnRbgQoPTynM51akENCV: 1_000_000_000,
  iBRLjhJnkmDZgNoZRDMW11d8ZV7HvsL3vAyRjZB5npW: 800_000_000,
};
const voteAccountBytes = 3_762;
const featureData = z.tuple([z.string(), z.literal('base64')]);

/** What a vote account needs when the epoch ends, to be admitted again. */
export interface AdmissionRules {
  readonly needsBlsKey: boolean;
  /** 0 before Alpenglow. */
  readonly ticketLamports: number;
  /** It must remain in the account after the ticket is paid. */
  readonly rentLamports: number;
}

/** The gates that have an account. A pending one activates when the epoch ends. */
type Gates = ReadonlyMap<string, 'pending' | 'active'>;

export const fetchGates = (endpoint: Endpoint): Promise<Gates> =>
  endpoint.cache.once('feature gates', async () => {
    const ids = [...alpenglowGates, admissionGate, ...Object.keys(ticketsByFeature)];
    const { byAddress } = await fetchAccounts(endpoint, ids, 'base64');
    const gates = new Map<string, 'pending' | 'active'>();
    for (const [id, account] of byAddress) {
      // The data is an optional slot. An account without data has only been sent some SOL.
      const [tag] = account ? Buffer.from(featureData.parse(account.data)[0], 'base64') : [];
      if (tag !== undefined) gates.set(id, tag === 1 ? 'active' : 'pending');
    }
    return gates;
  });

export const fetchAdmissionRules = async (
  endpoint: Endpoint,
  isAlpenglow: boolean,
): Promise<AdmissionRules> => {
  const gates = await fetchGates(endpoint);
  const needsBlsKey = isAlpenglow || gates.has(admissionGate);
  const needsTicket = isAlpenglow || (needsBlsKey && alpenglowGates.some((id) => gates.has(id)));
  if (!needsTicket) return { needsBlsKey, ticketLamports: 0, rentLamports: 0 };
  const rentQuery = { method: 'getMinimumBalanceForRentExemption', params: [voteAccountBytes] };
  const rent = await cachedRpc(endpoint)(endpoint.url, rentQuery, endpoint.signal);
  const tickets = Object.entries(ticketsByFeature).flatMap(([id, lamports]) =>
    gates.get(id) === 'active' ? [lamports] : [],
  );
  return {
    needsBlsKey,
    ticketLamports: Math.min(maxTicketLamports, ...tickets),
    rentLamports: z.number().min(0).parse(rent),
  };
};

/** Announces Alpenglow from when its gate is pending until the cluster has migrated. */
export const checkMigration = (
  { epoch, slotMs }: CheckInput,
  gates: Gates,
  hasMigrated: boolean,
): Findings => {
  const states = alpenglowGates.flatMap((id) => gates.get(id) ?? []);
  if (hasMigrated || states.length === 0) return { conditions: { UpgradePlanned: null } };
  const when = states.includes('active')
    ? 'is active'
    : `activates with epoch ${epoch.number + 1}, in about ${formatDuration((epoch.end - epoch.head) * slotMs)}`;
  const UpgradePlanned: Condition = {
    severity: 'info',
    message: `The cluster is about to migrate to Alpenglow: its feature gate ${when}.`,
    action:
      'Run a client that supports Alpenglow on every node, and plan no move during the migration.',
  };
  return { conditions: { UpgradePlanned } };
};
