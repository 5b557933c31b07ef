import { toOneLine } from './safety/text.ts';

/**
 * What approvers read, in parts. A stored request cannot gain a field, so the parts are joined into
 * its `sentence`, each after its label. Every release can show that text as it is.
 */

export interface RequestText {
  /** What Baton does once the request is approved. */
  readonly effect: string;
  readonly powerCut?: string | undefined;
  readonly risk?: string | undefined;
  readonly moves?: string | undefined;
  /** Who must approve, if the validators of a list have different policies. */
  readonly approvers?: string | undefined;
  /** The only part that quotes operators and nodes. It is stored last, so it cannot forge another. */
  readonly cause?: string | undefined;
}

/** In the stored order. */
export const requestLabels = {
  effect: 'What will happen',
  powerCut: 'Power cut',
  risk: 'Risk',
  moves: 'Moves',
  approvers: 'Approvals needed',
  cause: 'What happened',
} as const satisfies Record<keyof RequestText, string>;

export const requestParts = Object.keys(requestLabels) as (keyof RequestText)[];

export const maxRequestLength = 2_000;

export const noPowerCut = 'None.';

export const joinRequestText = (text: RequestText): string =>
  requestParts
    .flatMap((part) => (text[part] ? [`${requestLabels[part]}: ${toOneLine(text[part])}`] : []))
    .join(' ');
