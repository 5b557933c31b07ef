import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import type { Findings } from '../../../core/health/checks.ts';
import type { HealthMemory } from '../../../core/health/reading.ts';
import { formatPercent } from '../../../core/view/format.ts';
import { readNumber, readNumbers } from '../../shared/observe/health-memory.ts';
import type { HealthQuery } from '../../interface/monitor.ts';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { runCheck, type Check } from '../../shared/observe/run-checks.ts';
import type { CheckInput } from './check.ts';
import { fetchBlockProduction, fetchClusterVotes, type AccountStates } from './cluster.ts';
import { checkMigration, fetchAdmissionRules, fetchGates } from './feature-gates.ts';
import { checkAdmission, checkBalance, noVoteFees } from './funds-health.ts';
import { fetchBalance, fetchSlotMs, type Epoch } from '../protocol/node-rpc.ts';
import { checkCredits, checkSkips } from './reward-health.ts';
import { detectConsensus, largeResponse, showsAlpenglow } from './vote-accounts.ts';
import { checkCluster, isClusterSkipping } from './vote-health.ts';

/**
 * The checks that need large or slow data: the cluster's credits and blocks, and the accounts. They
 * run every five minutes, and one that could not run is repeated in the next reading.
 */

const surveyMs = 300_000;
/** Over fewer slots, a few leaders that are down look like a sick cluster. */
const minSampleSlots = 400;

export interface SurveyInput extends CheckInput {
  readonly endpoint: Endpoint;
  readonly isDue: boolean;
  readonly loadAccounts: () => Promise<AccountStates>;
}

/** Aligned to the clock, so that the validators of a cluster survey together. */
const getPeriod = (nowMs: number): number => Math.floor(nowMs / surveyMs);

export const isSurveyDue = ({ memory, nowMs }: HealthQuery): boolean =>
  memory['survey'] !== getPeriod(nowMs);

/** Adds the slot time to the memory, and the share of slots without a block since the last survey. */
export const measureCluster = async (
  { endpoint, memory, nowMs }: HealthQuery,
  { head, blockHeight }: Epoch,
): Promise<HealthMemory> => {
  const [slot = head, blocks = 0, seconds] = readNumbers(memory, 'blocks');
  const slots = head - slot;
  const isSample = slots >= minSampleSlots;
  const observedMs = isSample && seconds ? Math.round((nowMs - seconds * 1_000) / slots) : 0;
  const slotMs = await fetchSlotMs(cachedRpc(endpoint), endpoint.url, endpoint.signal).catch(
    logAndReturn('Reading the slot time', observedMs),
  );
  return {
    ...memory,
    survey: getPeriod(nowMs),
    blocks: [head, blockHeight, Math.round(nowMs / 1_000)].join(),
    empty: isSample ? +(1 - (blockHeight - blocks) / slots).toFixed(3) : 0,
    ...(slotMs > 0 && { slotMs }),
  };
};

/** An account that shows it spares a node without the certificate the list of all accounts. */
const isAlpenglow = async ({ endpoint, account }: SurveyInput): Promise<boolean> =>
  showsAlpenglow(account) || (await detectConsensus(endpoint, largeResponse)) === 'alpenglow';

/** A node without `--full-rpc-api` serves only `getBalance`. */
const readBalance = async (input: SurveyInput): Promise<{ slot: number; lamports: number }> => {
  const { endpoint, chain, epoch } = input;
  try {
    const { slot, byAddress } = await input.loadAccounts();
    return { slot, lamports: byAddress.get(chain.identity)?.lamports ?? 0 };
  } catch (error) {
    logFailure('Reading the accounts', error);
    const query = { url: endpoint.url, account: chain.identity };
    const lamports = await fetchBalance(cachedRpc(endpoint), query, endpoint.signal);
    return { slot: epoch.head, lamports };
  }
};

interface SurveyCheck {
  readonly run: (input: SurveyInput) => Promise<Findings>;
  /** What it shows, also between two surveys. */
  readonly show?: (memory: Partial<HealthMemory>) => Findings;
}

const surveyChecks = {
  rewards: {
    run: async (input) => {
      const { endpoint } = input;
      const production = (await isAlpenglow(input))
        ? await fetchBlockProduction(endpoint)
        : undefined;
      return checkCredits(input, await fetchClusterVotes(endpoint), production);
    },
    show: (memory) => {
      const rewardsRatio = readNumber(memory, 'credits');
      if (rewardsRatio === undefined) return {};
      return { gauges: { rewardsRatio }, summary: `credits ${formatPercent(rewardsRatio, 1)}` };
    },
  },
  proposals: {
    run: async (input) => {
      const chainWide = isClusterSkipping(readNumber(input.memory, 'empty'));
      return checkSkips(input, await fetchBlockProduction(input.endpoint), chainWide);
    },
    show: (memory) => {
      const [, slots = 0, blocks = 0] = readNumbers(memory, 'led');
      const networkSkipRatio = readNumber(memory, 'skips');
      if (networkSkipRatio === undefined) return {};
      if (slots === 0) return { gauges: { networkSkipRatio } };
      const skipRatio = +(1 - blocks / slots).toFixed(4);
      return {
        gauges: { skipRatio, networkSkipRatio },
        summary: `skips ${formatPercent(skipRatio, 1)} (cluster ${formatPercent(networkSkipRatio, 1)})`,
      };
    },
  },
  balance: {
    run: async (input) =>
      (await isAlpenglow(input)) ? noVoteFees : checkBalance(input, await readBalance(input)),
    show: (memory) => {
      const balanceLastsSeconds = readNumber(memory, 'lasts');
      return balanceLastsSeconds === undefined ? noVoteFees : { gauges: { balanceLastsSeconds } };
    },
  },
  admission: {
    run: async (input) => {
      const accounts = await input.loadAccounts();
      const rules = await fetchAdmissionRules(input.endpoint, await isAlpenglow(input));
      return checkAdmission(input, accounts, rules);
    },
  },
  upgrade: {
    run: async (input) => {
      const gates = await fetchGates(input.endpoint);
      return checkMigration(input, gates, await isAlpenglow(input));
    },
  },
  network: {
    run: async (input) =>
      checkCluster(
        input,
        await fetchClusterVotes(input.endpoint),
        readNumber(input.memory, 'empty'),
      ),
  },
} satisfies Record<string, SurveyCheck>;

export const toSurveyCheck =
  (name: keyof typeof surveyChecks, input: SurveyInput): Check =>
  async () => {
    const { run, show }: SurveyCheck = surveyChecks[name];
    const retryKey = `${name}Due`;
    const isDue = input.isDue || retryKey in input.memory;
    const findings = isDue ? await runCheck(name, () => run(input)) : {};
    const hasRun = findings.unknown === undefined;
    const memory = { ...findings.memory, [retryKey]: hasRun ? undefined : 1 };
    return { ...(hasRun && show?.({ ...input.memory, ...memory })), ...findings, memory };
  };
