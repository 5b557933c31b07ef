import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import {
  describeKeyState,
  findKeyObstacle,
  formatHandOver,
  getKeyState,
  type KeyObstacle,
  type NodeKeys,
} from '../../../core/failover/readiness/own-key.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import { endClaim } from '../../../core/safety/lease.ts';
import { readLiveReports } from '../../../functions/queries/reports.ts';
import type { Context } from '../context.ts';

/** Applies the rule of core/failover/readiness/own-key.ts to the commands that can lead a key to a node. */

type Nodes = Pick<ValidatorConfig, 'id' | 'nodes'>;

const readNodeKeys = (
  { records }: Pick<Context, 'records'>,
  { id, nodes }: Nodes,
): Promise<NodeKeys[]> =>
  Promise.all(
    nodes.map(async (node) => ({
      node,
      report: await records.readReport(id, node.id),
      files: await records.readKeyFiles(id, node.id),
    })),
  );

const refuse = ({ message, fix }: KeyObstacle): BatonError =>
  new BatonError('StillInUse', `${message}; nothing was written`, { fix });

export interface OwnKeyNode extends KeyObstacle {
  readonly node: NodeConfig;
  /** `reversible`: it has handed over, but `--hand-back` would make it sign beside the holder. */
  readonly state: 'pending' | 'reversible';
  /** The command that hands it over. */
  readonly command: string;
}

const findEnrolmentObstacles = (
  config: ValidatorConfig,
  nodes: readonly NodeKeys[],
): OwnKeyNode[] =>
  nodes.flatMap((keys) => {
    const { node, report, files } = keys;
    // Older guards report the key files a little later than the hand-over. The holder need not wait
    // for them, because its guard opens nothing once it has handed back.
    const handOver = node.name === config.holder ? 'none' : (files?.handOver ?? 'none');
    const state = getKeyState(report, files) === 'none' ? handOver : 'pending';
    if (state === 'none') return [];
    const command = formatHandOver(config.id, files);
    return [{ node, state, command, ...describeKeyState(config.id, keys) }];
  });

/** The nodes that keep the validator from being enrolled. */
export const listOwnKeyNodes = async (
  context: Pick<Context, 'records'>,
  config: ValidatorConfig,
): Promise<OwnKeyNode[]> => findEnrolmentObstacles(config, await readNodeKeys(context, config));

/** For an enrolment. @throws BatonError StillInUse. */
export const requireHandedOver = async (
  context: Pick<Context, 'records' | 'output'>,
  config: ValidatorConfig,
): Promise<void> => {
  const nodes = await readNodeKeys(context, config);
  // Guards may be installed after the enrolment. Until then the operator's statement covers them.
  const unseen = nodes.filter(({ report }) => !report).map(({ node }) => node.name);
  if (unseen.length > 0) {
    context.output.progress(
      `! ${config.id}: no guard has reported from ${unseen.join(', ')}, so only your statement rules out a key there.`,
    );
  }
  const [first] = findEnrolmentObstacles(config, nodes);
  if (!first) return;
  const { name } = first.node;
  if (first.state === 'pending') {
    throw new BatonError('StillInUse', `${first.message}; nothing was enrolled`, {
      fix: `${first.fix}   Then run this again.`,
    });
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

/** For a validator that was enrolled before. @throws BatonError StillInUse. */
export const requireNoKeyOnNodes = async (
  context: Pick<Context, 'records'>,
  config: Nodes,
  lease?: { readonly holder: NodeId; readonly claim?: string },
): Promise<void> => {
  const nodes = await readNodeKeys(context, config);
  const obstacle = findKeyObstacle(config.id, lease?.holder, nodes);
  if (obstacle) throw refuse(obstacle);
  // Once the lease has ended the key may have been put on any node, as before an enrolment.
  const unknown = nodes.find(({ report, files }) => getKeyState(report, files) === 'unknown');
  if (unknown && lease?.claim === endClaim) throw refuse(describeKeyState(config.id, unknown));
};

/**
 * For nodes whose reports will no longer count. One with its own key may leave only if the operator
 * states that it is gone, and its guard does not contradict that.
 * @throws BatonError StillInUse.
 */
export const requireRemovable = async (
  context: Pick<Context, 'records' | 'clock'>,
  config: Nodes,
  { isGone }: { readonly isGone: boolean },
): Promise<void> => {
  for (const keys of await readNodeKeys(context, config)) {
    const obstacle = findKeyObstacle(config.id, undefined, [keys]);
    if (!obstacle) continue;
    if (!isGone) throw refuse(obstacle);
    if ((await readLiveReports(context, config.id, [keys.node.id])).length === 0) continue;
    const { message, fix } = describeKeyState(config.id, keys);
    throw refuse({ message: `${message}, and its machine is running`, fix });
  }
};
