import { chainLabel, type ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { parseLength } from '../../core/failover/pause.ts';
import { canaryWatcher, homeVantage } from '../../core/watch/shard.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { configOf, type Context, parseValidator, requireYes } from '../context.ts';
import {
  type Admin,
  type AdminOptions,
  adminOf,
  requireInstalls,
  withStack,
} from '../nodes/admin.ts';
import { deploySite, siteLine, sitesOf } from '../nodes/sites.ts';
import { failed, poll, step } from '../nodes/step.ts';
import type { CommandResult } from '../output.ts';
import { actionsOf } from '../upgrade/actions.ts';
import { type ClientOptions, wantedClient } from '../upgrade/client.ts';
import { roll, type Rolled, type RollOptions } from '../upgrade/roll.ts';
import { canaryParameter, upgradeStack } from '../upgrade/stack.ts';

export interface UpgradeOptions extends AdminOptions, ClientOptions, RollOptions {
  /** Only the named validators get the new functions. */
  readonly canary?: boolean;
  readonly skipStack?: boolean;
  readonly wait: string;
}

const mostAtOnce = 20;
const mostCanaries = 20;
/** A watcher starts each minute. */
const watcherMs = 180_000;

const configsOf = async (
  context: Context,
  names: readonly string[],
): Promise<ValidatorConfig[]> => {
  const ids =
    names.length === 0
      ? await context.records.readFleet()
      : [...new Set(names)].map(parseValidator);
  return mapConcurrently(ids, mostAtOnce, async (id) => (await configOf(context, id)).config);
};

const requireCanaries = ({ stack }: Admin, names: readonly string[]): void => {
  const wrong = (message: string, fix: string): BatonError =>
    new BatonError('InputInvalid', message, { field: '--canary', fix });
  if (names.length === 0 || names.length > mostCanaries) {
    throw wrong(
      `--canary needs 1 to ${mostCanaries} validators`,
      'baton upgrade VALIDATOR --canary',
    );
  }
  if (names.join() === 'none') {
    throw wrong('the stack reads "none" as no canary', 'Name another validator, or one more.');
  }
  if (!(canaryParameter in stack.parameters)) {
    throw wrong('the deployed stack is too old for canaries', 'Leave --canary out this once.');
  }
};

/**
 * The watcher that runs now may have started before the deployment, so the next one must make
 * rounds.
 */
const requireNewWatch = async (admin: Admin): Promise<void> => {
  const read = () => admin.records.readWatcher(canaryWatcher(homeVantage));
  const before = await read();
  const isNew = (found: typeof before): boolean =>
    found !== undefined && found.owner !== before?.owner && found.round > 1;
  if (
    isNew(await step(admin, 'Waiting for the new Watch', () => poll(admin, watcherMs, read, isNew)))
  ) {
    return;
  }
  throw failed(
    'the new Watch is not probing; the stable one still watches every validator',
    `Read the log of ${admin.home.stack}-watch.`,
  );
};

const lineOf = ({ validator, upgraded, movedTo }: Rolled): string =>
  `${validator}: ${upgraded.length === 0 ? 'up to date' : `upgraded ${upgraded.join(', ')}`}${movedTo === null ? '' : `; ${movedTo} signs now`}.`;

/**
 * The stack, the sites, then one validator after another. It stops at the first that is not well.
 */
export const upgrade = async (
  context: Context,
  names: readonly string[],
  options: UpgradeOptions,
): Promise<CommandResult<'upgrade'>> => {
  const { canary = false, skipStack = false, yes = false } = options;
  const client = wantedClient(options);
  const waitMs = parseLength(options.wait, '--wait');
  const configs = await configsOf(context, names);
  if (
    client &&
    (names.length === 0 || new Set(configs.map(({ chain }) => chainLabel(chain))).size > 1)
  ) {
    throw new BatonError('InputInvalid', 'a client belongs to one chain', {
      field: '--client-path',
      fix: 'Name the validators of that chain after baton upgrade.',
    });
  }
  let admin = await adminOf(context, options);
  if (canary) requireCanaries(admin, names);
  // New functions may need new documents at every site.
  const sites = sitesOf(
    admin,
    (skipStack || canary ? configs : await configsOf(context, [])).flatMap(({ nodes }) => nodes),
  );
  const plan = [
    ...(skipStack
      ? []
      : [
          `${admin.home.stack}: deploy Baton ${admin.ejected.build}, with new functions for ${canary ? names.join(', ') : 'every validator'}`,
        ]),
    ...sites.map((site) => siteLine(admin, site)),
    ...configs.map(
      ({ id, custody }) =>
        `${id}: ${custody === 'gate' ? 'one member after another' : 'standbys, a planned move, the last node'}`,
    ),
  ];
  for (const line of plan) context.output.progress(`~ ${line}`);
  await requireYes(context, yes, 'Go on?');

  if (!skipStack) {
    await upgradeStack(admin, canary ? names : []);
    admin = await withStack(admin);
  }
  requireInstalls(admin);
  for (const site of sites) await deploySite(admin, site);
  if (canary) await requireNewWatch(admin);
  const validators: Rolled[] = [];
  for (const { id } of configs) {
    // A large fleet takes hours, in which people change it.
    const { config } = await configOf(context, id);
    validators.push(await roll(config, actionsOf(admin, config, { client, waitMs }), options));
  }
  return {
    lines: [
      ...validators.map(lineOf),
      canary
        ? 'All other validators keep the stable functions.\n  next, when you trust the canaries: baton upgrade'
        : 'The upgrade is done.',
    ],
    json: { build: admin.ejected.build, canary, validators },
  };
};
