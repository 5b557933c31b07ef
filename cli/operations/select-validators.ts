import { mapAll } from '../../adapters/os/map-concurrently.ts';
import { parseLabel } from '../../core/config/placement.ts';
import { BatonError } from '../../core/errors.ts';
import { listValidatorsOn, selectMachines } from '../../core/failover/placement/machines.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { listMonitored, listWithNodes } from '../../functions/queries/monitored.ts';
import { requireAnyConfig, requireNodesConfig } from '../../functions/queries/validator.ts';
import { parseValidator, type Context } from './context.ts';

export interface SelectOptions {
  readonly label?: readonly string[];
  readonly all?: boolean;
}

const maxConcurrentReads = 20;

const listAll = async (context: Context): Promise<ValidatorId[]> => {
  const fleet = await context.records.readFleet();
  return [...fleet, ...(await listMonitored(context, fleet))];
};

/** Holders and standbys both count, so that a label selects the same validators after a move. */
export const selectLabelled = (
  fleet: Parameters<typeof selectMachines>[0],
  labels: readonly string[],
): ValidatorId[] => listValidatorsOn(selectMachines(fleet, { labels: labels.map(parseLabel) }));

const listLabelled = async (
  context: Context,
  labels: readonly string[],
): Promise<ValidatorId[]> => {
  const fleet = await mapAll(
    await listWithNodes(context),
    maxConcurrentReads,
    async (id) => (await requireNodesConfig(context, id)).config,
  );
  return selectLabelled(fleet, labels);
};

/**
 * The validators that a command names, or selects with `--label` or `--all`, each once.
 * @throws BatonError InputInvalid or ValidatorUnknown.
 */
export const selectValidators = async (
  context: Context,
  command: string,
  names: readonly string[],
  { label = [], all = false }: SelectOptions,
): Promise<ValidatorId[]> => {
  const ways = [names.length > 0, label.length > 0, all].filter(Boolean).length;
  if (ways !== 1) {
    const message = `give either validators, --label or --all${ways > 1 ? ', not several of them' : ''}`;
    throw new BatonError('InputInvalid', message, {
      fix: `baton ${command} VALIDATOR...   or: baton ${command} --label KEY=VALUE   or: baton ${command} --all`,
    });
  }
  if (all) return listAll(context);
  if (label.length > 0) return listLabelled(context, label);
  const ids = [...new Set(names.map((name) => parseValidator(name)))];
  await mapAll(ids, maxConcurrentReads, (id) => requireAnyConfig(context, id));
  return ids;
};
