import { parseRequestText } from '../compat/stored-request.ts';
import type { WaitingRecord } from '../safety/approval.ts';
import { falseAttestationWarning } from '../watch/still-signing.ts';
import { requestLabels, type RequestText } from '../request-text.ts';

export interface RequestLine {
  readonly label: string;
  readonly text: string;
}

const displayOrder: readonly (keyof RequestText)[] = [
  'cause',
  'effect',
  'fence',
  'moves',
  'powerCut',
  'risk',
  'approvers',
];

/**
 * What a request covers, as every interface shows it. The lines come from the stored record alone,
 * so they cannot differ from what an approval applies to.
 */
export const listRequestLines = ({
  purpose,
  sentence,
}: Pick<WaitingRecord, 'purpose' | 'sentence'>): RequestLine[] => {
  const parts = parseRequestText(sentence);
  const lines = parts
    ? displayOrder.flatMap((part) =>
        parts[part] ? [{ label: requestLabels[part], text: parts[part] }] : [],
      )
    : [{ label: 'Request', text: sentence }];
  return purpose === 'attestation'
    ? [...lines, { label: requestLabels.risk, text: falseAttestationWarning }]
    : lines;
};

/** A command must not be shortened or punctuated. */
export const isCommandLine = ({ label }: RequestLine): boolean => label === requestLabels.fence;

export const formatRequestLine = ({ label, text }: RequestLine): string => `${label}: ${text}`;
