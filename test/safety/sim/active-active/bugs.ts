import type { Plant } from './world.ts';

/** Bugs in how a signer handles the arbiter's response. The simulator must find each. */
export const plants: Readonly<Record<string, Plant>> = {
  /** Assumes that the claim in flight will win. */
  'publish-first': (claimDuty) => async (claim, signal) => {
    void claimDuty(claim, signal);
    return { outcome: 'repeat', claimed: claim.claimed };
  },
  /** Assumes that a refused claim's signature is already known. */
  'ignore-refusal': (claimDuty) => async (claim, signal) => {
    const outcome = await claimDuty(claim, signal);
    return outcome.outcome === 'refused' ? { outcome: 'repeat', claimed: claim.claimed } : outcome;
  },
  /** Assumes that its own signature of an already claimed message is equivalent. */
  'own-signature': (claimDuty) => async (claim, signal) => {
    const outcome = await claimDuty(claim, signal);
    return outcome.outcome === 'repeat' ? { outcome: 'repeat', claimed: claim.claimed } : outcome;
  },
  /** Assumes that no response only means a slow table. */
  'silence-is-consent': (claimDuty) => async (claim, signal) => {
    const outcome = await claimDuty(claim, signal);
    return outcome.outcome === 'unknown' ? { outcome: 'repeat', claimed: claim.claimed } : outcome;
  },
};
