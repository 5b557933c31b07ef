import type { HealthReading } from '../../core/health/reading.ts';
import type { ChainMonitor, HealthQuery } from '../monitor.ts';
import { findValidator } from './find-validator.ts';
import { encodeFacts, getChainFacts, getReadingIntervalMs } from './health/chain-facts.ts';
import { checkDowntime } from './health/downtime.ts';
import type { Findings } from './health/findings.ts';
import { checkParticipation, checkUpgrade } from './health/network.ts';
import { checkDoubleSigning, checkSetStatus, maxStateLagBlocks } from './health/set-status.ts';
import { trackMisses } from './health/track-misses.ts';
import { getIdentity } from './identity.ts';
import { readSigningInfos } from './sdk/slashing.ts';
import { readCommit, readStatus } from './vantage-rpc.ts';

/** Duty health on CometBFT, from whichever Cosmos SDK modules the chain has. */

const noDuties: Findings = { conditions: { MissingDuties: null, PenaltyAhead: null } };

const merge = <T extends object>(parts: readonly (T | undefined)[]): T =>
  Object.assign({}, ...parts) as T;

const readHealth = async (query: HealthQuery): Promise<HealthReading> => {
  const { config, endpoint, memory, open, nowMs } = query;
  const { chainId, address } = getIdentity(config);
  const status = await readStatus(endpoint, chainId);
  const { head } = status;
  if (head < 2) throw new Error('the chain has no final block yet');
  const [facts, final] = await Promise.all([
    getChainFacts(endpoint, { status, memory, nowMs }),
    readCommit(endpoint, head - 1),
  ]);
  const [signing, participation, upgrade] = await Promise.all([
    facts.window > 0 ? readSigningInfos(endpoint) : null,
    checkParticipation(query, { facts, final }),
    checkUpgrade(query, { facts, head }),
  ]);
  const height = signing?.height || head;
  if (height < head - maxStateLagBlocks)
    throw new Error(`its state is at height ${height}, but the head is at ${head}`);
  const info = signing?.infos.get(address);
  const set = await checkSetStatus(query, { facts, final, info });
  const offence = checkDoubleSigning(query, facts);
  const { isChainSick } = participation;
  const misses =
    set.status === 'active' && (await trackMisses(query, { facts, final, height, info }));
  const downtime = misses
    ? checkDowntime({ facts, height, info, misses, isChainSick, open, memory, nowMs })
    : noDuties;
  const parts: readonly Findings[] = [downtime, set, offence, participation, upgrade];
  return {
    height: head,
    status: set.status,
    summary: parts.flatMap(({ summary }) => summary ?? []).join('; '),
    conditions: merge(parts.map((part) => part.conditions)),
    gauges: merge(parts.map((part) => part.gauges)),
    memory: { chain: encodeFacts(facts), ...merge(parts.map((part) => part.memory)) },
    nextInMs: getReadingIntervalMs(facts),
  };
};

export const cometbftMonitor: ChainMonitor = { mainDuty: 'vote', readHealth, findValidator };
