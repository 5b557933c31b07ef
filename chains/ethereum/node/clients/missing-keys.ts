import { pluralize } from '../../../../core/format.ts';
import type { ClientSetting } from '../../../interface/node/client-check.ts';
import type { LayoutContext } from '../../../interface/node/layout.ts';
import type { EthereumNode } from '../../config.ts';
import { findAdditionObstacle } from './added-keys.ts';
import { canSign, listClients } from './find-client.ts';
import { isGuard, listMissingKeys, toGuardUrl } from './signers.ts';

/** A client with its own list of keys does not learn an added one from a restart. */
export const checkMissingKeys = (
  node: EthereumNode,
  context: Pick<LayoutContext, 'launch' | 'home'>,
): ClientSetting | null => {
  const clients = [...listClients(context, 'next'), ...listClients(context, 'running')];
  for (const client of clients.filter(canSign)) {
    const { name, rules, view } = client;
    const { signers } = rules.findKeys(view, node.mode);
    // The hand-over checks a client that does not use the guard yet.
    if (!signers.some((signer) => isGuard(node, signer))) continue;
    // This comes first, because the entry for a missing key would otherwise stop the client.
    const obstacle = findAdditionObstacle(client);
    if (obstacle) {
      const fix = `${obstacle.fix} Then restart the client.`;
      return { state: 'on', sentence: `${obstacle.cause}.`, fix };
    }
    const [first, ...others] = listMissingKeys(node, signers);
    if (first === undefined) continue;
    const more = others.length === 0 ? '' : ` and ${pluralize(others.length, 'other key')}`;
    return {
      state: 'on',
      sentence: `${name} does not ask the guard to sign for ${first}${more}.`,
      fix: `${rules.explainSigner(toGuardUrl(node), view).slice(0, 470)} Then restart the client.`,
    };
  }
  return null;
};
