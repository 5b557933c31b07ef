import type { Context } from '../shared/context.ts';
import { exitCodes } from '../shared/exit-codes.ts';
import type { CommandResult } from '../shared/output.ts';
import {
  formatChange,
  diffFile,
  formatKept,
  shortId,
  type Change,
  type ChangeKind,
} from './changes.ts';
import { findFarWatermark, withWatermarkWarning } from './watermarks.ts';

export interface PlanOptions {
  /** Exit with a distinct code if anything would change. */
  readonly detailedExitcode?: boolean;
}

const toJson = ({ config, kind, fields, timing }: Change) => ({
  validator: config.id,
  kind,
  timing,
  fields: fields.map(({ op, path, before, after, consequence }) => ({
    op,
    path,
    before,
    after,
    consequence: consequence?.message ?? null,
    risky: consequence?.risky ?? false,
  })),
});

/** `baton plan`: shows what `apply` would write, and the consequences. Changes nothing. */
export const plan = async (
  context: Context,
  file: string,
  options: PlanOptions,
): Promise<CommandResult<'plan'>> => {
  const { changes: stored, kept, id } = await diffFile(context, file);
  const changes: Change[] = [];
  for (const change of stored)
    changes.push(withWatermarkWarning(change, await findFarWatermark(context, change)));
  const count = (kind: ChangeKind): number =>
    changes.filter((change) => change.kind === kind).length;
  const counts = {
    enrol: count('enrol'),
    change: count('change'),
    unchanged: count('unchanged'),
    kept: kept.length,
  };
  const risky = changes
    .flatMap(({ fields }) => fields)
    .filter(({ consequence }) => consequence?.risky).length;
  const pending = counts.enrol + counts.change > 0;
  return {
    lines: [
      ...changes.flatMap(formatChange),
      ...formatKept(kept),
      `${counts.enrol} to enrol, ${counts.change} to change, ${counts.unchanged} unchanged, ${counts.kept} not in the file.`,
      ...(risky === 0 ? [] : [`Check carefully: ${risky} lines with an exclamation mark.`]),
      ...(counts.change > 0
        ? [
            'A failover that waits for approval ends with PlanChanged when the configuration of its validator changes.',
          ]
        : []),
      ...(pending
        ? [
            `Plan ${shortId(id)}. Nothing was written.`,
            `  next: baton apply ${file} --plan ${shortId(id)}`,
          ]
        : ['Nothing to do.']),
    ],
    json: { plan: id, counts, risky, changes: changes.map(toJson), kept },
    exitCode: pending && options.detailedExitcode ? exitCodes.wouldChange : exitCodes.done,
  };
};
