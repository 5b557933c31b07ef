import type { Attempt } from '../failover/attempts.ts';
import { personOf } from '../safety/approval.ts';
import { asSentence, spanOf } from './words.ts';

/** One attempt in words: who asked, who answered, how it ended, and how long nobody signed. */
export const attemptLines = ({ askedBy, reason, end }: Attempt): string[] => [
  asSentence(`Asked by ${personOf(askedBy)}: ${reason}`),
  ...(end?.answeredBy.length ? [`Answered by ${end.answeredBy.join(', ')}.`] : []),
  ...(end ? [end.what] : []),
  ...(end && end.downMs !== null ? [`Without a signature by then: ${spanOf(end.downMs)}.`] : []),
];
