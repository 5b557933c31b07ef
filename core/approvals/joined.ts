import type { WaitingRecord } from '../safety/approval.ts';

/**
 * The validators of a lost machine share one announced request. Each of the others that waits has a
 * request of its own that *joins* it: nobody is notified of that one, and an answer to it counts for
 * the announced one. Its id shows this, because IAM limits which fields most readers may see.
 */

const joinedPrefix = '0'.repeat(12);

export const toJoinedId = (id: string): string => joinedPrefix + id.slice(joinedPrefix.length);

export const isAnnounced = ({ id }: Pick<WaitingRecord, 'id'>): boolean =>
  !id.startsWith(joinedPrefix);
