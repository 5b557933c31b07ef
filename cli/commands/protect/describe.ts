import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { formatList, pluralize } from '../../../core/format.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { readOptionalText, writeAtomically } from '../../io/files.ts';
import { parseDraftText } from '../../io/validators-text.ts';
import type { Context } from '../../operations/context.ts';
import { createLookupDeps, type LookupDeps } from '../../operations/discovery/lookup.ts';
import { addToDraft, type Draft } from '../../operations/draft/file.ts';
import {
  guardFilePath,
  listPlaceholders,
  listSecretCommands,
  sharedGuardFilePath,
  type GuardStack,
  type NodeSteps,
} from '../../operations/draft/next-steps.ts';
import { readFleet, writeGuardFile } from '../../operations/init/init.ts';
import { choosePolicy, requireSignable, type PromptDeps } from '../../operations/init/prompts.ts';
import { summarize } from '../../operations/init/summary.ts';
import { readGuardFile } from '../../operations/nodes/guard-file.ts';
import { createAnswersSource, rethrowAtAnswer, type DescribeAnswers } from './describe-answers.ts';
import { describeAtTerminal } from './describe-prompts.ts';
import type { DescribeSource } from './describe-source.ts';
import type { OpenHost } from './describe-survey.ts';
import { findSigner, listConfiguredKeys, listUnlistedKeys } from './signers.ts';
import { requireSupported } from './supported.ts';

/** The first phase of `baton protect`: gives a watched validator its nodes and their guards' files. */

export { describeAnswers, type DescribeAnswers } from './describe-answers.ts';

export interface DescribeOptions {
  readonly validator: ValidatorId;
  /** The path of validators.yaml. */
  readonly file: string;
  readonly answers: DescribeAnswers | undefined;
  /** Already knows the destinations of the answers, which --ssh overrides. */
  readonly openHost: OpenHost;
  /** Called before anything is written. It throws if a later phase would fail. */
  readonly review: (
    config: ValidatorConfig,
    getUnit: (node: NodeConfig) => string,
  ) => Promise<void>;
  readonly lookup?: LookupDeps;
}

interface Task extends PromptDeps, Pick<DescribeOptions, 'validator' | 'file'> {
  /** validators.yaml as it is now. */
  readonly text: string;
  readonly stack: GuardStack;
}

interface Guards {
  readonly nodes: NodeSteps[];
  readonly warnings: string[];
}

const listUndescribed = async (file: string, config: ValidatorConfig): Promise<NodeConfig[]> => {
  if ((await readOptionalText(sharedGuardFilePath(file, config.id))) !== undefined) return [];
  const texts = await Promise.all(
    config.nodes.map(({ name }) => readOptionalText(guardFilePath(file, config.id, name))),
  );
  return config.nodes.filter((_, index) => texts[index] === undefined);
};

/** Whether the file lists the validator's nodes, and each has its guard's file. */
export const isDescribed = async (file: string, validator: ValidatorId): Promise<boolean> => {
  const text = await readOptionalText(file);
  if (text === undefined) return false;
  const config = parseDraftText(text, file).validators.find(({ id }) => id === validator);
  return config !== undefined && (await listUndescribed(file, config)).length === 0;
};

const requireComplete = (config: ValidatorConfig, node: NodeConfig, { guard }: NodeSteps): void => {
  // Both sources give every field of `chain`, so only the peers can still have a placeholder.
  if (listPlaceholders(config, node, guard).length === 0) return;
  throw new BatonError(
    'InputInvalid',
    `baton protect cannot complete the guard’s file of ${node.name}; nothing was written`,
    {
      field: 'policy.onControlPlaneLoss',
      fix: 'The policy ask needs each guard’s peers. Describe the nodes with: baton init --add',
    },
  );
};

const draftEntry = async (source: DescribeSource, task: Task): Promise<Draft> => {
  const watched = task.fleet.readEntry(task.validator);
  const entry = source.withMode?.(watched) ?? watched;
  requireSignable(entry);
  const named = await source.getMachines(entry);
  const findings = [...source.findings].filter(([node]) =>
    named.nodes.some(({ name }) => name === node),
  );
  const signer = findSigner(new Map(findings), entry.chain);
  const machines = { ...named, holder: signer?.node ?? named.holder };
  const unlisted = listUnlistedKeys(signer?.unit, entry.chain);
  const publicKeys = [...listConfiguredKeys(entry.chain), ...unlisted];
  const chain = unlisted.length > 0 ? { ...entry.chain, publicKeys } : entry.chain;
  const custody = await source.getCustody(entry, machines);
  const { proposed } = await choosePolicy(source, task, { ...entry, ...custody }, machines);
  const validator = { id: entry.id, chain, ...custody, ...machines, ...proposed };
  return addToDraft(task.text, { validator }, task.file);
};

