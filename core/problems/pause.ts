import type { Pause } from '../failover/limits/pause.ts';
import { getPrincipalName } from '../safety/approval.ts';
import { formatUtc } from '../safety/time.ts';

export const formatPauseEnd = ({ untilMs }: Pick<Pause, 'untilMs'>): string =>
  untilMs === undefined ? 'until resume' : `until ${formatUtc(untilMs)}`;

/** Completes "VALIDATOR is …". */
export const describePause = (pause: Pause): string =>
  `paused by ${getPrincipalName(pause.by)} ${formatPauseEnd(pause)}: ${pause.reason}`;
