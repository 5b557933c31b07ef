import { describeObstacle } from './obstacles/describe.ts';
import type { ObstacleCode } from './obstacles/obstacle.ts';
import type { CouldMove } from './could-move.ts';
import type { StatusFinding } from './findings.ts';
import type { ValidatorSnapshot } from './snapshot.ts';

/** The obstacles of the last survey, in the words of their notices. */

export interface ObstacleView {
  readonly code: ObstacleCode;
  readonly node: string | null;
  readonly blocks: boolean;
  readonly text: string;
  readonly command: string;
  readonly sinceMs: number;
}

/** A view predicts these from the table, so it shows their beginning and their end at once. */
const predictedCodes: readonly ObstacleCode[] = [
  'FleetFrozen',
  'Paused',
  'OwnKey',
  'StandbyNotReady',
  'MemberNotSigning',
  'NoProof',
];

/** Those that operators have been notified of. */
export const listObstacles = ({
  validator,
  obstacles = [],
}: Pick<ValidatorSnapshot, 'validator' | 'obstacles'>): ObstacleView[] =>
  obstacles
    .filter(({ sent }) => sent !== undefined)
    .map((obstacle) => {
      const { code, node = null, sinceMs } = obstacle;
      const { blocks, text, command } = describeObstacle(validator, obstacle);
      return { code, node, blocks, text: `${validator} ${text}`, command, sinceMs };
    });

/** Adds what only the survey can see to a view's own prediction. */
export const applyObstacles = (
  predicted: CouldMove,
  obstacles: readonly ObstacleView[],
): CouldMove => {
  const blocker = obstacles.find(({ code, blocks }) => blocks && !predictedCodes.includes(code));
  if (!blocker || predicted.answer === 'no') return predicted;
  return { answer: 'no', reason: blocker.text, next: blocker.command };
};

export const listObstacleFindings = (obstacles: readonly ObstacleView[]): StatusFinding[] =>
  obstacles.map(({ code, text, command }) => ({
    level: code === 'CustodyKeyDeleted' ? 'act' : 'look',
    concern: 'not ready to fail over',
    text,
    command,
  }));
