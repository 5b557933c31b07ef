import type { Pause } from '../../../core/failover/limits/pause.ts';
import { formatList, pluralize } from '../../../core/format.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { describePause, formatPauseEnd } from '../../../core/problems/pause.ts';
import type { CommandResult } from '../../io/output.ts';
import type { pauseJson, resumeJson } from './json.ts';

/** What `pause` and `resume` print, for the stack and for a local watch. */

export interface PauseResult {
  readonly validator: ValidatorId;
  readonly inEffect: Pause;
  /** An existing pause lasts longer than the new one. */
  readonly kept: boolean;
}

interface PauseReport {
  readonly pause: Pause;
  readonly effect: string;
  readonly resumeCommand: string;
  /** The arguments that selected the validators. */
  readonly selection: string;
}

export const toPauseJson = (
  validator: ValidatorId,
  { by, reason, untilMs }: Pause,
): {
  validator: ValidatorId;
  paused: true;
  by: string;
  reason: string;
  untilMs: number | null;
} => ({
  validator,
  paused: true,
  by,
  reason,
  untilMs: untilMs ?? null,
});

export const reportPaused = (
  results: readonly PauseResult[],
  { pause, effect, resumeCommand, selection }: PauseReport,
): CommandResult<typeof pauseJson> => {
  const paused = results.filter(({ kept }) => !kept).map(({ validator }) => validator);
  // Resuming the whole selection would also end the pauses that were kept.
  const toResume = paused.length < results.length ? paused.join(' ') : selection;
  return {
    lines: [
      paused.length === 0
        ? 'No pause was added.'
        : `Paused ${pluralize(paused.length, 'validator')} ${formatPauseEnd(pause)}: ${formatList(paused)}. ${effect}`,
      ...results
        .filter(({ kept }) => kept)
        .map(({ validator, inEffect }) => `  ${validator} stays ${describePause(inEffect)}`),
    ],
    next: paused.length === 0 ? null : `${resumeCommand} ${toResume}`,
    json: {
      validators: results.map(({ validator, inEffect, kept }) => ({
        ...toPauseJson(validator, inEffect),
        kept,
      })),
    },
  };
};

export const reportResumed = (
  results: readonly { readonly validator: ValidatorId; readonly ended: Pause | undefined }[],
): CommandResult<typeof resumeJson> => {
  const ended = results.flatMap(({ validator, ended: record }) =>
    record ? [{ validator, description: describePause(record) }] : [],
  );
  return {
    lines: [
      `Resumed ${ended.length} of ${pluralize(results.length, 'validator')}.${ended.length < results.length ? ' The others were not paused.' : ''}`,
      ...[...Map.groupBy(ended, ({ description }) => description)].map(
        ([description, group]) =>
          `  ${formatList(group.map(({ validator }) => validator))}: had been ${description}`,
      ),
    ],
    json: {
      validators: results.map(({ validator, ended: record }) => ({
        validator,
        paused: false,
        wasPaused: record !== undefined,
      })),
    },
  };
};
