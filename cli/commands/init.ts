import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { registry } from '../../chains/registry.ts';
import { timingArithmetic } from '../../core/config/check-timing.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { parseDraftFile } from '../../core/config/validators-file.ts';
import { BatonError } from '../../core/errors.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { exitCodes } from '../exit-codes.ts';
import { answersIn, type InitAnswers } from '../init/answers.ts';
import { addedTo, newFile, requireFree, textOf, writeWhole, type Made } from '../init/file.ts';
import {
  commandsFor,
  nodeSteps,
  stepLines,
  guardFileOf,
  type GuardStack,
  type NodeSteps,
} from '../init/next-steps.ts';
import { askNode, askValidator } from '../init/questions.ts';
import { ask, askYes, type Terminal, withWayBack } from '../init/terminal.ts';
import type { CommandResult } from '../output.ts';
import { valueOf } from '../plan/text.ts';

export interface InitOptions {
  /** Where validators.yaml is, or is to be. */
  readonly out: string;
  /** Add to the file instead of making it. */
  readonly add?: boolean;
  readonly force?: boolean;
  readonly yes?: boolean;
  /** Where it is known, the guards' files name it. */
  readonly stack?: GuardStack | undefined;
  /** A JSON file with the answers: nothing is asked. */
  readonly answers?: string;
  /** Makes the terminal when something is to be asked. @throws BatonError when there is none. */
  readonly terminal: () => Terminal;
}

const fromFile = async (file: string): Promise<InitAnswers> => {
  const text = await textOf(file);
  if (text === undefined) {
    throw new BatonError('InputInvalid', `${file} does not exist`, {
      field: '--answers',
      fix: 'Give the path of a JSON file.',
    });
  }
  return answersIn(text, file);
};

const fromPerson = async (terminal: Terminal, known: readonly string[]): Promise<InitAnswers> => {
  if (
    known.length === 0 ||
    !(await askYes(terminal, 'Add a node to a validator of the file? (No adds a validator)', false))
  ) {
    return askValidator(terminal, known);
  }
  const there = validatorId.refine(
    (id) => known.includes(id),
    `expected one of ${known.slice(0, 20).join(', ')}`,
  );
  const validator = await ask(terminal, {
    field: 'validator',
    about: 'Id of the validator',
    schema: there,
  });
  return {
    node: { ...(await askNode(terminal)), validator: validatorId.parse(validator) } as Extract<
      InitAnswers,
      { node: unknown }
    >['node'],
  };
};

const stepsOf = (of: {
  made: Made;
  answers: InitAnswers;
  out: string;
  stack: GuardStack | undefined;
}) => {
  const { made, answers, out, stack } = of;
  const added = 'node' in answers;
  const config = (
    added
      ? made.file.validators.find(({ id }) => id === answers.node.validator)
      : made.file.validators.at(-1)
  ) as ValidatorConfig;
  const nodes = config.nodes
    .filter(({ name }) => !added || name === answers.node.name)
    .map((node) => nodeSteps(config, node, { ...answers, stack }));
  return { config, nodes, commands: commandsFor(config, out, added) };
};

const agreed = async (
  made: Made,
  options: InitOptions,
  terminal: () => Terminal,
  sum: string,
): Promise<boolean> => {
  if (options.yes) return true;
  const at = terminal();
  for (const line of [...made.text.trimEnd().split('\n'), `timing: ${sum}`]) at.say(line);
  return askYes(at, `Write this to ${options.out}?`, false);
};

/**
 * A file that is there may have been filled in by hand, so only `--force` replaces it.
 * @returns a line for each that was kept.
 */
const writeGuardFiles = async (
  config: ValidatorConfig,
  nodes: readonly NodeSteps[],
  { out, force }: InitOptions,
): Promise<string[]> => {
  const kept: string[] = [];
  for (const { node, guard } of nodes) {
    const file = guardFileOf(out, config.id, node);
    if (!force && (await textOf(file)) !== undefined) {
      kept.push(`${file} already exists and was not changed.`);
      continue;
    }
    await mkdir(dirname(file), { recursive: true });
    await writeWhole(`${JSON.stringify(guard, null, 2)}\n`, file, 'anything');
  }
  return kept;
};

const initWith = async (
  options: InitOptions,
  terminal: () => Terminal,
): Promise<CommandResult<'init'>> => {
  const { out, add, force = false } = options;
  const before = add ? await textOf(out) : undefined;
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
      : parseDraftFile(valueOf(before, out), registry).validators.map(({ id }) => id);
  const draft = async (at: () => Terminal) => {
    const answers =
      options.answers === undefined
        ? await fromPerson(at(), known)
        : await fromFile(options.answers);
    const made = before === undefined ? newFile(answers, out) : addedTo(before, answers, out);
    const steps = stepsOf({ made, answers, out, stack: options.stack });
    const timing = timingArithmetic(steps.config.timing).sentence;
    return { ...steps, made, timing, isAgreed: await agreed(made, options, at, timing) };
  };
  const { config, nodes, commands, made, timing, isAgreed } = await (options.answers === undefined
    ? withWayBack(terminal(), (at) => draft(() => at))
    : draft(terminal));
  const json = { file: out, validator: config.id, timing, nodes, commands };
  if (!isAgreed) {
    return {
      lines: ['Nothing was written.'],
      json: { ...json, written: false },
      exitCode: exitCodes.refused,
    };
  }
  await writeWhole(made.text, out, !add && force ? 'anything' : { exactly: before ?? null });
  const kept = await writeGuardFiles(config, nodes, options);
  return {
    lines: [
      `${out} is written. timing: ${timing}`,
      ...kept,
      '',
      ...stepLines(config, nodes, commands, out),
    ],
    json: { ...json, written: true },
  };
};

/**
 * Writes validators.yaml from answers, and tells what else is needed for exactly them. Needs no
 * AWS.
 */
export const init = async (options: InitOptions): Promise<CommandResult<'init'>> => {
  let opened: Terminal | undefined;
  try {
    return await initWith(options, () => (opened ??= options.terminal()));
  } finally {
    opened?.close();
  }
};
