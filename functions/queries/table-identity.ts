import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import type { Lease } from '../../core/safety/lease.ts';
import {
  listCountedNodes,
  checkTableIdentity,
  type TableCheck,
  type PlacedReport,
} from '../../core/safety/table-identity.ts';
import type { Sources } from './sources.ts';

/**
 * Whether every node of a validator rests on this very table: before that nobody is released in it.
 */

type TableSources = Pick<Sources, 'records' | 'tableCheck'>;

/** A report that cannot be read says nothing. @throws BatonError LeaseUnreachable. */
export const readPlaced = async (
  { records }: Pick<TableSources, 'records'>,
  { id, nodes }: ValidatorConfig,
  signal: AbortSignal,
): Promise<Readonly<Record<string, PlacedReport | undefined>>> =>
  Object.fromEntries(
    await Promise.all(
      nodes.map(async ({ id: node }) => {
        const report = await records.readPlaced(id, node, signal).catch((error: unknown) => {
          if (error instanceof BatonError && error.code === 'LeaseInvalid') return undefined;
          throw error;
        });
        return [node, report] as const;
      }),
    ),
  );

/**
 * @param of.relinquishes as `TableStanding` of core/safety/table-identity.ts says.
 * @throws BatonError LeaseUnreachable when nobody can tell.
 */
export const lookHere = async (
  deps: TableSources,
  of: { readonly config: ValidatorConfig; readonly lease: Lease; readonly relinquishes: boolean },
  signal: AbortSignal,
): Promise<TableCheck> => {
  const { config, lease, relinquishes } = of;
  const [table, reports] = await Promise.all([
    deps.tableCheck.identity(signal),
    readPlaced(deps, config, signal),
  ]);
  if (table === null) {
    throw new BatonError(
      'LeaseUnreachable',
      'DynamoDB does not tell which table this is, so nobody is released',
      {
        fix: `See that the role may call dynamodb:DescribeTable on it, then: baton failover ${config.id}`,
      },
    );
  }
  const standing = {
    validator: config.id,
    nodes: config.nodes,
    table,
    reports,
    lease,
    relinquishes,
  };
  const first = checkTableIdentity({ ...standing, adoption: undefined });
  // Only where something is in the way can an adoption say more.
  const adoption = first === null ? undefined : await deps.tableCheck.adoption(signal);
  return {
    problem: adoption === undefined ? first : checkTableIdentity({ ...standing, adoption }),
    reports: listCountedNodes({ ...standing, adoption }).map(({ id }) => reports[id]),
  };
};

/**
 * @throws BatonError TableReplaced, StaleTerm when the lease has moved on meanwhile, or
 * LeaseUnreachable.
 */
export const needHere = async (
  deps: TableSources & Pick<Sources, 'lease'>,
  of: Parameters<typeof lookHere>[1],
  signal: AbortSignal,
): Promise<TableCheck['reports']> => {
  const { problem: why, reports } = await lookHere(deps, of, signal);
  if (why === null) return reports;
  const now = await deps.lease.read(of.config.id, signal);
  // The reports were of a later term than the lease that was judged.
  if (now?.term !== of.lease.term) {
    throw new BatonError('StaleTerm', `term ${of.lease.term} of ${of.config.id} is over`, {
      fix: `baton status ${of.config.id}`,
    });
  }
  throw new BatonError('TableReplaced', why.sentence, { fix: why.next });
};
