import { canonicalJson } from '../canonical.ts';
import type { PromiseRequest, PromiseResponse } from '../safety/peer-promises.ts';

/** What two guards sign when one asks the other for a promise. */

/**
 * The text that is signed: the purpose, the challenge of this connection, and everything that is
 * said.
 */
export const signedText = (
  purpose: 'question' | 'answer',
  challenge: string,
  said: PromiseRequest | PromiseResponse,
): string => canonicalJson(['baton', purpose, challenge, said]);
