import type { ValidatorConfig } from '../../core/config/config.ts';
import { durationMs } from '../../core/safety/time.ts';
import { readReports, uncalledMs, untilRisen } from '../../readers/reports.ts';
import type { Context } from '../context.ts';

const readMs = durationMs(uncalledMs + 10_000);

/** Whether a guard of this validator is alive and reports that it signs. */
export const isSigningHere = async (
  context: Context,
  { id, nodes: configured }: ValidatorConfig,
): Promise<boolean> => {
  const signal = context.clock.timeout(readMs);
  const all = configured.map((node) => node.id);
  const before = await readReports(context, id, all, signal);
  const nodes = all.filter((node) => before[node]?.signing === true);
  if (nodes.length === 0) return false;
  const { reports, silent } = await untilRisen(
    context,
    { validator: id, nodes, watched: nodes, before, withinMs: uncalledMs },
    signal,
  );
  return nodes.some((node) => reports[node]?.signing === true && !silent.includes(node));
};
