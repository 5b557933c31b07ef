import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { canonicalJson } from '../../core/canonical.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import type { ClientSeen } from '../../core/guard/client.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Context } from '../context.ts';
import { publicKeyFor } from '../kms-key.ts';
import { valueOf } from '../plan/text.ts';
import type { Observed } from './finding.ts';
import type { KmsKeyLook } from './judge-kms.ts';
import type { DocumentSeen, StackFacts, ValidatorFacts, StackLook } from './stack-reader.ts';

/** Reads what judge-stack.ts judges. */

const readMs = durationMs(10_000);
const root = join(import.meta.dirname, '..', '..');
export const documentNames = ['fence', 'rejoin', 'inspect'] as const;

/** What was read, or that it is not known: another failure than a BatonError is a defect. */
export const seenOf = async <T>(read: Promise<T>): Promise<Observed<T>> => {
  try {
    return { value: await read };
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    return error.code === 'LeaseInvalid'
      ? { broken: error.message }
      : { unknown: `Not known: ${error.message}.` };
  }
};

const documentsOf = (look: StackLook, signal: AbortSignal): Promise<DocumentSeen[]> =>
  Promise.all(
    documentNames.map(async (name) => {
      const file = join(root, 'infra', 'documents', `${name}.yaml`);
      const here = valueOf(await readFile(file, 'utf8'), file);
      const full = `${look.stack}-${name}`;
      const there = await look.document(full, signal);
      return {
        name: full,
        missing: there === null,
        same: canonicalJson(there) === canonicalJson(here),
      };
    }),
  );

const runbookNames = async (): Promise<string[]> =>
  (await readdir(join(root, 'docs', 'runbooks')))
    .filter((file) => file.endsWith('.md') && file !== 'README.md')
    .map((file) => file.slice(0, -3));

export const readDeployed = async (context: Context): Promise<StackFacts> => {
  const signal = context.clock.timeout(readMs);
  const { look } = context;
  const [
    documents,
    keyState,
    secrets,
    alarms,
    subscriptions,
    schedules,
    clockAheadMs,
    concurrency,
    runbooks,
  ] = await Promise.all([
    seenOf(documentsOf(look, signal)),
    seenOf(look.keyState(signal)),
    seenOf(context.secrets.look(signal)),
    seenOf(look.alarms(signal)),
    seenOf(look.subscriptions(signal)),
    seenOf(look.schedules(signal)),
    seenOf(look.clockAheadMs(signal)),
    seenOf(look.concurrency(signal)),
    runbookNames(),
  ]);
  return {
    stack: look.stack,
    documents,
    keyState,
    secrets,
    alarms,
    subscriptions,
    schedules,
    clockAheadMs,
    concurrency,
    runbooks,
  };
};

const readKmsKey = async (
  { kmsKeys }: Context,
  config: ValidatorConfig,
  signal: AbortSignal,
): Promise<KmsKeyLook | null> => {
  if (config.kmsKey === undefined) return null;
  const [key, policy] = await Promise.all([
    seenOf(kmsKeys.read(config.kmsKey, signal)),
    seenOf(kmsKeys.policy(config.kmsKey, signal)),
  ]);
  return { key, policy, publicKey: publicKeyFor(config) };
};

/** Many nodes share a site, whose documents are read once. */
const documentsAt = new WeakMap<StackLook, Promise<Observed<DocumentSeen[]>>>();

const readAway = async (
  look: StackLook,
  { nodes }: ValidatorConfig,
  signal: AbortSignal,
): Promise<NonNullable<ValidatorFacts['away']>> => {
  const entries = nodes.map(async (node) => {
    const there = look.at(node);
    if (!there) return [];
    const reading = documentsAt.get(there) ?? seenOf(documentsOf(there, signal));
    documentsAt.set(there, reading);
    const [documents, agents, machines] = await Promise.all([
      reading,
      seenOf(there.agents([node.id], signal)),
      seenOf(there.machines([node.id], signal)),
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
  const { look, records, chains } = context;
  const nodes = config.nodes.map(({ id }) => id);
  const [away, agents, machines, watched, head, kmsKey] = await Promise.all([
    readAway(look, config, signal),
    seenOf(look.agents(nodes, signal)),
    seenOf(look.machines(nodes, signal)),
    seenOf(records.readWatch(config.id, 'home', signal).then((found) => found?.state)),
    seenOf(chains.headOf(config, signal)),
    readKmsKey(context, config, signal),
  ]);
  return { stack: look.stack, away, agents, machines, watched, head, kmsKey };
};

export const readClients = async (
  { records, clock }: Context,
  { id, nodes }: ValidatorConfig,
): Promise<Record<NodeId, Observed<ClientSeen | undefined>>> => {
  const signal = clock.timeout(readMs);
  const entries = nodes.map(
    async (node) => [node.id, await seenOf(records.readClient(id, node.id, signal))] as const,
  );
  return Object.fromEntries(await Promise.all(entries));
};
