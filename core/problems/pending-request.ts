import { getDecisionCommands } from '../approvals/decision.ts';
import {
  formatRequestLine,
  isCommandLine,
  listRequestLines,
  type RequestLine,
} from '../approvals/request-lines.ts';
import type { Named } from '../config/node-names.ts';
import { getPrincipalName, type WaitingRecord } from '../safety/approval.ts';
import { formatUtc } from '../safety/time.ts';
import { endWithPeriod, formatDuration, replaceIdsWithNames } from '../format.ts';

/** A request that waits for operators, with its deadline and the commands that decide it. */
export interface PendingRequest {
  readonly purpose: WaitingRecord['purpose'];
  readonly execution: string;
  /** What happened, what will happen, the deadline and who requested it, each for a line of its own. */
  readonly lines: readonly RequestLine[];
  /** The same without the deadline, where only one line fits. */
  readonly sentence: string;
  readonly expiresAtMs: number;
  readonly deadline: string;
  readonly command: string;
  readonly deny: string;
}

const deadlineLabel = 'Deadline';
const agreed = { approval: 'Approved', attestation: 'Attested' } as const;

export const formatDeadline = (expiresAtMs: number, nowMs: number): string =>
  `Answer by ${formatUtc(expiresAtMs)}, ${formatDuration(expiresAtMs - nowMs)} from now.`;

export const describePendingRequest = (
  named: Named,
  record: WaitingRecord,
  nowMs: number,
): PendingRequest => {
  const { purpose, execution, expiresAtMs, decisions, quorum } = record;
  const { yes, no } = getDecisionCommands(record);
  const request = listRequestLines(record).map((line) => {
    if (isCommandLine(line)) return line;
    // An attester must find the machine, so its id is kept.
    const text = purpose === 'approval' ? replaceIdsWithNames(named, line.text) : line.text;
    return { ...line, text: endWithPeriod(text) };
  });
  const deadline = {
    label: deadlineLabel,
    text: `${formatUtc(expiresAtMs)}, ${formatDuration(expiresAtMs - nowMs)} from now.`,
  };
  const details = [
    { label: 'Requested by', text: `${getPrincipalName(record.requester)}.` },
    ...(quorum > 1
      ? [{ label: `${agreed[purpose]} so far`, text: `${decisions.length} of ${quorum}.` }]
      : []),
  ];
  return {
    purpose,
    execution,
    lines: [...request, deadline, ...details],
    sentence: [...request, ...details].map(formatRequestLine).join(' '),
    expiresAtMs,
    deadline: formatDeadline(expiresAtMs, nowMs),
    command: yes,
    deny: no,
  };
};

/** The request for a terminal. The deadline comes last, above the command that decides it. */
export const formatPendingRequest = ({ lines, deadline }: PendingRequest): string[] => [
  ...lines.filter(({ label }) => label !== deadlineLabel).map(formatRequestLine),
  deadline,
];
