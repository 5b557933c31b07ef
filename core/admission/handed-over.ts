import type { NodeConfig, ValidatorConfig } from '../config/config.ts';
import { BatonError } from '../errors.ts';
import {
  describeKeyState,
  findKeyObstacle,
  formatHandOver,
  getKeyState,
  type KeyObstacle,
  type NodeKeys,
} from '../failover/readiness/own-key.ts';
import type { NodeId } from '../safety/ids.ts';
import { endClaim } from '../safety/lease.ts';

/** Applies the rule of core/failover/readiness/own-key.ts to the commands that can lead a key to a node. */

export const stillInUse = ({ message, fix }: KeyObstacle): BatonError =>
  new BatonError('StillInUse', `${message}; nothing was written`, { fix });

export interface OwnKeyNode extends KeyObstacle {
  readonly node: NodeConfig;
  /** `reversible`: it has handed over, but `--hand-back` would make it sign beside the holder. */
  readonly state: 'pending' | 'reversible';
  /** The command that hands it over. */
  readonly command: string;
}

export const findEnrolmentObstacles = (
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

export const requireEnrollable = (config: ValidatorConfig, nodes: readonly NodeKeys[]): void => {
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
      fix: `Set holder: ${name}${config.custody === 'gate' ? '' : ', and switch over later'}. Or move the kept key off ${name}: baton doctor ${config.id} names it.`,
    },
  );
};

export const requireKeyless = (
  validator: string,
  nodes: readonly NodeKeys[],
  lease?: { readonly holder: NodeId; readonly claim?: string },
): void => {
  const obstacle = findKeyObstacle(validator, lease?.holder, nodes);
  if (obstacle) throw stillInUse(obstacle);
  // Once the lease has ended the key may have been put on any node, as before an enrolment.
  const unknown = nodes.find(({ report, files }) => getKeyState(report, files) === 'unknown');
  if (unknown && lease?.claim === endClaim) throw stillInUse(describeKeyState(validator, unknown));
};
