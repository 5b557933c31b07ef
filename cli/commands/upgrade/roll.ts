import { findRefusal } from '../../../adapters/aws/poll.ts';
import { mapAll } from '../../../adapters/os/map-concurrently.ts';
import { getChain } from '../../../chains/registries/chains.ts';
import { nodeName, type NodeConfig, type ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { hasDistinctKeys } from '../../../core/failover/readiness/distinct-keys.ts';
import { dropPeriod, endWithPeriod } from '../../../core/format.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import type { Obstacle } from '../../operations/drain/plan.ts';
import { rerunHint } from '../../operations/nodes/step.ts';
import { isOlder } from '../../operations/nodes/versions.ts';

/**
 * The order in which a fleet's nodes are upgraded: every standby, one list of moves, and then the
 * former holders. A validator that is unhealthy before a step is skipped. One that is unhealthy after
 * a step stops the upgrade, because the release may be the cause.
 */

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
   * Waits until the validator signs and every node is ready: briefly before a step, and long after it.
   * @returns the holder, or undefined for an active-active or a prepared validator.
   */
  readonly requireHealthy: (when: 'before' | 'after') => Promise<NodeId | undefined>;
  readonly inspect: (node: NodeConfig) => Promise<NodeVersion>;
  /** @param position such as "3/60". */
  readonly upgrade: (
    node: NodeConfig,
    role: 'standby' | 'holder',
    position: string,
  ) => Promise<void>;
  /** The nodes that could sign instead of the holder, once they have been seen to work. */
  readonly awaitStandbys: (holder: NodeId) => Promise<NodeConfig[]>;
  /** The node that the key left in its last move, if that move had this reason. */
  readonly findOrigin: (reason: string) => Promise<NodeId | undefined>;
}

/** Moves each validator to one of its targets, unless an obstacle keeps it in place. */
export type MoveAll = (
  targets: ReadonlyMap<ValidatorId, readonly NodeId[]>,
  reason: string,
) => Promise<{
  readonly moves: readonly { readonly validator: ValidatorId; readonly to: NodeId }[];
  readonly obstacles: readonly Obstacle[];
}>;

export interface RollOptions {
  /** Allow stopping a validator that has no standby. */
  readonly stop?: boolean;
  readonly allowOlder?: boolean;
  /** Move each key back to the node that the upgrade took it from. */
  readonly moveBack?: boolean;
}

export interface RollSubject {
  readonly config: ValidatorConfig;
  readonly actions: RollActions;
}

export interface RollResult {
  readonly validator: ValidatorId;
  readonly upgraded: readonly string[];
  readonly movedTo: string | null;
  /** Why its upgrade is not complete. */
  readonly skipped: BatonError | null;
}

export const upgradeStopped = (reason: string, fix: string): BatonError =>
  new BatonError('UpgradeStopped', reason, { fix: `${endWithPeriod(fix)} ${rerunHint}` });

interface Progress extends RollSubject {
  due: readonly NodeConfig[];
  readonly upgraded: string[];
  movedTo: string | null;
  skipped: BatonError | null;
}

/** An SSM agent runs five commands at once, and a fence must not wait for one. */
const maxConcurrentJobs = 4;

/** Runs a step that changes nothing. If it fails, the validator is skipped from then on. */
const skipOnFailure = async <T>(
  validator: Progress,
  step: () => Promise<T>,
): Promise<{ readonly value: T } | undefined> => {
  if (validator.skipped) return undefined;
  try {
    return { value: await step() };
  } catch (error) {
    // Missing rights or expired credentials would skip every validator.
    const isDenied = ['credentials', 'permission'].includes(
      findRefusal((error as Error).cause) ?? '',
    );
    if (!(error instanceof BatonError) || isDenied) throw error;
    validator.skipped = error;
    return undefined;
  }
};

const inspectNodes = async (validator: Progress): Promise<void> => {
  const { config, actions } = validator;
  const due: NodeConfig[] = [];
  for (const node of config.nodes) if ((await actions.inspect(node)).isDue) due.push(node);
  // An earlier run may have stopped because of its last node.
  if (due.length === 0) await actions.requireHealthy('before');
  validator.due = due;
};

/** @throws BatonError UpgradeStopped if each of these nodes has an older client than the holder. */
const dropOlderClients = async (
  { config, actions }: RollSubject,
  { holder, nodes }: { readonly holder: NodeId; readonly nodes: readonly NodeConfig[] },
  { allowOlder = false }: RollOptions,
): Promise<NodeId[]> => {
  const { noOlderClient } = getChain(config);
  const source = config.nodes.find(({ id }) => id === holder);
  const mayBeOlder = allowOlder && noOlderClient === undefined;
  const from = source && !mayBeOlder ? (await actions.inspect(source)).client : undefined;
  if (from === undefined) return nodes.map(({ id }) => id);
  const accepted: NodeId[] = [];
  const refused: string[] = [];
  for (const node of nodes) {
    const { client = '' } = await actions.inspect(node);
    if (from !== '' && client !== '' && !isOlder(client, from)) accepted.push(node.id);
    else refused.push(`${node.name} has client ${client || 'of no known version'}`);
  }
  if (accepted.length > 0) return accepted;
  throw upgradeStopped(
    `${config.id}: ${refused.join(', ')}, and the holder ${from || 'one of no known version'}`,
    noOlderClient === undefined
      ? 'Install a newer client, or add --allow-older.'
      : `${noOlderClient} Install a newer client.`,
  );
};

class FleetRoll {
  readonly #validators: readonly Progress[];
  readonly #moveAll: MoveAll;
  readonly #options: RollOptions;
  #started = 0;
  #total = 0;

  constructor(validators: readonly Progress[], moveAll: MoveAll, options: RollOptions) {
    this.#validators = validators;
    this.#moveAll = moveAll;
    this.#options = options;
  }

