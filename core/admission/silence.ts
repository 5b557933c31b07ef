import type { NodeReport } from '../safety/report.ts';
import { covers, type Watermark } from '../safety/watermark.ts';
import type { Baselines, SigningCheck } from '../watch/still-signing.ts';

/** Whether the chain shows that a key is silent, or that only its holder signs. */

export interface VantageSilence {
  readonly vantage: string;
  readonly state: 'signs' | 'silent' | 'pending' | 'unknown';
  readonly reason: string;
}

/** One signature outweighs any silence, and silence needs a majority of the vantages. */
export const combineVantages = (results: readonly VantageSilence[]): SigningCheck => {
  const signing = results.find(({ state }) => state === 'signs');
  if (signing) {
    const sentence = `${signing.vantage}: ${signing.reason} Every key must miss an attestation first, which takes up to two epochs.`;
    return { state: 'signs', sentence };
  }
  const sentence = results.map(({ vantage, reason }) => `${vantage}: ${reason}`).join(' ');
  const isMajority = (...states: VantageSilence['state'][]): boolean =>
    2 * results.filter(({ state }) => states.includes(state)).length > results.length;
  if (isMajority('silent')) return { state: 'stopped', sentence };
  return { state: isMajority('silent', 'pending') ? 'open' : 'unseen', sentence };
};

/** On a halted chain the period would never pass. */
export const needsDutyPeriod = ({ state }: SigningCheck): boolean =>
  state !== 'signs' && state !== 'still';

/** @param signed whether the last `period` slots hold a vote, or null if that is unknown. */
export const addDutyPeriod = (
  probed: SigningCheck,
  period: number,
  signed: boolean | null,
): SigningCheck => {
  if (signed === true) {
    return { state: 'signs', sentence: `The chain shows a vote in its last ${period} slots.` };
  }
  if (signed === false || probed.state !== 'stopped') return probed;
  return { state: 'unseen', sentence: `Too few vantages show its last ${period} slots.` };
};

export const getLastSigned = (compared: Baselines): number | null => {
  const heights = Object.values(compared)
    .filter(({ memory }) => memory.observation === 'signing')
    .flatMap(({ memory }) => memory.lastSigned ?? memory.head ?? []);
  return heights.length === 0 ? null : Math.max(...heights);
};

export const getHealthyHeight = ({ distress, synced, height }: NodeReport): number | null =>
  distress === null && synced ? height : null;

/** The signer is still at its starting watermark. */
export const hasSignedNothing = (start: Watermark | undefined, lastDuty: Watermark): boolean =>
  start?.kind === lastDuty.kind && covers(start, lastDuty);
