import { tryParseJson } from '../parse.ts';
import type { Lease } from '../safety/lease.ts';
import { continuation, type Continuation } from '../safety/term-keys.ts';

/** How the lease states that a term continues the holder's previous one. */

export const encodeContinuation = (continues: Continuation): string =>
  Buffer.from(JSON.stringify({ continues })).toString('base64');

export const parseContinuation = (handover: Buffer): Continuation | undefined =>
  tryParseJson(continuation, handover.toString())?.continues;

export const isContinued = ({ sealed }: Lease): boolean =>
  parseContinuation(Buffer.from(sealed?.handover ?? '', 'base64')) !== undefined;
