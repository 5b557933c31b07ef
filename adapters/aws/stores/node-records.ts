import * as z from 'zod';
import {
  quarantine,
  quarantineNotes,
  type Quarantine,
  type QuarantineNotes,
} from '../../../core/failover/fencing/quarantine.ts';
import { isReportedAs } from '../../../core/guard/builds.ts';
import { clientInfo, type ClientInfo } from '../../../core/guard/client.ts';
import { companionStates, type CompanionState } from '../../../core/guard/companions.ts';
import { guardFacts, type GuardFacts } from '../../../core/guard/facts.ts';
import { keyFiles, type KeyFiles } from '../../../core/guard/key-files.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import { nodeReport, type NodeReport } from '../../../core/safety/report.ts';
import type { ReportCondition, WriteReply } from '../../../core/safety/sole-writer.ts';
import {
  tableClaim,
  type ReportWithTable,
  type TableClaim,
} from '../../../core/safety/table-identity.ts';
import { watermark } from '../../../core/safety/watermark.ts';
import { itemKeys, noLaterTerm, putIf, putItem, readParsed, type Table } from './items.ts';
import { matchExactly, putReport } from './report.ts';
import { decodeReport } from '../../../core/compat/stored-report.ts';

const clientItem = z.strictObject({ client: clientInfo });
/** The attribute has this name because a node's policy lists the names that it may write. */
const keyFilesItem = z.object({ client: keyFiles });
/** `build` is that of its guard, because one that is rolled back leaves the item behind. */
const factsItem = z.object({ client: guardFacts, build: z.string() });
const companionsItem = z.object({ client: companionStates });
/** `sequence` is that of the report with which the guard responded to a wake-up signal. */
const lastDutyItem = z.object({ client: z.object({ sequence: z.number(), watermark }) });
type LastDuty = z.infer<typeof lastDutyItem>['client'];

const lastDutyKey = (validator: ValidatorId, node: NodeId): string =>
  `${itemKeys.node(validator, node)}#duty`;

const companionsKey = (validator: ValidatorId, node: NodeId): string =>
  `${itemKeys.node(validator, node)}#companions`;

const notesKey = (validator: ValidatorId, node: NodeId): string =>
  `${itemKeys.quarantine(validator, node)}#notes`;

type NodeKey = Pick<NodeReport, 'validator' | 'node'>;

const readReport = async (
  table: Table,
  key: NodeKey,
  signal?: AbortSignal,
): Promise<NodeReport | undefined> => {
  const pk = itemKeys.node(key.validator, key.node);
  const stored = await readParsed(table, pk, nodeReport, signal, key);
  return stored && decodeReport(stored);
};

