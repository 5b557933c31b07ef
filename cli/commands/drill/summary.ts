import { pluralize } from '../../../core/format.ts';
import { formatDowntime } from '../../../core/view/downtime.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { isSignedTwice, type Findings } from '../../operations/sandbox/chain.ts';
import type { DrillResult } from './options.ts';

/** The lines with which a local drill ends. */

const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;

/** What the chain shows. This is the drill's last line. */
export const formatFindings = (findings: Findings): string => {
  const blocks = pluralize(findings.blocks, 'block');
  if (!isSignedTwice(findings)) return `No double signing in ${blocks}.`;
  const conflicts = pluralize(findings.doubleSigned, 'conflicting signature');
  const late = pluralize(findings.late, 'signature');
  return `DOUBLE SIGNING in ${blocks}: ${conflicts}, and ${late} from amber after birch took over.`;
};

const formatTakeover = (result: DrillResult): string => {
  if (result.verdictToSignatureMs === null) {
    if (result.called === 0) return 'birch did not take over.';
    return `birch did not take over. Operators received ${pluralize(result.called, 'alert')} about it.`;
  }
  const missed = `The validator missed ${pluralize(result.findings.missed, 'block')}.`;
  return result.downMs === null ? missed : `${formatDowntime(result.downMs)} ${missed}`;
};

const formatOutcome = (result: DrillResult): string => {
  const { end, expectedEnd, totalMs } = result;
  if (result.ok) {
    const expected = end === 'SUCCEEDED' ? '' : `: this scenario is meant to end as ${end}`;
    return `The drill passed in ${formatSeconds(totalMs)}${expected}.`;
  }
  if (result.signedTwice) return 'The drill failed: both nodes signed.';
  if (end !== expectedEnd) {
    return `The drill failed: the workflow ended as ${end}, but should have ended as ${expectedEnd}.`;
  }
  return `The drill failed: the workflow ended as ${end}, but the wrong node holds the key or operators were not alerted.`;
};

export const formatSummary = (result: DrillResult): string[] => [
  '',
  ...(result.scenario === 'no-guard'
    ? [
        `This run left out the guard on purpose, to show that the drill detects double signing. The expected exit code is ${exitCodes.signedTwice}.`,
      ]
    : [formatTakeover(result), formatOutcome(result)]),
  result.sentence,
];
