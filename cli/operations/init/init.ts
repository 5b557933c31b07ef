import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Node } from 'yaml';
import { isRecord } from '../../../core/config/chain-rules.ts';
import { explainTiming } from '../../../core/config/check-timing.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { listRoleApprovers } from '../../../core/config/roles.ts';
import { listVantageWarnings } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import { formatList } from '../../../core/format.ts';
import { listStopLossWarnings } from '../../../core/view/stop-loss.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { withAnswers, type InitAnswers } from '../draft/answers.ts';
import { addToDraft, createDraft, type Draft } from '../draft/file.ts';
import { readOptionalText, requireFree, writeAtomically } from '../../io/files.ts';
import { createLookupDeps, type LookupDeps } from '../discovery/lookup.ts';
import { resolveNetwork } from '../../../core/config/networks.ts';
import {
  formatSettings,
  mergeSettings,
  omitSettings,
  type GuardSettings,
} from '../draft/guard-settings.ts';
import {
  guardFilePath,
  sharedGuardFilePath,
  type GuardStack,
  type NodeSteps,
} from '../draft/next-steps.ts';
import { promptAnswers, type Entry, type Fleet } from './prompts.ts';
import { summarize, type Summary } from './summary.ts';
import { promptYesNo, type Terminal, withBackNavigation } from '../../io/prompt.ts';
import type { CommandResult } from '../../io/output.ts';
import { parseDraftText } from '../../io/validators-text.ts';
import { findEntryIndex, parseYaml, parseYamlDocument } from '../../io/yaml.ts';
import type { initJson } from './json.ts';
import { generatedFields } from '../nodes/guard-file.ts';
import { deriveSettings, readLayer, subtractSettings } from '../nodes/guard-layers.ts';

export interface InitOptions {
  /** The path of validators.yaml. */
  readonly out: string;
  /** Add to the file instead of creating it. */
  readonly add?: boolean;
  readonly force?: boolean;
  readonly yes?: boolean;
  /** If the stack is known, it is written into the guards' files. */
  readonly stack?: GuardStack | undefined;
  /** The names of the stack's roles and parameters begin with it. */
  readonly stackName?: string | undefined;
  readonly lookup?: LookupDeps;
  /** A JSON file with the answers, instead of prompts. */
  readonly answers?: string;
  /** Opens the terminal at the first prompt. @throws BatonError if there is none. */
  readonly terminal: () => Terminal;
}

const readAnswersFile = async (file: string): Promise<string> => {
  const text = await readOptionalText(file);
  if (text === undefined) {
    throw new BatonError('InputInvalid', `${file} does not exist`, {
      field: '--answers',
      fix: 'Give the path of a JSON file.',
    });
  }
  return text;
};

/** @throws BatonError ConfigInvalid. */
const readShared = (out: string, id: string): GuardSettings | undefined =>
  readLayer(sharedGuardFilePath(out, id))?.settings;

export const readFleet = (text: string | undefined, out: string): Fleet => {
  const value = text === undefined ? undefined : parseYaml(text, out);
  const {
    validators = [],
    monitored = [],
    groups,
  } = text === undefined ? {} : parseDraftText(text, out);
  const readSibling: Fleet['readSibling'] = ({ id, nodes }) => {
    const shared = readShared(out, id);
    const own = readLayer(guardFilePath(out, id, nodes.at(-1)?.name ?? ''))?.settings;
    return shared ? mergeSettings(shared, own) : own;
  };
  const readEntry = (id: string): Entry =>
    (value as { validators: Entry[] }).validators[findEntryIndex(text ?? '', out, id)] as Entry;
  return { validators, monitored, groups, readEntry, readSibling };
};

/** Resolves the network's name, and names the one operator unless others may approve. */
const completeAnswers = (answers: InitAnswers, stackName: string): InitAnswers => {
  if ('node' in answers) return answers;
  const { chain, policy = {} } = answers.validator;
  const approvers = listRoleApprovers(stackName, 'operator');
  const validator = {
    ...answers.validator,
    ...(chain !== undefined && { chain: resolveNetwork(chain) }),
    ...(answers.singleOperator && isRecord(policy) && { policy: { approvers, ...policy } }),
  };
  return { ...answers, validator };
};

/** Shows only the entry, because the file may have a thousand. */
const printEntry = (terminal: Terminal, draft: Draft, id: string, out: string): void => {
  const path = ['validators', findEntryIndex(draft.text, out, id)];
  const { range } = parseYamlDocument(draft.text, out).getIn(path, true) as Node;
  const [start = 0, end] = range ?? [];
  const entry = draft.text.slice(draft.text.lastIndexOf('\n', start) + 1, end);
  for (const line of ['', ...entry.trimEnd().split('\n')]) terminal.print(line);
};

const confirmDraft = (
  terminal: Terminal,
  draft: Draft,
  id: string,
  out: string,
): Promise<boolean> => {
  printEntry(terminal, draft, id, out);
  return promptYesNo(terminal, `Write this to ${out}?`, false);
};

