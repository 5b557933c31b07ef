import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { findVoidNodes } from '../../core/compat/legacy-text.ts';
import { checkSoleArbiter, type MemberTableStatus } from '../../core/safety/member-table.ts';
import type { TableFacts } from '../../core/safety/table-identity.ts';
import { durationMs } from '../../core/safety/time.ts';
import { readPlacedReports } from '../../functions/queries/table-identity.ts';
import type { Context } from './context.ts';

type TableContext = Pick<Context, 'tableCheck' | 'records' | 'clock'>;

const readMs = durationMs(10_000);

/** @throws BatonError LeaseUnreachable. */
export const requireIdentity = async (context: TableContext): Promise<TableFacts> => {
  const facts = await context.tableCheck.identity(context.clock.timeout(readMs));
  if (facts) return facts;
  throw new BatonError('LeaseUnreachable', 'DynamoDB did not report the id of the table', {
    fix: 'Check that you may call dynamodb:DescribeTable on it, then run it again.',
  });
};

/**
 * Active-active: call this before adding a member or relying on the arbiter's watermark.
 * @throws BatonError TableReplaced if the arbiter may have missed duties or a member may use
 * another table; LeaseUnreachable if that is unknown.
 */
export const requireAdoptedTable = async (
  context: TableContext,
  config: ValidatorConfig,
): Promise<MemberTableStatus> => {
  const table = await requireIdentity(context);
  const signal = context.clock.timeout(readMs);
  const [adoption, reports] = await Promise.all([
    context.tableCheck.adoption(signal),
    readPlacedReports(context, config, signal),
  ]);
  const status = {
    validator: config.id,
    nodes: config.nodes,
    table,
    adoption,
    reports,
    voidNodes: findVoidNodes(reports),
  };
  const refusal = checkSoleArbiter(status);
  if (refusal === null) return status;
  throw new BatonError('TableReplaced', refusal.sentence, { fix: refusal.next });
};
