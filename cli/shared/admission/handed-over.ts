import { reportsDistress } from '../../../core/compat/legacy-text.ts';
import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { formatInstallerCommand } from '../../../core/guard/key-files.ts';
import type { Context } from '../context.ts';

/**
 * A silent chain does not show that a stopped validator has given up its key. Its guard does, so no
 * enrolment passes while a node could start again on its own.
 */

export interface OwnKeyNode {
  readonly node: NodeConfig;
  /** `reversible`: it has handed over, but `--hand-back` would make it sign beside the holder. */
  readonly state: 'pending' | 'reversible';
  /** The command that hands it over. */
  readonly command: string;
}

export const listOwnKeyNodes = async (
  { records }: Pick<Context, 'records'>,
  config: ValidatorConfig,
): Promise<OwnKeyNode[]> => {
  const results = config.nodes.map(async (node): Promise<OwnKeyNode[]> => {
    const report = await records.readReport(config.id, node.id);
    const found = await records.readKeyFiles(config.id, node.id);
    const target = { validator: config.id, unit: found?.unit ?? 'NAME.service' };
    const command = formatInstallerCommand(target, '--hand-over');
    if (reportsDistress(report, 'OwnKey')) return [{ node, state: 'pending', command }];
    // The key files are reported a little later than the hand-over. The holder need not wait for
    // them, because its guard opens nothing once it has handed back.
    const state = node.name === config.holder ? 'none' : (found?.handOver ?? 'none');
    return state === 'none' ? [] : [{ node, state, command }];
  });
  return (await Promise.all(results)).flat();
};

/** @throws BatonError StillInUse. */
export const requireHandedOver = async (
  context: Pick<Context, 'records'>,
  config: ValidatorConfig,
): Promise<void> => {
  const [first] = await listOwnKeyNodes(context, config);
  if (!first) return;
  const { name } = first.node;
  if (first.state === 'pending') {
    throw new BatonError(
      'StillInUse',
      `the validator on ${config.id}/${name} still has its own key; nothing was enrolled`,
      { fix: `On ${name}: ${first.command}   Then run this again.` },
    );
  }
  throw new BatonError(
    'StillInUse',
    `${config.id}/${name} can take its key back, but the holder is ${config.holder}; nothing was enrolled`,
    {
      field: 'holder',
      fix: `Set holder: ${name}, and switch over later. Or move the kept key off ${name}: baton doctor ${config.id} names it.`,
    },
  );
};
