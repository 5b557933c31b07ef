import { ConditionalCheckFailedException, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { isDeepStrictEqual } from 'node:util';
import { nodeReport, type NodeReport } from '../../../core/safety/report.ts';
import type { ReportCondition, WriteReply } from '../../../core/safety/sole-writer.ts';
import type { Item } from './batch.ts';
import {
  conditionParts,
  fromItem,
  itemKeys,
  toStoredItem,
  unreachable,
  type Condition,
  type Table,
} from './items.ts';
import { withSignal } from '../signal.ts';
import { decodeReport, encodeReport } from '../../../core/compat/stored-report.ts';

/**
 * Writes a node's report, which only its guard may do. The rule in core/safety/sole-writer.ts is
 * expressed here as a DynamoDB condition.
 */

/** A condition that matches only the report that was read. */
export const matchExactly = ({ writer, sequence }: NodeReport): ReportCondition => ({
  me: '-',
  base: { writer: writer ?? null, sequence },
});

const toCondition = ({ me, base }: ReportCondition, sequence: number): Condition => {
  const ownEarlierAttempt = '#writer = :me AND #after = :after AND #sequence < :sequence';
  const values = { ':me': me, ':after': base?.sequence ?? 0, ':sequence': sequence };
  if (base === null) return { text: `attribute_not_exists(#pk) OR (${ownEarlierAttempt})`, values };
  const writer = base.writer === null ? 'attribute_not_exists(#writer)' : '#writer = :writer';
  return {
    text: `(${writer} AND #sequence = :base) OR (${ownEarlierAttempt})`,
    values: {
      ...values,
      ':base': base.sequence,
      ...(base.writer === null ? {} : { ':writer': base.writer }),
    },
  };
};

/**
 * Sends one request. A refusal that returns exactly this item is `unknown`, because a copy of the
 * guard may have written it.
 * @throws BatonError LeaseUnreachable if there is no response, or LeaseInvalid for a malformed
 * item.
 */
export const putReport = async (
  { client, table }: Table,
  report: NodeReport,
  expected: ReportCondition | undefined,
  signal?: AbortSignal,
): Promise<WriteReply> => {
  const pk = itemKeys.node(report.validator, report.node);
  const encoded = encodeReport(report);
  const conditional =
    expected === undefined ? {} : conditionParts(toCondition(expected, report.sequence));
  const parse = (item: Item): NodeReport =>
    fromItem(item, nodeReport, pk, { validator: report.validator, node: report.node });
  try {
    const { Attributes: before } = await client.send(
      new PutItemCommand({
        TableName: table,
        Item: toStoredItem(encoded, pk),
        ...conditional,
        ReturnValues: 'ALL_OLD',
      }),
      withSignal(signal),
    );
    return { outcome: 'done', rival: before?.['rival']?.S ?? null };
  } catch (cause) {
    if (!(cause instanceof ConditionalCheckFailedException)) {
      throw unreachable(`write ${pk}`, cause);
    }
    const found = cause.Item && parse(cause.Item);
    const { rival: _, ...storedReport } = found ?? {};
    return isDeepStrictEqual(storedReport, encoded)
      ? { outcome: 'unknown' }
      : { outcome: 'refused', found: found && decodeReport(found) };
  }
};
