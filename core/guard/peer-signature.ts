import { canonicalJson } from '../canonical.ts';
import type { PromiseRequest, PromiseResponse } from '../safety/peer-promises.ts';

/** What guards sign when they exchange a promise. */

/** The signed text covers the purpose, the connection's challenge and the whole message. */
export const signedText = (
  purpose: 'question' | 'answer',
  challenge: string,
  message: PromiseRequest | PromiseResponse,
): string => canonicalJson(['baton', purpose, challenge, message]);
