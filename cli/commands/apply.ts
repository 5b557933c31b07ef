import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { isPlaceholder } from '../../core/approvals/statement.ts';
import { atStake } from '../../core/watch/still-signing.ts';
import { checkAdmission, requireSilentKeys, type Admission } from '../admission/admit.ts';
import { type Context, parseWords } from '../context.ts';
import type { CommandResult } from '../output.ts';
import {
  changeLines,
  changesOf,
  keptLines,
  requirePlan,
  type Change,
  type Changes,
} from '../plan/changes.ts';
import { floorToAsk, requireAccepted, withFloor, type FarFloor } from '../plan/floors.ts';
import { readFloor, writeChange, writeEnrolment, type Floor } from '../plan/write.ts';

const shortestAttest = 20;

export interface ApplyOptions {
  readonly yes?: boolean;
  /** The statement of a person that no other copy of the key can sign; needed to enrol. */
  readonly attest?: string;
  /**
   * First digits of the id that `baton plan` printed: nothing is written when the file or the table
   * is not as it was then.
   */
  readonly plan?: string;
  /** A floor far above the head that was told and is meant: its height. */
  readonly acceptFloor?: string;
  /** Exported validators, comma-separated, whose key has been fenced in the other stack. */
  readonly reclaim?: string;
}

/**
 * What a person states to enrol: asked at the terminal where no option says it. Empty where nobody
 * is enrolled, or nobody can be asked.
 */
const statementFor = async (
  context: Context,
  enrolling: readonly ValidatorConfig[],
  { attest }: ApplyOptions,
): Promise<string> => {
  if (attest !== undefined) return parseWords(attest, '--attest');
  if (enrolling.length === 0) return '';
  const said = await context.ask(
    `${atStake}\nWhere was the key until now, and what did you do so that no other copy of it can sign?`,
  );
  return said === null || said === '' ? '' : parseWords(said, '--attest');
};

/** @throws BatonError InputInvalid: a node may sign by these words. */
const requireStatement = (
  action: string,
  configs: readonly ValidatorConfig[],
  statement: string,
): void => {
  if (configs.length === 0) return;
  const names = configs.map(({ id }) => id).join(', ');
  const field = '--attest';
  const fix = `Say after ${field} where the key was, and what you did so that no copy of it can sign (at least ${shortestAttest} characters).`;
  if (statement.length < shortestAttest) {
    throw new BatonError(
      'InputInvalid',
      `${action} ${names} needs your statement that no other copy of the key can sign`,
      { field, fix },
    );
  }
  if (isPlaceholder(statement, names.split(', '))) {
    throw new BatonError(
      'InputInvalid',
      'the statement is only the example that Baton shows, and says nothing of this key',
      { field, fix },
    );
  }
};

const asked = async (
  context: Context,
  changes: Changes,
  options: ApplyOptions,
): Promise<boolean> => {
  for (const line of [...changes.changes.flatMap(changeLines), ...keptLines(changes.kept)]) {
    context.output.progress(line);
  }
  return options.yes || (await context.confirm('Write this?'));
};

const floorsToAsk = async (
  context: Context,
  changes: readonly Change[],
): Promise<Map<string, FarFloor>> => {
  const found = new Map<string, FarFloor>();
  for (const change of changes) {
    const far = await floorToAsk(context, change);
    if (far) found.set(change.config.id, far);
  }
  return found;
};

const readFloors = async (
  context: Context,
  admissions: readonly Admission[],
): Promise<Map<string, Floor>> => {
  const floors = new Map<string, Floor>();
  for (const admission of admissions)
    floors.set(admission.config.id, await readFloor(context, admission));
  return floors;
};

/** A staged key makes a change of an unchanged configuration. */
const withStagedKey = (change: Change, admission: Admission | undefined): Change => {
  if (!admission?.staged) return change;
  return {
    ...change,
    kind: change.kind === 'enrol' ? 'enrol' : 'change',
    staged: admission.staged,
  };
};

/**
 * Where the chain cannot confirm that the new keys are silent, only the operator's statement is left.
 */
const confirmSilence = async (
  context: Context,
  admissions: readonly Admission[],
  options: ApplyOptions & { readonly attest: string },
): Promise<'confirmed' | 'attested' | 'declined'> => {
  if (await requireSilentKeys(context, admissions)) return 'confirmed';
  const configs = admissions.flatMap(({ mustBeSilent }) => mustBeSilent ?? []);
  const statement =
    options.attest || (await statementFor(context, configs, { yes: options.yes === true }));
  requireStatement('giving a new key to', configs, statement);
  const isAccepted = options.yes || (await context.confirm('Enrol on your word alone?'));
  return isAccepted ? 'attested' : 'declined';
};

/** Validates all of the file, shows what would change, asks, and only then writes. */
export const apply = async (
  context: Context,
  file: string,
  options: ApplyOptions,
): Promise<CommandResult<'apply'>> => {
  const read = await changesOf(context, file);
  const { id } = read;
  if (options.plan !== undefined) requirePlan(id, options.plan, file);
  const enrolling = read.changes.filter(({ kind }) => kind === 'enrol').map(({ config }) => config);
  const attest = await statementFor(context, enrolling, options);
  requireStatement('enrolling', enrolling, attest);
  const admissions = await checkAdmission(
    context,
    read.changes.map(({ config, kind, before }) => ({
      config,
      purpose: kind === 'enrol' ? 'enrol' : 'change',
      stored: before,
    })),
    options.reclaim?.split(','),
  );
  const admitted = new Map(admissions.map((admission) => [admission.config.id, admission]));
  const newKeys = admissions.filter(({ mustBeSilent }) => mustBeSilent);
  for (const { low } of (await readFloors(context, newKeys)).values()) {
    if (low !== null) context.output.progress(`! ${low}`);
  }
  const planned = read.changes.map((change) =>
    withStagedKey(change, admitted.get(change.config.id)),
  );
  const far = await floorsToAsk(context, planned);
  const changes = planned.map((change) => withFloor(change, far.get(change.config.id) ?? null));
  const todo = changes.filter(({ kind }) => kind !== 'unchanged');
  const json = { changes: changes.map(({ config, kind }) => ({ validator: config.id, kind })) };
  if (todo.length === 0) {
    return {
      lines: [...changes.flatMap(changeLines), 'Nothing to do.'],
      json: { ...json, applied: false },
    };
  }
  const refused: CommandResult<'apply'> = {
    lines: ['Nothing was written. Add --yes to skip the confirmation.'],
    json: { ...json, applied: false },
    exitCode: 4,
  };
  if (!(await asked(context, { ...read, changes }, options))) return refused;
  for (const floor of far.values()) {
    await requireAccepted(context, floor, { accepted: options.acceptFloor, mayAsk: !options.yes });
  }
  const silence = await confirmSilence(context, admissions, { ...options, attest });
  if (silence === 'declined') return refused;
  // The operator may have taken an hour, and the old signer may have signed until a moment ago.
  const floors = await readFloors(context, newKeys);
  requirePlan((await changesOf(context, file)).id, id, file);
  const written: string[] = [];
  for (const change of todo) {
    const admission = admitted.get(change.config.id);
    const floor = floors.get(change.config.id)?.floor;
    written.push(
      change.kind === 'enrol' && admission && floor
        ? await writeEnrolment(context, change, admission, { floor, statement: attest, written })
        : await writeChange(context, change, admission, {
            floor,
            isSilent: silence === 'confirmed',
            written,
          }),
    );
  }
  await context.records.writeFleet(changes.map(({ config }) => config.id));
  return { lines: written, json: { ...json, applied: true } };
};
