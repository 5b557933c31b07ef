import { withRetries } from '../../../adapters/aws/poll.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { Context } from '../context.ts';
import type { NodeEntry } from './entries.ts';
import { deriveSettings, listFields, subtractSettings } from './guard-layers.ts';

/**
 * The guards of an enrolled validator must agree with the stack, so they get what a custodian has
 * applied. The nodes still come from the file, because they are added before they are applied.
 */
export const withAppliedSettings = async (
  context: Pick<Context, 'clock' | 'records' | 'output'>,
  chosen: readonly NodeEntry[],
  file: string,
): Promise<{ entries: NodeEntry[]; needsApply: boolean }> => {
  const entries: NodeEntry[] = [];
  let needsApply = false;
  for (const [written, group] of Map.groupBy(chosen, ({ config }) => config)) {
    const stored = await withRetries(context, () => context.records.readConfig(written.id));
    const { chain, custody, timing, policy } = stored?.config ?? written;
    const config = { ...written, chain, custody, timing, policy };
    entries.push(...group.map(({ node }) => ({ config, node })));
    const fields = listFields(subtractSettings(deriveSettings(written), deriveSettings(config)));
    needsApply ||= !stored || hashJson(stored.config) !== hashJson(written);
    if (fields.length === 0) continue;
    context.output.progress(
      `! ${written.id}: the change of ${fields.join(', ')} is not applied, so the guards do not get it. First run: baton apply ${file}`,
    );
  }
  return { entries, needsApply };
};
