import { getChain } from '../../../chains/registries/chains.ts';
import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { hasDistinctKeys } from '../../../core/failover/readiness/distinct-keys.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import { rerunHint } from '../../operations/nodes/step.ts';
import { isOlder } from '../../operations/nodes/versions.ts';

/** The order in which one validator's nodes are upgraded. */

export interface NodeVersion {
  readonly isDue: boolean;
  /**
   * The chain client's version. Undefined if it was not requested, and empty if the client reports
   * none.
   */
  readonly client: string | undefined;
}

export interface RollActions {
  /**
   * Waits until the validator signs and every node is ready.
   * @returns the holder, or undefined for an active-active validator.
   */
  readonly requireHealthy: () => Promise<NodeId | undefined>;
  readonly inspect: (node: NodeConfig) => Promise<NodeVersion>;
  readonly upgrade: (node: NodeConfig, role: 'standby' | 'holder') => Promise<void>;
  /** The node to move to, or undefined if there is no other. */
  readonly chooseStandby: (holder: NodeId) => Promise<NodeConfig | undefined>;
  readonly moveTo: (node: NodeConfig) => Promise<void>;
}

export interface RollOptions {
  /** Allow stopping a validator that has no standby. */
  readonly stop?: boolean;
  readonly allowOlder?: boolean;
}

export interface RollResult {
  readonly validator: ValidatorId;
  readonly upgraded: readonly string[];
  readonly movedTo: string | null;
}

export const upgradeStopped = ({ id }: ValidatorConfig, reason: string, fix: string): BatonError =>
  new BatonError('UpgradeStopped', `${id}: ${reason}. No later validator was touched`, {
    fix: `${fix} ${rerunHint}`,
  });

const requireNotOlder = (
  config: ValidatorConfig,
  versions: {
    from: string | undefined;
    to: string | undefined;
    node: NodeConfig;
    allowOlder: boolean;
  },
): void => {
  const { from, to, node } = versions;
  if (from === undefined || to === undefined) return;
  if (from !== '' && to !== '' && !isOlder(to, from)) return;
  const { noOlderClient } = getChain(config);
  if (versions.allowOlder && noOlderClient === undefined) return;
  const reason = `${node.name} has client ${to || 'of no known version'}, and the holder ${from || 'one of no known version'}`;
  throw upgradeStopped(
    config,
    reason,
    noOlderClient === undefined
      ? 'Install a newer client, or add --allow-older.'
      : `${noOlderClient} Install a newer client.`,
  );
};

/**
 * Upgrades the standbys, switches over, then upgrades the former holder. The validator must be
 * healthy before each step and after the last.
 */
export const roll = async (
  config: ValidatorConfig,
  actions: RollActions,
  { stop = false, allowOlder = false }: RollOptions,
): Promise<RollResult> => {
  const due: NodeConfig[] = [];
  for (const node of config.nodes) if ((await actions.inspect(node)).isDue) due.push(node);
  const upgraded: string[] = [];
  let movedTo: string | null = null;
  for (;;) {
    // A failover may happen between steps, so the holder is read again each time.
    const holder = await actions.requireHealthy();
    const remaining = due.filter(({ name }) => !upgraded.includes(name));
    const next = remaining.find(({ id }) => id !== holder) ?? remaining[0];
    if (!next) return { validator: config.id, upgraded, movedTo };
    const standby = next.id === holder ? await actions.chooseStandby(holder) : undefined;
    if (standby) {
      if (movedTo !== null) {
        throw upgradeStopped(
          config,
          `the move to ${movedTo} came back to ${next.name}`,
          `See why: baton history ${config.id}.`,
        );
      }
      const [from, to] = await Promise.all([actions.inspect(next), actions.inspect(standby)]);
      requireNotOlder(config, { from: from.client, to: to.client, node: standby, allowOlder });
      await actions.moveTo(standby);
      movedTo = standby.name;
      continue;
    }
    if (next.id === holder && !stop) {
      throw upgradeStopped(
        config,
        `it has no standby${hasDistinctKeys(config) ? ' with active session keys' : ''}, so an upgrade interrupts its signing`,
        'Add --stop to accept that.',
      );
    }
    await actions.upgrade(next, next.id === holder ? 'holder' : 'standby');
    upgraded.push(next.name);
  }
};
