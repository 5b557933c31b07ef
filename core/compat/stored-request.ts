import type { RequestText } from '../request-text.ts';
import { toOneLine } from '../safety/text.ts';

/**
 * The stored form of a request's parts. The record cannot gain a field, because earlier releases
 * reject it and IAM policies list its attributes. So the parts share `sentence`, each after a marker.
 * Release 0.3.0 writes and parses these markers in this order: they are a format, and cannot change.
 */

const markers = {
  effect: 'What will happen',
  // Releases before 0.5.0 show this as the end of the effect.
  fence: 'Fence command',
  powerCut: 'Power cut',
  risk: 'Risk',
  moves: 'Moves',
  approvers: 'Approvals needed',
  cause: 'What happened',
} as const satisfies Record<keyof RequestText, string>;

const requestParts = Object.keys(markers) as (keyof RequestText)[];

export const joinRequestText = (text: RequestText): string =>
  requestParts
    .flatMap((part) => (text[part] ? [`${markers[part]}: ${toOneLine(text[part])}`] : []))
    .join(' ');

/** The parts of a request's text, or null if an earlier release wrote it as one paragraph. */
export const parseRequestText = (sentence: string): RequestText | null => {
  const [, ...optional] = requestParts;
  const rest = optional.map((part) => `(?: ${markers[part]}: (?<${part}>.*?))?`).join('');
  const pattern = new RegExp(`^${markers.effect}: (?<effect>.*?)${rest}$`, 's');
  const { effect, ...parts } = pattern.exec(sentence)?.groups ?? {};
  return effect === undefined ? null : { effect, ...parts };
};