/** A complete file would miss every later edit of the shared file and of validators.yaml. */
const keepDifferences = (
  guard: GuardSettings,
  config: ValidatorConfig,
  shared: GuardSettings,
): GuardSettings => {
  const unasked = 'paths' in shared ? [...generatedFields, 'paths'] : generatedFields;
  const inherited = mergeSettings(deriveSettings(config), shared);
  return subtractSettings(omitSettings(guard, unasked), inherited);
};

export const writeGuardFile = async (
  out: string,
  config: ValidatorConfig,
  { node, guard }: NodeSteps,
  shared: GuardSettings | undefined = readShared(out, config.id),
): Promise<void> => {
  const file = guardFilePath(out, config.id, node);
  const settings = shared ? keepDifferences(guard, config, shared) : guard;
  await mkdir(dirname(file), { recursive: true });
  await writeAtomically(formatSettings(settings), file, 'anything');
};

/**
 * An existing file may have been edited by hand, so only `--force` replaces it.
 * @returns a line for each file that was kept.
 */
const writeGuardFiles = async (
  config: ValidatorConfig,
  nodes: readonly NodeSteps[],
  shared: GuardSettings | undefined,
  { out, force }: InitOptions,
): Promise<string[]> => {
  const kept: string[] = [];
  for (const steps of nodes) {
    const file = guardFilePath(out, config.id, steps.node);
    if (!force && (await readOptionalText(file)) !== undefined) {
      kept.push(`${file} already exists and was not changed.`);
      continue;
    }
    await writeGuardFile(out, config, steps, shared);
  }
  return kept;
};

const runInit = async (
  options: InitOptions,
  terminal: () => Terminal,
): Promise<CommandResult<typeof initJson>> => {
  const { out, add, force = false } = options;
  const before = add ? await readOptionalText(out) : undefined;
  if (add && before === undefined) {
    throw new BatonError('InputInvalid', `${out} does not exist, so nothing can be added to it`, {
      field: '--add',
      fix: 'To create the file, run baton init without --add.',
    });
  }
  if (!add) await requireFree(out, force);
  const fleet = readFleet(before, out);
  const { stackName = 'baton', lookup = createLookupDeps(), stack } = options;
  const build = (answers: InitAnswers): Summary & { readonly draft: Draft } => {
    const draft =
      before === undefined ? createDraft(answers, out) : addToDraft(before, answers, out);
    return { draft, ...summarize(draft, answers, { file: out, stack, stackName }) };
  };
  const buildDraft = async (getTerminal: () => Terminal) => {
    const built =
      options.answers === undefined
        ? build(await promptAnswers(getTerminal(), { lookup, stackName, fleet }))
        : withAnswers(await readAnswersFile(options.answers), options.answers, (answers) =>
            build(completeAnswers(answers, stackName)),
          );
    const isConfirmed =
      options.yes === true ||
      (await confirmDraft(getTerminal(), built.draft, built.config.id, out));
    return { ...built, isConfirmed };
  };
  const { config, nodes, stages, warnings, draft, isConfirmed } = await (options.answers ===
  undefined
    ? withBackNavigation(terminal(), (replaying) => buildDraft(() => replaying))
    : buildDraft(terminal));
  const json = {
    file: out,
    validator: config.id,
    timing: explainTiming(config.timing).sentence,
    nodes,
    commands: stages.flatMap(({ commands }) => commands),
  };
  if (!isConfirmed) {
    return {
      lines: ['Nothing was written.'],
      json: { ...json, written: false },
      exitCode: exitCodes.refused,
    };
  }
  const overwrite = !add && force ? 'anything' : { exactly: before ?? null };
  const hasSecret = listVantageWarnings(config).length > 0;
  const instances = config.nodes.flatMap(({ name, power }) =>
    power === true ? { name, loss: undefined } : [],
  );
  // Read first, so that an invalid file leaves nothing half written.
  const shared = readShared(out, config.id);
  await writeAtomically(draft.text, out, overwrite, hasSecret ? 0o600 : 0o644);
  const kept = await writeGuardFiles(config, nodes, shared, options);
  const guardFiles = nodes.map(({ node }) => guardFilePath(out, config.id, node));
  return {
    lines: [
      `${out} is written. Each node’s guard file is in ${formatList(guardFiles)}.`,
      ...kept,
      ...warnings,
      // At a terminal, the question has said this.
      ...(options.answers === undefined ? [] : listStopLossWarnings(instances)),
      ...stages.flatMap(({ title, commands }) => [
        '',
        title,
        ...commands.map((line) => `  ${line}`),
      ]),
    ],
    json: { ...json, written: true },
  };
};

/**
 * `baton init`: writes validators.yaml from the answers, and prints the next steps for that
 * validator. Needs no AWS.
 */
export const init = async (options: InitOptions): Promise<CommandResult<typeof initJson>> => {
  let opened: Terminal | undefined;
  try {
    return await runInit(options, () => (opened ??= options.terminal()));
  } finally {
    opened?.close();
  }
};
