import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { root } from '../../../adapters/os/installation.ts';
import { canonicalJson } from '../../../core/canonical.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import type { ClientInfo } from '../../../core/guard/client.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { readVerdict } from '../../../functions/queries/reading.ts';
import type { Context } from '../context.ts';
import { getExpectedPublicKey } from '../kms-key.ts';
import { parseYaml } from '../../io/yaml.ts';
import type { Observed } from '../../../core/observed.ts';
import type {
  DocumentFacts,
  StackFacts,
  ValidatorFacts,
  StackReader,
  KmsKeyFacts,
} from '../stack/stack-reader.ts';
import { toUnobserved } from './finding.ts';
import { withoutComments } from '../stack/document-text.ts';

/** Reads the facts that check-stack.ts checks. */

const readMs = durationMs(10_000);
export const documentNames = ['fence', 'rejoin', 'inspect'] as const;

/**
 * Turns a BatonError into an unknown or broken observation. Any other error is a bug, and is
 * rethrown.
 */
export const observe = async <T>(read: Promise<T>): Promise<Observed<T>> => {
  try {
    return { value: await read };
  } catch (error) {
    return toUnobserved(error);
  }
};

/** CloudFormation may hand a document's numbers and booleans to SSM as strings. */
const toComparable = (document: unknown): string =>
  canonicalJson(
    JSON.parse(JSON.stringify(document), (_, value: unknown) =>
      typeof value === 'number' || typeof value === 'boolean' ? String(value) : value,
    ),
  );

const compareDocuments = (reader: StackReader, signal: AbortSignal): Promise<DocumentFacts[]> =>
  Promise.all(
    documentNames.map(async (name) => {
      const file = join(root, 'infra', 'documents', `${name}.yaml`);
      const text = await readFile(file, 'utf8');
      const current = [text, withoutComments(text)].map((form) =>
        toComparable(parseYaml(form, file)),
      );
      const fullName = `${reader.stack}-${name}`;
      const deployed = await reader.document(fullName, signal);
      return {
        name: fullName,
        missing: deployed === null,
        same: current.includes(toComparable(deployed)),
      };
    }),
  );

export const readDeployed = async (context: Context): Promise<StackFacts> => {
  const signal = context.clock.timeout(readMs);
  const { stackReader: reader } = context;
  const [
    documents,
    keyState,
    secrets,
    alarms,
    subscriptions,
    schedules,
    clockAheadMs,
    concurrency,
  ] = await Promise.all([
    observe(compareDocuments(reader, signal)),
    observe(reader.keyState(signal)),
    observe(context.secrets.inspect(signal)),
    observe(reader.alarms(signal)),
    observe(reader.subscriptions(signal)),
    observe(reader.schedules(signal)),
    observe(reader.clockAheadMs(signal)),
    observe(reader.concurrency(signal)),
  ]);
  return {
    stack: reader.stack,
    documents,
    keyState,
    secrets,
    alarms,
    subscriptions,
    schedules,
    clockAheadMs,
    concurrency,
  };
};

const readKmsKey = async (
  { kmsKeys }: Context,
  config: ValidatorConfig,
  signal: AbortSignal,
): Promise<KmsKeyFacts | null> => {
  if (config.kmsKey === undefined) return null;
  const [key, policy] = await Promise.all([
    observe(kmsKeys.read(config.kmsKey, signal)),
    observe(kmsKeys.policy(config.kmsKey, signal)),
  ]);
  return { key, policy, publicKey: getExpectedPublicKey(config) };
};

/** Many nodes share a site, whose documents are read once. */
const documentsBySite = new WeakMap<StackReader, Promise<Observed<DocumentFacts[]>>>();

const readRemoteSites = async (
  reader: StackReader,
  { nodes }: ValidatorConfig,
  signal: AbortSignal,
): Promise<NonNullable<ValidatorFacts['remoteNodes']>> => {
  const entries = nodes.map(async (node) => {
    const siteReader = reader.at(node);
    if (!siteReader) return [];
    const reading =
      documentsBySite.get(siteReader) ?? observe(compareDocuments(siteReader, signal));
    documentsBySite.set(siteReader, reading);
    const [documents, agents, machines] = await Promise.all([
      reading,
      observe(siteReader.agents([node.id], signal)),
      observe(siteReader.machines([node.id], signal)),
    ]);
    return [[node.id, { documents, agents, machines }] as const];
  });
  return Object.fromEntries((await Promise.all(entries)).flat());
};

export const readMachines = async (
  context: Context,
  config: ValidatorConfig,
): Promise<ValidatorFacts> => {
  const signal = context.clock.timeout(readMs);
  const { stackReader: reader, chains } = context;
  const nodes = config.nodes.map(({ id }) => id);
  const [remoteNodes, agents, machines, watched, head, kmsKey] = await Promise.all([
    readRemoteSites(reader, config, signal),
    observe(reader.agents(nodes, signal)),
    observe(reader.machines(nodes, signal)),
    observe(readVerdict(context, config.id, signal)),
    observe(chains.getHead(config, signal)),
    readKmsKey(context, config, signal),
  ]);
  return { stack: reader.stack, remoteNodes, agents, machines, watched, head, kmsKey };
};

export const readClients = async (
  { records, clock }: Context,
  { id, nodes }: ValidatorConfig,
): Promise<Record<NodeId, Observed<ClientInfo | undefined>>> => {
  const signal = clock.timeout(readMs);
  const entries = nodes.map(
    async (node) => [node.id, await observe(records.readClient(id, node.id, signal))] as const,
  );
  return Object.fromEntries(await Promise.all(entries));
};
