import { hasNodes } from '../core/config/config.ts';
import { parseDuration, type Pause } from '../core/failover/pause.ts';
import { formatUtc } from '../core/safety/time.ts';
import { requireAnyConfig } from '../functions/queries/validator.ts';
import { parseValidator, parseFreeText, type Context } from './shared/context.ts';
import type { CommandResult } from './shared/output.ts';

export interface PauseOptions {
  readonly reason: string;
  /** The duration, as typed. Without it, the pause lasts until `resume`. */
  readonly for?: string;
}

export const formatPauseEnd = ({ untilMs }: Pick<Pause, 'untilMs'>): string =>
  untilMs === undefined ? 'until resume' : `until ${formatUtc(untilMs)}`;

/**
 * `baton pause`: Baton keeps watching but starts no failover until `resume` or the given time.
 * Guards are not affected.
 */
export const pause = async (
  context: Context,
  name: string,
  options: PauseOptions,
): Promise<CommandResult<'pause'>> => {
  const config = await requireAnyConfig(context, parseValidator(name));
  const reason = parseFreeText(options.reason, '--reason');
  const lengthMs = options.for === undefined ? undefined : parseDuration(options.for, '--for');
  const by = await context.whoAmI();
  const atMs = context.clock.epochMs();
  const record: Pause = {
    by,
    reason,
    atMs,
    ...(lengthMs === undefined ? {} : { untilMs: atMs + lengthMs }),
  };
  await context.records.pause(config.id, record);
  const effect = hasNodes(config)
    ? 'no failover will start. Its guards keep running.'
    : 'missed duties send no alert. A coming penalty still does.';
  return {
    lines: [
      `${config.id} is paused ${formatPauseEnd(record)}: ${effect}`,
      `  next: baton resume ${config.id}`,
    ],
    json: { validator: config.id, paused: true, by, reason, untilMs: record.untilMs ?? null },
  };
};

export const resume = async (context: Context, name: string): Promise<CommandResult<'resume'>> => {
  const config = await requireAnyConfig(context, parseValidator(name));
  await context.records.resume(config.id);
  return {
    lines: [
      hasNodes(config)
        ? `${config.id} is watched and may be failed over again.`
        : `${config.id} sends all of its alerts again.`,
    ],
    json: { validator: config.id, paused: false },
  };
};
