import * as z from 'zod';
import { nodeId, term, validatorId } from './ids.ts';
import { toOneLine } from './text.ts';
import { ceiling, watermark } from './watermark.ts';

/** 16 KB in base64. */
const handoverBytes = z.base64().max(21_848);

/**
 * The status that a guard publishes in its node's own item, which only that node may write. It
 * describes the guard, and never changes the lease.
 */
export const nodeReport = z.strictObject({
  validator: validatorId,
  node: nodeId,
  /**
   * Increases with every write. Two reads with different values prove that the guard was alive in
   * between.
   */
  sequence: z.number().int().min(0),
  /** A random id of the guard process that wrote this report (sole-writer.ts). */
  writer: z
    .string()
    .regex(/^[a-f0-9]{32}$/, 'expected 32 hex digits')
    .optional(),
  /** The `sequence` of the last report that this writer had acknowledged or took over, or 0. */
  after: z.number().int().min(0).optional(),
  /** The id of another guard with this node's identity, whose write was refused. */
  rival: z
    .string()
    .regex(/^[a-f0-9]{32}$/, 'expected 32 hex digits')
    .optional(),
  /**
   * The term for which the guard declared `armed` and `leaseMs`, before it opened the gate. They
   * are fixed for that whole term.
   */
  armedTerm: term.optional(),
  /** True if the guard stops signing when it cannot read the lease. */
  armed: z.boolean(),
  leaseMs: z.number().int().min(1).max(600_000),
  /**
   * Policy `ask`: an armed guard keeps signing without the lease while all of these peers promise
   * not to take over. Fixed for the whole term, like `armed`.
   */
  asks: z.array(nodeId).min(1).max(19).optional(),
  /**
   * Whether this node may have an unexpired promise to the holder of a term below `floor`. Once
   * false, it stays false for that value of `floor`. Absent means unknown: the guard's policy is not
   * `ask`, or a copy of its machine may be giving promises.
   */
  promised: z.boolean().optional(),
  /**
   * Ethereum: set only while the chain justifies no new epoch. Each report repeats it or withdraws
   * it.
   */
  ceiling: ceiling.optional(),
  /** Whether the gate was open when this report was written. */
  signing: z.boolean(),
  /** The highest term that the guard has seen. Despite its stored name, this is not a watermark. */
  floor: z.number().int().min(0),
  synced: z.boolean(),
  /** The chain's height or slot as the node sees it, or null if unknown. */
  height: z.number().int().min(0).nullable(),
  build: z.string().overwrite(toOneLine).max(80),
  /** The problem that the guard currently reports, as `Code: message`, or null. */
  distress: z.string().overwrite(toOneLine).max(500).nullable(),
  diskFreeBytes: z.number().min(0).nullable(),
  /**
   * The term for which the guard closed the gate, verified that the validator cannot sign, and
   * wiped the key.
   */
  relinquished: z
    .strictObject({
      term,
      watermark: watermark.nullable(),
      /**
       * The validator daemon's own record of what it signed, and the term in which it signed, for
       * the next holder.
       */
      handover: z.strictObject({ term, bytes: handoverBytes }).optional(),
    })
    .optional(),
});

/**
 * How a validator is down.
 * - `interrupted`: it was stopped on request, as in a reboot, or has crashed for the first time.
 * - `crash-loop`: a restart has not helped.
 * - `dead`: the same, and the guard is certain that it does not sign.
 */
export const downKind = z.enum(['interrupted', 'crash-loop', 'dead', 'other']);
export type DownKind = z.infer<typeof downKind>;

export type NodeReport = z.infer<typeof nodeReport> & {
  /** Set with the distress `ValidatorDown`. core/compat/stored-report.ts has its stored form. */
  downKind?: DownKind | undefined;
};

/** True if the guard has declared that it stops at its deadline, whatever its peers promise. */
export const stopsWithoutTable = ({ armed, asks }: NodeReport): boolean =>
  armed && asks === undefined;

/**
 * Returns the record that the fenced holder handed over, if it relinquished the current term and
 * the record is from the term in which it held the key. An older record is ignored, because it
 * would lack the votes cast since.
 */
export const getHandover = (
  report: NodeReport | undefined,
  lease: { readonly holder: string; readonly term: number; readonly releasedTerm: number },
): string | undefined => {
  const relinquished = report?.node === lease.holder ? report.relinquished : undefined;
  return relinquished?.term === lease.term && relinquished.handover?.term === lease.releasedTerm
    ? relinquished.handover.bytes
    : undefined;
};

/** Whether the guard has given up this term. It never signs in it again. */
export const hasGivenUp = (report: NodeReport | undefined, { term }: { term: number }): boolean =>
  (report?.relinquished?.term ?? 0) >= term;
