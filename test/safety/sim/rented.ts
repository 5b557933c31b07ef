import { marshall } from '@aws-sdk/util-dynamodb';
import type { Item } from '../../../adapters/aws/stores/batch.ts';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getPowerConfig, isProviderPower } from '../../../core/config/power.ts';
import {
  FakeProvider,
  makeProviderPower,
  type ProviderKind,
} from '../../support/power/providers.ts';
import { RentedServer } from '../../support/power/rented-server.ts';
import type { World } from './world.ts';

/** Machines at a hosting provider, which the real adapter switches through the provider's fake. */

/** The policy accepts an attestation, with or without a switch. */
export const toRentedConfig = (
  config: ValidatorConfig,
  kind: ProviderKind | null,
): ValidatorConfig => ({
  ...config,
  nodes: config.nodes.map((node, index) => ({
    ...node,
    power: kind !== null && makeProviderPower(kind, index + 1),
  })),
  policy: {
    ...config.policy,
    evidence: ['relinquished', 'stopped', ...(kind ? (['powered-off'] as const) : []), 'attested'],
    assumptions: { attested: 'whoever attests has stopped the server' },
  },
});

/** A run stands for a fleet that has been up for long, so the sweep has noted its first guards. */
const noteFirstGuards = ({ table, writeListeners }: World): void => {
  const noted = new Set<string>();
  const note = (item: Item | undefined): void => {
    const [validator, node, writer] = ['validator', 'node', 'writer'].map(
      (name) => item?.[name]?.S,
    );
    if (!validator || !node || !writer || item?.['pk']?.S !== itemKeys.node(validator, node))
      return;
    const pk = itemKeys.guardStart(validator, node);
    if (noted.has(pk)) return;
    noted.add(pk);
    table.items.set(pk, marshall({ pk, writer, sinceMs: 0 }));
  };
  for (const item of table.items.values()) note(item);
  writeListeners.push(({ after }) => note(after));
};

/** `servers` of the result are in the order of the first validator's nodes. */
export const rentServers = (
  world: World,
  kind: ProviderKind,
  { isConfirmed = true } = {},
): FakeProvider => {
  const { scheduler } = world;
  const nowMs = (): number => scheduler.nowMs;
  const provider = new FakeProvider(kind, nowMs);
  world.lambda.provider = provider;
  noteFirstGuards(world);
  for (const machine of world.machines.values()) {
    const { node } = machine.options;
    const power = getPowerConfig(node);
    if (!isProviderPower(power)) throw new Error(`${node.name} has no provider's switch`);
    const server = new RentedServer(power, {
      nowMs,
      after: (lengthMs, action) => scheduler.after(lengthMs, 'provider', action),
      cut: () => machine.pullPlug('Its provider'),
      boot: () => machine.boot(),
    });
    provider.servers.push(server);
    const pk = itemKeys.switchConfirmation(node.id);
    if (isConfirmed)
      world.table.items.set(pk, marshall({ pk, settings: hashJson(power), isConfirmed }));
  }
  return provider;
};
