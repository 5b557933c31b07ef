import { readClientFile } from '../../../../adapters/os/client-files.ts';
import { pluralize } from '../../../../core/format.ts';
import type { Obstacle } from '../../../interface/node/launch.ts';
import type { LayoutContext } from '../../../interface/node/layout.ts';
import { parseNode } from '../../config.ts';
import { readPublicKeys } from './contents.ts';
import { canSign, listClients } from './find-client.ts';
import { describeSigner, isGuard } from './signers.ts';

/** A wallet that has one of the validator's keys may still have a removed one, or lack an added one. */
export const compareKeys = async (
  context: LayoutContext,
  keyFiles: readonly string[],
): Promise<Obstacle[]> => {
  const node = parseNode(context.config.chain);
  const clients = listClients(context, 'next')
    .filter(canSign)
    .map((client) => ({ ...client, ...client.rules.findKeys(client.view, node.mode) }));
  const sources = clients
    .flatMap(({ signers }) => signers)
    .filter((signer) => !isGuard(node, signer))
    .map((signer) => ({ name: describeSigner(signer), publicKeys: signer.publicKeys }));
  for (const path of keyFiles) {
    const text = readClientFile(path) ?? '';
    sources.push({ name: path, publicKeys: await readPublicKeys(clients, { path, text }) });
  }

  const current = new Set(node.publicKeys);
  const obstacles = sources.flatMap(({ name, publicKeys }): Obstacle[] => {
    if (publicKeys === null) {
      const fix = "List the client's keys yourself, and compare them with validators.yaml.";
      return [{ cause: `${name} does not show its keys`, fix }];
    }
    const removed = publicKeys.filter((key) => !current.has(key));
    if (removed.length === 0) return [];
    const cause = `${name} has ${pluralize(removed.length, 'key')} that may now sign elsewhere: ${removed.join(', ')}`;
    return [{ cause, fix: 'Take every key that is not in publicKeys out of the client.' }];
  });
  if (sources.length === 0 || sources.some(({ publicKeys }) => publicKeys === null)) {
    return obstacles;
  }
  const present = new Set(sources.flatMap(({ publicKeys }) => publicKeys ?? []));
  const missing = node.publicKeys.filter((key) => !present.has(key));
  if (missing.length > 0) {
    obstacles.push({
      cause: `the client lacks ${missing.join(', ')}`,
      fix: 'Import what is missing from the recovery copies: docs/guides/ethereum.md#back-to-a-wallet.',
    });
  }
  return obstacles;
};
