import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { registry } from '../../chains/registry.ts';
import { explainTiming } from '../../core/config/check-timing.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { parseDraftFile } from '../../core/config/validators-file.ts';
import { BatonError } from '../../core/errors.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { exitCodes } from '../shared/exit-codes.ts';
import { parseAnswers, type InitAnswers } from './answers.ts';
import { addToDraft, createDraft, type Draft } from './file.ts';
import { readOptionalText, requireFree, writeAtomically } from '../shared/files.ts';
import {
  listCommands,
  buildNodeSteps,
  formatNextSteps,
  guardFilePath,
  type GuardStack,
  type NodeSteps,
} from './next-steps.ts';
import { promptNode, promptValidator } from './prompts.ts';
import { prompt, promptYesNo, type Terminal, withBackNavigation } from './terminal.ts';
import type { CommandResult } from '../shared/output.ts';
import { parseYaml } from '../shared/yaml.ts';

export interface InitOptions {
  /** The path of validators.yaml. */
  readonly out: string;
  /** Add to the file instead of creating it. */
  readonly add?: boolean;
  readonly force?: boolean;
  readonly yes?: boolean;
  /** If the stack is known, it is written into the guards' files. */
  readonly stack?: GuardStack | undefined;
  /** A JSON file with the answers, instead of prompts. */
  readonly answers?: string;
  /** Opens the terminal at the first prompt. @throws BatonError if there is none. */
  readonly terminal: () => Terminal;
}

const readAnswersFile = async (file: string): Promise<InitAnswers> => {
  const text = await readOptionalText(file);
  if (text === undefined) {
    throw new BatonError('InputInvalid', `${file} does not exist`, {
      field: '--answers',
      fix: 'Give the path of a JSON file.',
    });
  }
  return parseAnswers(text, file);
};

const promptAnswers = async (
  terminal: Terminal,
  known: readonly string[],
): Promise<InitAnswers> => {
  if (
    known.length === 0 ||
    !(await promptYesNo(
      terminal,
      'Add a node to a validator of the file? (No adds a validator)',
      false,
    ))
  ) {
    return promptValidator(terminal, known);
  }
  const knownValidator = validatorId.refine(
    (id) => known.includes(id),
    `expected one of ${known.slice(0, 20).join(', ')}`,
  );
  const validator = await prompt(terminal, {
    field: 'validator',
    text: 'Id of the validator',
    schema: knownValidator,
  });
  return {
    node: { ...(await promptNode(terminal)), validator: validatorId.parse(validator) } as Extract<
      InitAnswers,
      { node: unknown }
    >['node'],
  };
};

const buildNextSteps = (input: {
  draft: Draft;
  answers: InitAnswers;
  out: string;
  stack: GuardStack | undefined;
  /** The validators that had nodes before. */
  known: readonly string[];
}) => {
  const { draft, answers, out, stack, known } = input;
  const added = 'node' in answers;
  const validator = added ? answers.node.validator : String(answers.validator['id']);
  const config = draft.file.validators.find(({ id }) => id === validator);
  if (!config) {
    throw new BatonError('InputInvalid', `${validator} has no nodes; nothing was written`, {
      field: 'validator.nodes',
      fix: 'Give holder and nodes. A validator without nodes needs no init: see docs/validators.md.',
    });
  }
  const nodes = config.nodes
    .filter(({ name }) => !added || name === answers.node.name)
    .map((node) => buildNodeSteps(config, node, { ...answers, stack }));
  return { config, nodes, commands: listCommands(config, out, known.includes(validator)) };
};

const confirmDraft = async (
  draft: Draft,
  options: InitOptions,
  terminal: () => Terminal,
  timing: string,
): Promise<boolean> => {
  if (options.yes) return true;
  const opened = terminal();
  for (const line of [...draft.text.trimEnd().split('\n'), `timing: ${timing}`]) opened.print(line);
  return promptYesNo(opened, `Write this to ${options.out}?`, false);
};

/**
 * An existing file may have been edited by hand, so only `--force` replaces it.
 * @returns a line for each file that was kept.
 */
const writeGuardFiles = async (
  config: ValidatorConfig,
  nodes: readonly NodeSteps[],
  { out, force }: InitOptions,
): Promise<string[]> => {
  const kept: string[] = [];
  for (const { node, guard } of nodes) {
    const file = guardFilePath(out, config.id, node);
    if (!force && (await readOptionalText(file)) !== undefined) {
      kept.push(`${file} already exists and was not changed.`);
      continue;
    }
    await mkdir(dirname(file), { recursive: true });
    await writeAtomically(`${JSON.stringify(guard, null, 2)}\n`, file, 'anything');
  }
  return kept;
};

const runInit = async (
  options: InitOptions,
  terminal: () => Terminal,
): Promise<CommandResult<'init'>> => {
  const { out, add, force = false } = options;
  const before = add ? await readOptionalText(out) : undefined;
  if (add && before === undefined) {
    throw new BatonError('InputInvalid', `${out} does not exist, so nothing can be added to it`, {
      field: '--add',
      fix: 'Type it without --add.',
    });
  }
  if (!add) await requireFree(out, force);
  const known =
    before === undefined
      ? []
      : parseDraftFile(parseYaml(before, out), registry).validators.map(({ id }) => id);
  const buildDraft = async (getTerminal: () => Terminal) => {
    const answers =
      options.answers === undefined
        ? await promptAnswers(getTerminal(), known)
        : await readAnswersFile(options.answers);
    const draft =
      before === undefined ? createDraft(answers, out) : addToDraft(before, answers, out);
    const steps = buildNextSteps({ draft, answers, out, stack: options.stack, known });
    const timing = explainTiming(steps.config.timing).sentence;
    return {
      ...steps,
      draft,
      timing,
      isConfirmed: await confirmDraft(draft, options, getTerminal, timing),
    };
  };
  const { config, nodes, commands, draft, timing, isConfirmed } = await (options.answers ===
  undefined
    ? withBackNavigation(terminal(), (replaying) => buildDraft(() => replaying))
    : buildDraft(terminal));
  const json = { file: out, validator: config.id, timing, nodes, commands };
  if (!isConfirmed) {
    return {
      lines: ['Nothing was written.'],
      json: { ...json, written: false },
      exitCode: exitCodes.refused,
    };
  }
  await writeAtomically(draft.text, out, !add && force ? 'anything' : { exactly: before ?? null });
  const kept = await writeGuardFiles(config, nodes, options);
  return {
    lines: [
      `${out} is written. timing: ${timing}`,
      ...kept,
      '',
      ...formatNextSteps(config, nodes, commands, out),
    ],
    json: { ...json, written: true },
  };
};

/**
 * `baton init`: writes validators.yaml from the answers, and prints the next steps for that
 * validator. Needs no AWS.
 */
export const init = async (options: InitOptions): Promise<CommandResult<'init'>> => {
  let opened: Terminal | undefined;
  try {
    return await runInit(options, () => (opened ??= options.terminal()));
  } finally {
    opened?.close();
  }
};
