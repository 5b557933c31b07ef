import * as z from 'zod';
import { tryParseJson } from '../parse.ts';
import type { Lease } from '../safety/lease.ts';
import { readRestartMark } from '../safety/restart.ts';
import { continuation, type Continuation } from '../safety/term-keys.ts';

/** How the lease states that a term continues the holder's previous one. */

/** @param spareClient why the holder's guard must not restart its client for the term's keys. */
export const encodeContinuation = (
  continues: Continuation | undefined,
  spareClient?: string,
): string => Buffer.from(JSON.stringify({ continues, spareClient })).toString('base64');

const sparedClient = z.object({ spareClient: z.string() });

export const parseReasonToSpare = (handover: Buffer): string | undefined =>
  tryParseJson(sparedClient, handover.toString())?.spareClient;

export const parseContinuation = (handover: Buffer): Continuation | undefined =>
  tryParseJson(continuation, handover.toString())?.continues;

/** The holder goes on from its own record. */
export const isContinued = ({ sealed }: Lease): boolean =>
  readRestartMark(sealed) !== null ||
  parseContinuation(Buffer.from(sealed?.handover ?? '', 'base64')) !== undefined;