  async run(reason: string): Promise<void> {
    const all = this.#validators;
    await mapAll(all, maxConcurrentJobs, (one) => skipOnFailure(one, () => inspectNodes(one)));
    this.#total = all.reduce((sum, { due }) => sum + due.length, 0);
    // Every member of an active-active validator signs, so they count as holders.
    const isMember = ({ config }: Progress): boolean => config.custody === 'gate';
    for (const one of all.filter((each) => !isMember(each))) await this.#upgradeNodes(one);
    for (const one of all.filter(isMember)) await this.#upgradeNodes(one);
    await this.#move(reason, (one) => this.#findWayOut(one));
    // What is left has no standby, or has lost the key in a failover.
    for (const one of all) await this.#upgradeNodes(one, { mayStop: true });
    if (!this.#options.moveBack) return;
    await this.#move(`${reason}, and back`, (one) => this.#findWayBack(one, reason));
  }

  async #upgradeNodes(validator: Progress, { mayStop = false } = {}): Promise<void> {
    const { config, actions } = validator;
    if (validator.due.length === 0) return;
    const healthy = await skipOnFailure(validator, () => actions.requireHealthy('before'));
    if (!healthy) return;
    // A failover may happen between steps, so the holder is read again each time.
    for (let holder = healthy.value; ; holder = await actions.requireHealthy('after')) {
      const standby = validator.due.find(({ id }) => id !== holder);
      const next = standby ?? (mayStop ? validator.due[0] : undefined);
      if (!next) return;
      const hasStandby = async (): Promise<boolean> =>
        (await actions.awaitStandbys(next.id)).length > 0;
      if (!standby && (!this.#options.stop || (await hasStandby()))) {
        const reason = `${config.id}: ${next.name} has become the holder before its upgrade`;
        validator.skipped = upgradeStopped(reason, `See why: baton history ${config.id}`);
        return;
      }
      this.#started += 1;
      const position = `${this.#started}/${this.#total}`;
      await actions.upgrade(next, standby ? 'standby' : 'holder', position);
      validator.upgraded.push(next.name);
      validator.due = validator.due.filter((node) => node !== next);
    }
  }

  async #findWayOut(validator: Progress): Promise<NodeId[]> {
    const { config, actions, due } = validator;
    if (due.length === 0) return [];
    const holder = await actions.requireHealthy('before');
    if (holder === undefined || !due.some(({ id }) => id === holder)) return [];
    const nodes = await actions.awaitStandbys(holder);
    if (nodes.length > 0) return dropOlderClients(validator, { holder, nodes }, this.#options);
    if (this.#options.stop) return [];
    throw upgradeStopped(
      `${config.id}: it has no standby${hasDistinctKeys(config) ? ' with active session keys' : ''}, so an upgrade interrupts its signing`,
      'Add --stop to accept that.',
    );
  }

  async #findWayBack(validator: Progress, reason: string): Promise<NodeId[]> {
    const { actions } = validator;
    const origin = await actions.findOrigin(reason);
    const holder = origin && (await actions.requireHealthy('before'));
    if (!holder) return [];
    const nodes = (await actions.awaitStandbys(holder)).filter(({ id }) => id === origin);
    return nodes.length > 0 ? dropOlderClients(validator, { holder, nodes }, this.#options) : [];
  }

  /** A machine that was full may have room after the first list, so another one follows. */
  async #move(reason: string, findTargets: (one: Progress) => Promise<NodeId[]>): Promise<void> {
    for (let waiting = this.#validators; ;) {
      const found = await mapAll(waiting, maxConcurrentJobs, async (one) => {
        const targets = (await skipOnFailure(one, () => findTargets(one)))?.value ?? [];
        return targets.length > 0 ? [[one, targets] as const] : [];
      });
      const wanted = found.flat();
      if (wanted.length === 0) return;
      const targets = new Map(wanted.map(([{ config }, nodes]) => [config.id, nodes]));
      const { moves, obstacles } = await this.#moveAll(targets, reason);
      const unmoved: Progress[] = [];
      for (const [one] of wanted) {
        const { id } = one.config;
        const move = moves.find(({ validator }) => validator === id);
        const obstacle = obstacles.find(({ validator }) => (validator ?? id) === id);
        if (move) await this.#finishMove(one, move.to);
        else if (moves.length > 0 && obstacle?.code === 'MachineFull') unmoved.push(one);
        else if (obstacle)
          one.skipped = upgradeStopped(dropPeriod(obstacle.message), obstacle.next);
      }
      waiting = unmoved;
    }
  }

  async #finishMove(validator: Progress, to: NodeId): Promise<void> {
    const { config, actions } = validator;
    const holder = (await actions.requireHealthy('after')) ?? to;
    validator.movedTo = nodeName(config, holder);
    if (holder !== to) {
      throw upgradeStopped(
        `${config.id}: the move to ${nodeName(config, to)} ended on ${validator.movedTo}`,
        `See why: baton history ${config.id}`,
      );
    }
    await this.#upgradeNodes(validator);
  }
}

/** @param reason that of the moves. @throws BatonError at the first step that fails. */
export const roll = async (
  subjects: readonly RollSubject[],
  { moveAll, reason }: { readonly moveAll: MoveAll; readonly reason: string },
  options: RollOptions,
): Promise<RollResult[]> => {
  const validators = subjects.map((subject): Progress => ({
    ...subject,
    due: [],
    upgraded: [],
    movedTo: null,
    skipped: null,
  }));
  await new FleetRoll(validators, moveAll, options).run(reason);
  return validators.map(({ config, upgraded, movedTo, skipped }) => ({
    validator: config.id,
    upgraded,
    movedTo,
    skipped,
  }));
};
