import type { Findings } from '../../../../core/health/checks.ts';
import { formatPercent } from '../../../../core/view/format.ts';
import { readNumber } from '../../../shared/observe/health-memory.ts';
import { isWidelyMissed } from '../../protocol/commit.ts';
import { readCommits } from '../vantage-rpc.ts';
import { required } from './attempt.ts';
import { getReadingIntervalMs } from './chain-facts.ts';
import type { CheckContext } from './context.ts';

/** Whether much of the network misses blocks. */

const sampleBlocks = 5;
/** The readings after an incident, whose misses may still stem from it. */
const aftermathReadings = 5;

export const checkNetwork = async (context: CheckContext): Promise<Findings> => {
  const { endpoint, facts, open, memory } = context;
  const final = required(context.final);
  const isOpen = open.has('ChainDegraded');
  const from = Math.max(1, final.height - sampleBlocks + 1);
  const commits =
    isOpen || isWidelyMissed(final) ? await readCommits(endpoint, from, final.height) : [];
  const poor = commits.filter(isWidelyMissed);
  const [example] = poor;
  if (example && (isOpen || poor.length * 2 > sampleBlocks)) {
    const ChainDegraded = {
      severity: 'warning',
      message: `${example.absent} of the chain's ${example.size} validators (${formatPercent(example.absent / example.size)}) missed block ${example.height}. The cause is probably not your node.`,
      action: "Check the chain's announcements. Missed blocks still count towards jailing.",
      forMs: 1.5 * getReadingIntervalMs(facts),
    } as const;
    return { conditions: { ChainDegraded }, memory: { sick: aftermathReadings } };
  }
  const left = readNumber(memory, 'sick') ?? 0;
  return { conditions: { ChainDegraded: null }, memory: { sick: left > 1 ? left - 1 : undefined } };
};

/** Much of the network misses blocks, or did a moment ago. */
export const isChainSick = ({ memory }: CheckContext, network: Findings | undefined): boolean =>
  memory['sick'] !== undefined || Boolean(network?.conditions?.ChainDegraded);