const draftGuards = async (
  source: DescribeSource,
  task: Task,
  draft: Draft,
  { config, nodes }: { readonly config: ValidatorConfig; readonly nodes: readonly NodeConfig[] },
): Promise<Guards> => {
  const { chain, vantages } = config;
  const guards: Guards = { nodes: [], warnings: [] };
  const described = config.nodes.filter((node) => !nodes.includes(node));
  const written = task.fleet.readSibling({ ...config, nodes: described });
  // The standbys take what only the holder's machine shows.
  const isHolder = ({ name }: NodeConfig): boolean => name === config.holder;
  for (const node of [...nodes.filter(isHolder), ...nodes.filter((one) => !isHolder(one))]) {
    const { name } = node;
    const sibling = guards.nodes.at(-1)?.guard ?? written;
    const subject = { chain, vantages, names: [name], sibling };
    const install = await source.getInstall(name, subject);
    const summary = summarize(draft, { node: { validator: config.id, name }, ...install }, task);
    for (const steps of summary.nodes) requireComplete(config, node, steps);
    guards.nodes.push(...summary.nodes);
    const secrets = listSecretCommands(config, { ...task, added: [name] }).map(
      (command) => `! The fence test needs the credentials of ${name}’s power switch: ${command}`,
    );
    guards.warnings.push(...summary.warnings, ...secrets);
  }
  return guards;
};

const describe = async (
  source: DescribeSource,
  task: Task,
): Promise<Guards & { draft: Draft; config: ValidatorConfig }> => {
  const { validator, file, text, fleet } = task;
  const isWatched = fleet.monitored.some(({ id }) => id === validator);
  const draft = isWatched
    ? await draftEntry(source, task)
    : { text, file: parseDraftText(text, file) };
  const config = draft.file.validators.find(({ id }) => id === validator);
  if (!config) {
    const ids = [...fleet.monitored, ...fleet.validators].map(({ id }) => id);
    throw new BatonError('ValidatorUnknown', `${validator} is not in ${file}`, {
      fix: `Name one of these: ${ids.join(', ')}`.slice(0, 300),
    });
  }
  // The guards' files of a watched validator are left from a run that did not finish.
  const nodes = isWatched ? config.nodes : await listUndescribed(file, config);
  const guards = await draftGuards(source, task, draft, { config, nodes });
  return { draft, config, ...guards };
};

const readTask = async (context: Context, options: DescribeOptions): Promise<Task> => {
  const { validator, file, lookup = createLookupDeps() } = options;
  const text = await readOptionalText(file);
  if (text === undefined) {
    throw new BatonError('InputInvalid', `${file} does not exist`, {
      field: '--file',
      fix: 'Run the command in the folder that baton eject wrote, or name the file with --file.',
    });
  }
  const { table, keys, stackReader } = context;
  const region = await table.client.config.region();
  const stack = { region, table: table.table, keyId: keys.keyId };
  const fleet = readFleet(text, file);
  return { validator, file, text, lookup, fleet, stack, stackName: stackReader.stack };
};

/**
 * validators.yaml is written last, so a run that is killed leaves the validator watched, and the
 * next one starts again. A validator that has nodes only gets the guards' files that it lacks.
 */
export const describeNodes = async (context: Context, options: DescribeOptions): Promise<void> => {
  const { validator, file, answers, openHost } = options;
  const task = await readTask(context, options);
  const before = [...task.fleet.monitored, ...task.fleet.validators].find(
    ({ id }) => id === validator,
  );
  if (before) requireSupported(before);
  const run = (source: DescribeSource): ReturnType<typeof describe> => describe(source, task);
  const { draft, config, nodes, warnings } = await (answers === undefined
    ? describeAtTerminal(context, { ...task, openHost }, run)
    : run(createAnswersSource(context, answers, openHost)).catch((error: unknown) =>
        rethrowAtAnswer(answers, error),
      ));

  const getUnit = (node: NodeConfig): string => {
    const drafted = nodes.find((steps) => steps.node === node.name)?.guard;
    return String((drafted ?? readGuardFile(file, { config, node }))['unit']);
  };
  await options.review(config, getUnit);
  if (nodes.length === 0) return;

  const written: string[] = [];
  for (const steps of nodes) {
    await writeGuardFile(file, config, steps);
    written.push(guardFilePath(file, validator, steps.node));
  }
  if (draft.text !== task.text) {
    await writeAtomically(draft.text, file, { exactly: task.text });
    written.push(file);
  }
  const role =
    config.custody === 'gate'
      ? 'signs today, and every node will sign after the hand-over'
      : 'is the holder, the node that signs';
  context.output.progress(`Wrote ${formatList(written)}. ${config.holder} ${role}.`);
  const added =
    listConfiguredKeys(config.chain).length - listConfiguredKeys((before ?? config).chain).length;
  if (added > 0) {
    context.output.progress(
      `! Its client has ${pluralize(added, 'more key')} than Baton watched. ${file} now lists them all, because they move together.`,
    );
  }
  for (const warning of new Set(warnings)) context.output.progress(warning);
};
