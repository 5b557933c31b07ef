import type * as z from 'zod';
import { maxDistressLength } from '../guard/distress.ts';
import { downKind, type nodeReport, type NodeReport } from '../safety/report.ts';
import { releasedUnitDead, reportsDistress } from './legacy-text.ts';

/**
 * The stored form of a report's `downKind`. The item cannot gain an attribute, because the first
 * release rejects it and the nodes' IAM policy lists them. A second item could disagree with the
 * report. So the kind is a tag at the end of `distress`, which earlier releases take for text.
 */

type StoredReport = z.infer<typeof nodeReport>;

const tagPattern = / \[kind=([a-z-]+)\]$/;

export const encodeReport = ({ downKind: kind, ...report }: NodeReport): StoredReport => {
  const { distress } = report;
  if (kind === undefined || distress === null) return report;
  if (kind === 'dead' && distress === releasedUnitDead) return report;
  const tag = ` [kind=${kind}]`;
  return {
    ...report,
    distress: distress.slice(0, maxDistressLength - tag.length).toWellFormed() + tag,
  };
};

/** A kind that only a later release knows counts as `other`. */
export const decodeReport = (stored: StoredReport): NodeReport => {
  const tag = tagPattern.exec(stored.distress ?? '');
  if (!tag || !reportsDistress(stored, 'ValidatorDown')) return stored;
  return {
    ...stored,
    distress: tag.input.slice(0, tag.index),
    downKind: downKind.safeParse(tag[1]).data ?? 'other',
  };
};
