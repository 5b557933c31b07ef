import { identifyFile, readClientFile } from '../../../../adapters/os/client-files.ts';
import type { ClientLaunch, Obstacle } from '../../../interface/node/launch.ts';
import type { LayoutContext } from '../../../interface/node/layout.ts';
import type { EthereumNode } from '../../config.ts';
import { findAdditionObstacle } from './added-keys.ts';
import type { InspectedClient } from './client.ts';
import { findForeignKey } from './contents.ts';
import { listClients, listImportsAtStart } from './find-client.ts';
import { isInside } from './paths.ts';
import { describeSigner, isGuard, listMissingKeys, toGuardUrl } from './signers.ts';

/** What must change so that the client starts without its keys, and signs through its guard. */

function* checkSignerMode(node: EthereumNode, client: InspectedClient): Generator<Obstacle> {
  const url = toGuardUrl(node);
  if (client.invocation.hasOwnNetwork) {
    yield {
      cause: `${client.name}'s container has its own network, and cannot reach the guard at ${url}`,
      fix: 'Use --network=host. In Compose, set "network_mode: host", and "networks: !reset null" if another file gives the service networks.',
    };
  }
  const missing = listMissingKeys(node, client.signers);
  if (missing.length > 0) {
    yield {
      cause: `${client.name} would not ask the guard to sign for ${missing.length === node.publicKeys.length ? 'any key' : missing[0]}`,
      fix: client.rules.explainSigner(url, client.view),
    };
  }
}

function* checkKeymanagerMode(node: EthereumNode, client: InspectedClient): Generator<Obstacle> {
  const { name, rules, settings, view, importFolder } = client;
  if (!rules.apiOptions.some((option) => settings.isOn(option))) {
    yield { cause: `${name}'s keymanager API is off`, fix: `Set --${rules.apiOptions[0]}.` };
  }
  const folder = view.locate(importFolder);
  if (folder !== null && !isInside(node.keymanager?.keystoreDirs ?? [], folder)) {
    yield {
      cause: `${name} stores imported keys in ${folder}, which is not in keystoreDirs`,
      fix: "Correct chain.keymanager.keystoreDirs in the guard's file, and install the guard again.",
    };
  }
}

function* checkClient(node: EthereumNode, client: InspectedClient): Generator<Obstacle> {
  const { name, rules, settings, signers, conflicts = [] } = client;
  if (settings.failure !== null) {
    yield {
      cause: settings.failure,
      fix: `Give ${name} a valid configuration file that lies on this machine or on a volume.`,
    };
    return;
  }
  yield* node.mode === 'signer' ? checkSignerMode(node, client) : checkKeymanagerMode(node, client);
  yield* conflicts;
  const other = signers.find((signer) => !isGuard(node, signer));
  if (other) {
    yield {
      cause: `${name} uses ${describeSigner(other)}, which Baton cannot stop`,
      fix: `Remove that signer from ${name}'s settings and remote keys.`,
    };
  }
  const option = rules.derivingOptions?.find((candidate) => settings.get(candidate));
  if (option) yield { cause: `${name} derives its keys itself`, fix: `Remove --${option}.` };
}

/** For a client that Baton does not know, the guard's port in its settings must suffice. */
const mentionsGuard = (node: EthereumNode, { next, files }: ClientLaunch): boolean =>
  [
    ...next.flatMap(({ args, environment }) => [...args, ...Object.values(environment)]),
    ...files.map((file) => readClientFile(file) ?? ''),
  ].some((text) => text.includes(`:${node.signerPort}`));

function* checkUnit(node: EthereumNode, context: LayoutContext): Generator<Obstacle> {
  const { unit } = context.config;
  const clients = listClients(context, 'next');
  if (clients.some((client) => client.isBeaconNode)) {
    yield {
      cause: `${unit} runs a beacon node, which must stay up when Baton stops the validator client`,
      fix: 'Run the validator client alone in this unit, and the beacon node in another. With Compose, give each a project of its own.',
    };
  } else if (new Set(clients.map((client) => client.slashingProtection.local)).size > 1) {
    yield { cause: `${unit} runs several validator clients`, fix: 'Give each a unit of its own.' };
  }
  if (clients.length === 0 && node.mode === 'signer' && !mentionsGuard(node, context.launch)) {
    yield {
      cause: `no setting of ${unit} names the guard`,
      fix: `Point the client at the remote signer ${toGuardUrl(node)}, and remove its local keystores from its settings.`,
    };
  }
  for (const { seen } of listImportsAtStart(context)) {
    yield { cause: `${unit} imports ${seen} at each start`, fix: 'Remove the import command.' };
  }
  const tokenFile = node.mode === 'keymanager' && node.keymanager?.tokenFile;
  if (tokenFile && identifyFile(tokenFile) === null) {
    yield {
      cause: `the keymanager API's token ${tokenFile} does not exist`,
      fix: "Turn that API on and restart the client, or correct chain.keymanager.tokenFile in the guard's file.",
    };
  }
}

export const listSettingObstacles = (
  node: EthereumNode,
  context: LayoutContext,
  clients: readonly InspectedClient[],
): Obstacle[] => [
  ...checkUnit(node, context),
  ...clients
    .filter((client) => !client.view.isRunning && !client.isBeaconNode)
    .flatMap((client) => [...checkClient(node, client)]),
];

export const listObstacles = async (
  node: EthereumNode,
  context: LayoutContext,
  clients: readonly InspectedClient[],
): Promise<Obstacle[]> => {
  const obstacles = listSettingObstacles(node, context, clients);
  // A node that is bound already signs without this, and must be able to repeat its hand-over.
  const { stage = 'unbound' } = context;
  if (node.mode === 'signer' && stage === 'unbound') {
    const next = clients.filter(({ view }) => !view.isRunning);
    obstacles.push(...next.flatMap((client) => findAdditionObstacle(client) ?? []));
  }
  const foreign = await findForeignKey(clients, new Set(node.publicKeys));
  if (foreign) {
    obstacles.push({
      cause: `${foreign.source} holds ${foreign.publicKey}, which is not in publicKeys and would stop signing with this client`,
      fix: 'Add the key to publicKeys and seal the keys again, or move it to a client in another unit.',
    });
  }
  return obstacles;
};