/** The items about one node: what its guard reports, and whether it is quarantined. */
export const nodeRecords = (table: Table) => ({
  readReport(
    validator: ValidatorId,
    node: NodeId,
    signal?: AbortSignal,
  ): Promise<NodeReport | undefined> {
    return readReport(table, { validator, node }, signal);
  },

  /**
   * The report, with the table that its guard uses. The table claim is read first, so the report
   * includes every term that the guard relinquished before it made that claim.
   */
  async readPlaced(
    validator: ValidatorId,
    node: NodeId,
    signal?: AbortSignal,
  ): Promise<ReportWithTable | undefined> {
    const claim = await readParsed(table, itemKeys.rest(validator, node), tableClaim, signal);
    const report = await readReport(table, { validator, node }, signal);
    return report && claim ? { ...report, rest: claim } : report;
  },

  /** @param expected the report that it may replace; unconditional if omitted. */
  writeReport(
    report: NodeReport,
    expected?: ReportCondition,
    signal?: AbortSignal,
  ): Promise<WriteReply> {
    return putReport(table, report, expected, signal);
  },

  /**
   * Records in a report that a second guard wants to write it. The first guard finds out with its
   * next write. Returns false if the report has changed since it was read.
   */
  async markRival(report: NodeReport, rival: string, signal?: AbortSignal): Promise<boolean> {
    const { outcome } = await putReport(table, { ...report, rival }, matchExactly(report), signal);
    return outcome !== 'refused';
  },

  async writeRest(
    { validator, node }: NodeKey,
    claim: TableClaim,
    signal?: AbortSignal,
  ): Promise<void> {
    await putItem(table, itemKeys.rest(validator, node), claim, null, signal);
  },

  async readClient(
    validator: ValidatorId,
    node: NodeId,
    signal?: AbortSignal,
  ): Promise<ClientInfo | undefined> {
    return (await readParsed(table, itemKeys.client(validator, node), clientItem, signal))?.client;
  },

  /** A separate item, because a guard that was rolled back rejects a report with unknown fields. */
  async writeClient(
    { validator, node }: NodeKey,
    client: ClientInfo,
    signal?: AbortSignal,
  ): Promise<void> {
    await putItem(table, itemKeys.client(validator, node), { client }, null, signal);
  },

  /** The facts of the guard that wrote this report. An earlier release has none. */
  async readFacts(
    { validator, node, build }: NodeReport,
    signal?: AbortSignal,
  ): Promise<GuardFacts> {
    const stored = await readParsed(table, itemKeys.facts(validator, node), factsItem, signal);
    return stored && isReportedAs(stored.build, build) ? stored.client : {};
  },

  async writeFacts(
    { validator, node, build }: NodeKey & Pick<NodeReport, 'build'>,
    facts: GuardFacts,
    signal?: AbortSignal,
  ): Promise<void> {
    await putItem(table, itemKeys.facts(validator, node), { client: facts, build }, null, signal);
  },

  async readKeyFiles(
    validator: ValidatorId,
    node: NodeId,
    signal?: AbortSignal,
  ): Promise<KeyFiles | undefined> {
    const pk = itemKeys.keyFiles(validator, node);
    return (await readParsed(table, pk, keyFilesItem, signal))?.client;
  },

  /** A separate item, because released commands reject a client item with unknown fields. */
  async writeKeyFiles(
    { validator, node }: NodeKey,
    found: KeyFiles,
    signal?: AbortSignal,
  ): Promise<void> {
    await putItem(table, itemKeys.keyFiles(validator, node), { client: found }, null, signal);
  },

  async readCompanions(
    validator: ValidatorId,
    node: NodeId,
    signal?: AbortSignal,
  ): Promise<readonly CompanionState[] | undefined> {
    return (await readParsed(table, companionsKey(validator, node), companionsItem, signal))
      ?.client;
  },

  /** Not the report's `distress`, which would count against the node in a failover. */
  async writeCompanions(
    { validator, node }: NodeKey,
    states: readonly CompanionState[],
    signal?: AbortSignal,
  ): Promise<void> {
    await putItem(table, companionsKey(validator, node), { client: states }, null, signal);
  },

  async readLastDuty(
    validator: ValidatorId,
    node: NodeId,
    signal?: AbortSignal,
  ): Promise<LastDuty | undefined> {
    return (await readParsed(table, lastDutyKey(validator, node), lastDutyItem, signal))?.client;
  },

  /** A separate item, because released functions reject a report with unknown fields. */
  async writeLastDuty(
    { validator, node, sequence }: NodeKey & Pick<NodeReport, 'sequence'>,
    duty: LastDuty['watermark'],
    signal?: AbortSignal,
  ): Promise<void> {
    const client = { sequence, watermark: duty };
    await putItem(table, lastDutyKey(validator, node), { client }, null, signal);
  },

  readQuarantine(
    validator: ValidatorId,
    node: NodeId,
    signal?: AbortSignal,
  ): Promise<Quarantine | undefined> {
    return readParsed(table, itemKeys.quarantine(validator, node), quarantine, signal);
  },

  readQuarantineNotes(
    validator: ValidatorId,
    node: NodeId,
    signal?: AbortSignal,
  ): Promise<QuarantineNotes | undefined> {
    return readParsed(table, notesKey(validator, node), quarantineNotes, signal);
  },

  async writeQuarantineNotes(
    validator: ValidatorId,
    node: NodeId,
    notes: QuarantineNotes,
    signal?: AbortSignal,
  ): Promise<void> {
    await putItem(table, notesKey(validator, node), notes, null, signal);
  },

  /** Returns false if the node has been fenced in a later term. */
  writeQuarantine(
    validator: ValidatorId,
    node: NodeId,
    record: Quarantine,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const pk = itemKeys.quarantine(validator, node);
    return putIf(table, pk, record, noLaterTerm(record.term), signal);
  },
});
