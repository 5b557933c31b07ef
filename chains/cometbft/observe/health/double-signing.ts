import type { Findings } from '../../../../core/health/checks.ts';
import type { Condition } from '../../../../core/health/reading.ts';
import { listUnreadBlocks } from '../evidence.ts';
import { optional, required } from './attempt.ts';
import type { CheckContext } from './context.ts';

/** Reports the evidence that the probes found, unless the chain has tombstoned the validator for it. */
export const checkDoubleSigning = (context: CheckContext): Findings => {
  const { probe, facts, info, height, open } = context;
  const { seats = 0, isConsumer } = optional(facts.set) ?? {};
  const counts = Object.values(probe?.memories ?? {}).map((memory) => memory?.counts ?? {});
  const [accused] = counts.flatMap((entry) => entry['accused'] ?? []);
  const absent = { conditions: { Slashed: null } };
  if (open.has('Tombstoned') || optional(info)?.isTombstoned) return absent;
  if (accused === undefined) {
    const unread = counts.map(listUnreadBlocks);
    const block = unread[0]?.find((at) => unread.every((heights) => heights.includes(at)));
    return block === undefined || seats > 0
      ? absent
      : { unknown: `the evidence in block ${block} cannot be read through /block` };
  }
  // A tombstone would be in the state of the same block.
  if (seats > 0 && required(info) && height < accused) return {};
  const penalty = isConsumer ? ' The provider chain can slash and tombstone it for that.' : '';
  const Slashed: Condition = {
    severity: 'critical',
    message: `Block ${accused} holds evidence that it signed twice.${penalty}`,
    action: 'Find and stop the second signer, which may hold other keys too.',
  };
  return { conditions: { Slashed } };
};
