import { describeOrigin, splitObstacles, type DrainView } from '../../../core/view/drains.ts';
import { formatNext, pluralize } from '../../../core/format.ts';
import type { JsonOutput } from '../../io/output.ts';
import type { statusJson } from './json.ts';

type DrainJson = NonNullable<
  Extract<JsonOutput<typeof statusJson>, { validators: unknown }>['drains']
>[number];

const maxObstacles = 5;

const formatDrain = (drain: DrainView): string[] => {
  const obstacles = splitObstacles(drain.obstacles).others;
  return [
    drain.headline,
    ...drain.notes.map((note) => `  ${note}`),
    `  ${describeOrigin(drain)}`,
    ...obstacles
      .slice(0, maxObstacles)
      .flatMap(({ message, next }) => [`  ${message}`, formatNext(next, { indent: 4 })]),
    ...(obstacles.length > maxObstacles
      ? [`  and ${pluralize(obstacles.length - maxObstacles, 'more obstacle')}`]
      : []),
    ...drain.commands.map(({ what, command }) => `  to ${what}: ${command}`),
  ];
};

export const formatDrains = (drains: readonly DrainView[] | null): string[] =>
  drains === null
    ? ['', 'The drained machines cannot be read.', formatNext('baton status --verbose')]
    : drains.flatMap((drain) => ['', ...formatDrain(drain)]);

export const toDrainJson = (drain: DrainView): DrainJson => {
  const { id, kind, machines, state, by, reason, atMs, progress } = drain;
  const obstacles = drain.obstacles.map(({ code, validator = null, message, next }) => ({
    code,
    validator,
    message,
    next,
  }));
  const safeToReboot = state === 'safe';
  return { id, kind, machines, state, safeToReboot, by, reason, atMs, progress, obstacles };
};
