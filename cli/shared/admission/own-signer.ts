import { getDutyNumbering } from '../../../chains/registry.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { getLastCoveredHeight } from '../../../core/safety/watermark.ts';
import {
  readReports,
  idleReportTimeoutMs,
  waitForNewReports,
} from '../../../functions/queries/reports.ts';
import { readArbiter } from '../arbiter-lanes.ts';
import type { Context } from '../context.ts';

/** The chain cannot be silent while the validator's own nodes sign. These functions detect that. */

const requestMs = durationMs(10_000);
const readMs = durationMs(idleReportTimeoutMs + 10_000);

/** Whether a guard of this validator is alive and reports that it signs. */
export const isSigningHere = async (
  context: Context,
  { id, nodes: configured }: ValidatorConfig,
): Promise<boolean> => {
  const signal = context.clock.timeout(readMs);
  const nodeIds = configured.map((node) => node.id);
  const before = await readReports(context, id, nodeIds, signal);
  const nodes = nodeIds.filter((node) => before[node]?.signing === true);
  if (nodes.length === 0) return false;
  const { reports, silent } = await waitForNewReports(
    context,
    { validator: id, nodes, watched: nodes, before, withinMs: idleReportTimeoutMs },
    signal,
  );
  return nodes.some((node) => reports[node]?.signing === true && !silent.includes(node));
};

/**
 * Active-active: whether the arbiter accounts for the signatures on the chain. If so, a replacement
 * member need not wait until the previous member's signatures are old enough.
 */
export const explainsSignatures = async (
  context: Context,
  config: ValidatorConfig,
): Promise<boolean> => {
  const before = await readArbiter(context, config);
  if (!before) return false;
  const height = getLastCoveredHeight(before.watermark, getDutyNumbering(config));
  const signed = await context.chains.hasSignedAbove(
    config,
    height,
    context.clock.timeout(requestMs),
  );
  if (signed === false) return true;
  // A member claims each duty before it sends the signature.
  if ((await readArbiter(context, config))?.writes !== before.writes) return true;
  return signed === null && isSigningHere(context, config);
};
