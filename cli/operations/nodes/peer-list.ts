import * as z from 'zod';
import type { NodeConfig } from '../../../core/config/config.ts';
import { hasId } from '../../../core/config/draft.ts';
import { nodeId } from '../../../core/safety/ids.ts';
import { mergeSettings, type GuardSettings } from '../draft/guard-settings.ts';
import type { NodeEntry } from './entries.ts';

/**
 * Policy `ask`: validators.yaml says which nodes are a guard's peers. The guard's file only adds
 * their addresses and public keys.
 */

const withPeers = z.object({
  peers: z.object({ nodes: z.array(z.looseObject({ node: nodeId })) }),
});

const listOthers = ({ config, node }: NodeEntry): NodeConfig[] =>
  config.nodes.filter(({ name }) => name !== node.name);

/** Leaves an invalid list to the guard's validation, and keeps one of which nothing would remain. */
export const dropUnlistedPeers = (settings: GuardSettings, entry: NodeEntry): GuardSettings => {
  const others = listOthers(entry);
  const written = withPeers.safeParse(settings).data?.peers.nodes ?? [];
  const nodes = written.filter(({ node }) => others.some(({ id }) => id === node));
  const isChanged = nodes.length > 0 && nodes.length < written.length;
  return isChanged ? mergeSettings(settings, { peers: { nodes } }) : settings;
};

/** @returns the names of the other nodes that its list of peers lacks, if it has one. */
export const listMissingPeers = (settings: GuardSettings, entry: NodeEntry): string[] => {
  const written = withPeers.safeParse(settings).data?.peers.nodes;
  if (!written) return [];
  return listOthers(entry)
    .filter((other) => hasId(other) && !written.some(({ node }) => node === other.id))
    .map(({ name }) => name);
};
