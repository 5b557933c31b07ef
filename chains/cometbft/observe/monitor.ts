import { toBaseUrl } from '../../../core/config/vantage.ts';
import type { Findings, HealthReport } from '../../../core/health/checks.ts';
import type { ChainMonitor, HealthQuery } from '../../interface/monitor.ts';
import { runChecks } from '../../shared/observe/run-checks.ts';
import { readBlockDuties } from './duties.ts';
import { findValidator } from './find-validator.ts';
import { followHead } from './head.ts';
import { attempt, optional, required, type Attempt } from './health/attempt.ts';
import { encodeFacts, getChainFacts, getReadingIntervalMs } from './health/chain-facts.ts';
import { requireCurrentState, type CheckContext } from './health/context.ts';
import { checkDoubleSigning } from './health/double-signing.ts';
import { checkDuties, checkPenalty, type DowntimeQuery } from './health/downtime.ts';
import { checkGovernance } from './health/governance.ts';
import { readMissStreak } from './health/miss-streak.ts';
import { checkNetwork, isChainSick } from './health/network.ts';
import { checkSeat } from './health/seat.ts';
import { checkStatus } from './health/set-status.ts';
import { forgottenMisses, trackMisses } from './health/track-misses.ts';
import { checkUpgrade } from './health/upgrade.ts';
import { getIdentity } from '../protocol/identity.ts';
import { nullIfUnsupported } from './sdk/abci.ts';
import { readSigningInfos, type SigningInfo } from './sdk/slashing.ts';
import { readCommit } from './vantage-rpc.ts';

/** Duty health on CometBFT, from whichever Cosmos SDK modules the chain has. */

/** Starts from where the probe does, so that both send the same request. */
const readHead = async ({ config, endpoint, probe, nowMs }: HealthQuery): Promise<number> => {
  const vantage = config.vantages.find(({ url }) => toBaseUrl(url) === endpoint.url);
  const memory = vantage && probe?.memories[vantage.name];
  const previous = probe && memory ? { memory, agoMs: nowMs - probe.atMs } : null;
  return (await followHead(config, endpoint, previous)).head;
};

const readSigning = async (
  { config, endpoint }: HealthQuery,
  head: number,
): Promise<{ height: number; info: SigningInfo | undefined }> => {
  const signing = await readSigningInfos(endpoint).catch(nullIfUnsupported);
  const height = signing?.height || head;
  requireCurrentState(height, head);
  return { height, info: signing?.find(getIdentity(config).address) };
};

const readContext = async (query: HealthQuery): Promise<CheckContext> => {
  const head = await readHead(query);
  if (head < 2) throw new Error('the chain has no final block yet');
  const [facts, final] = await Promise.all([
    getChainFacts(query, head),
    attempt(readCommit(query.endpoint, head - 1)),
  ]);
  const signing =
    optional(facts.window)?.blocks === 0 ? undefined : await attempt(readSigning(query, head));
  return {
    ...query,
    address: getIdentity(query.config).address,
    head,
    facts,
    final,
    info: signing instanceof Error ? signing : signing?.info,
    height: optional(signing)?.height ?? head,
  };
};

const readDowntime = async (
  context: CheckContext,
  network: Attempt<Findings>,
): Promise<DowntimeQuery> => ({
  ...context,
  misses: await trackMisses(context),
  isChainSick: isChainSick(context, optional(network)),
});

const outsideSet: Findings = {
  skipped: 'the validator is not in the active set',
  memory: { ...forgottenMisses, forecast: undefined, governance: undefined },
};

const readHealth = async (query: HealthQuery): Promise<HealthReport> => {
  const context = await readContext(query);
  const [set, network] = await Promise.all([
    attempt(checkStatus(context)),
    attempt(checkNetwork(context)),
  ]);
  const isActive = (): boolean => required(set).status === 'active';
  let pending: Promise<DowntimeQuery> | undefined;
  const getDowntime = (): Promise<DowntimeQuery> => (pending ??= readDowntime(context, network));
  return {
    height: context.head,
    nextInMs: getReadingIntervalMs(context.facts),
    memory: { ...query.memory, chain: encodeFacts(context.facts) },
    checks: await runChecks({
      penalty: async () => (isActive() ? checkPenalty(await getDowntime()) : outsideSet),
      duties: async () => (isActive() ? checkDuties(await getDowntime()) : outsideSet),
      status: () => required(set),
      seat: () => checkSeat(context, required(set).status),
      slashing: () => checkDoubleSigning(context),
      network: () => required(network),
      upgrade: () => checkUpgrade(context),
      governance: () => {
        if (!query.config.health?.governance) {
          return { skipped: 'health.governance is off', memory: { governance: undefined } };
        }
        return isActive() ? checkGovernance(context) : outsideSet;
      },
    }),
  };
};

export const cometbftMonitor: ChainMonitor = {
  mainDuty: 'vote',
  readHealth,
  readBlockDuties,
  readMissStreak,
  findValidator,
};
