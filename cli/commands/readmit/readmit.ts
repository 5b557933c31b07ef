import { BatonError } from '../../../core/errors.ts';
import { isQuarantined } from '../../../core/failover/fencing/quarantine.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import { parseValidator, parseFreeText, type Context } from '../../operations/context.ts';
import type { CommandResult } from '../../io/output.ts';
import type { readmitJson } from './json.ts';

/**
 * `baton readmit`: an operator declares a fenced node healthy, which makes it a candidate again. It
 * does not unmask the validator's unit on the machine.
 */
export const readmit = async (
  context: Context,
  name: string,
  nodeName: string,
  options: { readonly reason: string },
): Promise<CommandResult<typeof readmitJson>> => {
  const { config } = await requireConfig(context, parseValidator(name));
  const node = config.nodes.find(
    (candidate) => candidate.name === nodeName || candidate.id === nodeName,
  );
  if (!node) {
    throw new BatonError('HolderUnknown', `${nodeName} is not a node of ${config.id}`, {
      field: 'NODE',
      fix: `baton status ${config.id}`,
    });
  }
  const reason = parseFreeText(options.reason, '--reason');
  const record = await context.records.readQuarantine(config.id, node.id);
  if (record === undefined || !isQuarantined(record)) {
    return {
      lines: [`${node.name} is not in quarantine.`],
      json: { validator: config.id, node: node.id, readmitted: false },
    };
  }
  const by = await context.whoAmI();
  const ended = { by, reason, atMs: context.clock.epochMs() };
  if (!(await context.records.writeQuarantine(config.id, node.id, { ...record, ended }))) {
    throw new BatonError('StaleTerm', `${node.name} was fenced again in the meantime`, {
      reason: 'ConcurrentChange',
      fix: `baton status ${config.id}`,
    });
  }
  return {
    lines: [`${node.name} may take over for ${config.id} again: ${reason}`],
    next: `baton doctor ${config.id}`,
    json: { validator: config.id, node: node.id, readmitted: true },
  };
};
