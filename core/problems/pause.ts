import type { Pause } from '../failover/limits/pause.ts';
import { getPrincipalName } from '../safety/approval.ts';
import { formatUtc } from '../safety/time.ts';
import type { Finding } from './problem.ts';

export const formatPauseEnd = ({ untilMs }: Pick<Pause, 'untilMs'>): string =>
  untilMs === undefined ? 'until resume' : `until ${formatUtc(untilMs)}`;

/** Completes "VALIDATOR is …". */
export const describePause = (pause: Pause): string =>
  `paused by ${getPrincipalName(pause.by)} ${formatPauseEnd(pause)}: ${pause.reason}`;

export const getPauseEndMs = ({ untilMs = Infinity }: Pause): number => untilMs;

export const toPauseFinding = (validator: string, pause: Pause): Finding => ({
  code: 'Paused',
  level: 'note',
  text: `Paused ${formatPauseEnd(pause)} by ${getPrincipalName(pause.by)}: ${pause.reason}`,
  command: `baton resume ${validator}`,
});
