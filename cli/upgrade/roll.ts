import { getChain } from '../../chains/registry.ts';
import type { NodeConfig, ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import { again } from '../nodes/step.ts';
import { isOlder } from '../nodes/versions.ts';

/** The order in which one validator's nodes are upgraded. */

export interface NodeVersion {
  readonly isDue: boolean;
  /** Of the chain's client: undefined when nobody asked, empty when it does not tell. */
  readonly client: string | undefined;
}

export interface RollActions {
  /**
   * Waits until the validator signs and every node is ready.
   * @returns the holder; none with custody gate.
   */
  readonly requireWell: () => Promise<NodeId | undefined>;
  readonly look: (node: NodeConfig) => Promise<NodeVersion>;
  readonly upgrade: (node: NodeConfig, as: 'standby' | 'holder') => Promise<void>;
  readonly moveTo: (node: NodeConfig) => Promise<void>;
}

export interface RollOptions {
  /** A validator without a standby may be stopped. */
  readonly stop?: boolean;
  readonly allowOlder?: boolean;
}

export interface Rolled {
  readonly validator: ValidatorId;
  readonly upgraded: readonly string[];
  readonly movedTo: string | null;
}

export const stopped = ({ id }: ValidatorConfig, why: string, fix: string): BatonError =>
  new BatonError('UpgradeStopped', `${id}: ${why}. No later validator was touched`, {
    fix: `${fix} ${again}`,
  });

const requireNotOlder = (
  config: ValidatorConfig,
  of: { from: string | undefined; to: string | undefined; node: NodeConfig; allowOlder: boolean },
): void => {
  const { from, to, node } = of;
  if (from === undefined || to === undefined) return;
  if (from !== '' && to !== '' && !isOlder(to, from)) return;
  const { noOlderClient } = getChain(config);
  if (of.allowOlder && noOlderClient === undefined) return;
  const why = `${node.name} has client ${to || 'of no known version'}, and the holder ${from || 'one of no known version'}`;
  throw stopped(
    config,
    why,
    noOlderClient === undefined
      ? 'Install a newer client, or add --allow-older.'
      : `${noOlderClient} Install a newer client.`,
  );
};

/**
 * Standbys, a planned move, then the former holder. The validator must be well before each step and
 * after the last.
 */
export const roll = async (
  config: ValidatorConfig,
  actions: RollActions,
  { stop = false, allowOlder = false }: RollOptions,
): Promise<Rolled> => {
  const due: NodeConfig[] = [];
  for (const node of config.nodes) if ((await actions.look(node)).isDue) due.push(node);
  const upgraded: string[] = [];
  let movedTo: string | null = null;
  for (;;) {
    // A failover may come in between, so the holder is read anew each time.
    const holder = await actions.requireWell();
    const left = due.filter(({ name }) => !upgraded.includes(name));
    const next = left.find(({ id }) => id !== holder) ?? left[0];
    if (!next) return { validator: config.id, upgraded, movedTo };
    const standby = config.nodes.find(({ id }) => id !== holder);
    if (next.id === holder && standby) {
      if (movedTo !== null) {
        throw stopped(
          config,
          `the move to ${movedTo} came back to ${next.name}`,
          `See why: baton history ${config.id}.`,
        );
      }
      const [from, to] = await Promise.all([actions.look(next), actions.look(standby)]);
      requireNotOlder(config, { from: from.client, to: to.client, node: standby, allowOlder });
      await actions.moveTo(standby);
      movedTo = standby.name;
      continue;
    }
    if (next.id === holder && !stop) {
      throw stopped(
        config,
        'it has no standby, so an upgrade interrupts its signing',
        'Add --stop to accept that.',
      );
    }
    await actions.upgrade(next, next.id === holder ? 'holder' : 'standby');
    upgraded.push(next.name);
  }
};
