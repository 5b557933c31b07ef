import { dutyKindOf } from '../../chains/registry.ts';
import { hashOf } from '../../core/canonical.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { isPlaceholder } from '../../core/people/statement.ts';
import { attemptId } from '../../core/safety/ids.ts';
import { enrol } from '../../core/safety/lease.ts';
import { durationMs } from '../../core/safety/time.ts';
import { dutyOf, floorAfter, type Watermark } from '../../core/safety/watermark.ts';
import { whoMaySign } from '../../core/view/standing.ts';
import { atStake } from '../../core/watch/still-signing.ts';
import { forEachLane } from '../arbiter-lanes.ts';
import { type Context, parseWords } from '../context.ts';
import { checkKmsKey } from '../kms-key.ts';
import type { Answer } from '../output.ts';
import {
  changeLines,
  changesOf,
  keptLines,
  requirePlan,
  type Change,
  type Changes,
} from '../plan/changes.ts';
import { floorToAsk, lowFloor, requireAccepted, withFloor, type FarFloor } from '../plan/floors.ts';
import { requireSilence } from '../require-silence.ts';
import { requireKeyMatches } from '../seal/compare-key.ts';

const shortestAttest = 20;
const headMs = durationMs(10_000);
const tableMs = durationMs(10_000);

export interface ApplyOptions {
  readonly yes: boolean;
  /** The statement of a person that no other copy of the key can sign; needed to enrol. */
  readonly attest?: string;
  /**
   * First digits of the id that `baton plan` printed: nothing is written when the file or the table
   * is not as it was then.
   */
  readonly plan?: string;
  /** A floor far above the head that was told and is meant: its height. */
  readonly acceptFloor?: string;
}

const noAnswer = ({ id }: ValidatorConfig, cause: unknown): BatonError =>
  new BatonError(
    'LeaseUnreachable',
    `no answer to the enrolment of ${id}: it may or may not have happened`,
    {
      cause,
      fix: 'Run the same command again to find out.',
    },
  );

const enrolOne = async (
  context: Context,
  config: ValidatorConfig,
  statement: string,
  watermark: Watermark,
): Promise<string> => {
  const holder = config.nodes.find((node) => node.name === config.holder);
  const vault = await context.records.readVault(config.id);
  if (!holder || !vault) {
    throw new BatonError('KeyMissing', `${config.id}: no key is sealed`, {
      fix: `baton seal ${config.id} --key-file FILE`,
    });
  }
  const by = await context.whoAmI();
  const term = 1 as Parameters<Context['keys']['releaseTo']>[0]['term'];
  const sealed = await context.keys.releaseTo({
    vault,
    validator: config.id,
    node: holder.id,
    term,
    principal: holder.principal,
  });
  const outcome = await context.lease.write(
    enrol({
      validator: config.id,
      holder: holder.id,
      attempt: attemptId.parse(`enrol/${config.id}/${hashOf(config)}`),
      sealed,
      watermark,
      evidence: {
        kind: 'attested',
        node: holder.id,
        term,
        by,
        atMs: context.clock.epochMs(),
        how: statement,
      },
    }),
  );
  if (outcome.outcome === 'refused') {
    throw new BatonError('AlreadyEnrolled', `${config.id} is enrolled already`, {
      fix: `baton status ${config.id}`,
    });
  }
  if (outcome.outcome === 'unknown') throw noAnswer(config, outcome.cause);
  return `${config.id}: enrolled in term 1. ${whoMaySign({ config, lease: outcome.lease })}`;
};

/**
 * Custody gate: the arbiter is opened with what may have been signed before; nobody signs until a
 * node is added.
 */
const openOne = async (
  context: Context,
  config: ValidatorConfig,
  floor: Watermark,
): Promise<string> => {
  const attempt = attemptId.parse(`enrol/${config.id}/${hashOf(config)}`);
  await forEachLane(config, async ({ lane, part }) => {
    const outcome = await context.arbiter.open({
      validator: config.id,
      lane,
      floor: part(floor),
      attempt,
    });
    if (outcome.outcome === 'refused') {
      throw new BatonError('AlreadyEnrolled', `${config.id} has an arbiter already`, {
        fix: `baton gate show ${config.id}`,
      });
    }
    if (outcome.outcome === 'unknown') throw noAnswer(config, outcome.cause);
  });
  return `${config.id}: its arbiter is open above ${dutyOf(floor)}; next: baton gate add ${config.id} NODE, for each node that should sign`;
};

/**
 * @throws BatonError KeyMissing, or KeyInvalid when the sealed key is that of another validator.
 */
const requireKey = async (context: Context, config: ValidatorConfig): Promise<void> => {
  await checkKmsKey(context, config);
  const vault = await context.records.vaults.read(config.id);
  if (!vault && config.kmsKey === undefined) {
    throw new BatonError('KeyMissing', `${config.id}: no key is sealed`, {
      fix: `baton seal ${config.id} --key-file FILE, then run this again`,
    });
  }
  if (vault) await requireKeyMatches(context, config, vault);
};

interface Floor {
  readonly floor: Watermark;
  /** Why the sealed sign state adds nothing to it, or null. */
  readonly low: string | null;
}

/**
 * What the first holder must not sign: at or below the head and a margin, or what the old signer's
 * state says, whichever is higher.
 */
const floorOf = async (context: Context, config: ValidatorConfig): Promise<Floor> => {
  const duty = dutyKindOf(config);
  const mark = (await context.records.readVault(config.id))?.watermark;
  const head = await context.chains.headOf(config, context.clock.timeout(headMs));
  const before = mark?.kind === duty.kind ? mark : null;
  const floor = floorAfter({
    before,
    duty,
    evidence: {},
    head,
    margin: config.policy.watermarkMargin,
  });
  if (floor) return { floor, low: mark === undefined ? null : lowFloor(config, mark, head) };
  const why =
    'too few vantages show the head of the chain, so Baton cannot tell which duties may already be signed';
  throw new BatonError('WatermarkUnknown', `${config.id}: ${why}`, {
    field: 'vantages',
    fix: 'Check the vantage URLs, then run it again.',
  });
};

const floorsOf = async (
  context: Context,
  enrolling: readonly ValidatorConfig[],
): Promise<Map<string, Floor>> => {
  const floors = new Map<string, Floor>();
  for (const config of enrolling) floors.set(config.id, await floorOf(context, config));
  return floors;
};

/**
 * @throws BatonError TableUnsafe: two winners of one term would be two signers; LeaseUnreachable
 * when that cannot be told.
 */
const requireLock = async (context: Context): Promise<void> => {
  const { state, sentence, next } = await context.tableCheck.safety(context.clock.timeout(tableMs));
  if (state === 'unsafe') {
    throw new BatonError('TableUnsafe', sentence, {
      fix:
        next ??
        'Use a single-Region table, or a strongly consistent one (both ReplicaRegion parameters of the stack), and enrol there.',
    });
  }
  if (state === 'unknown') {
    throw new BatonError('LeaseUnreachable', sentence, {
      fix: 'Check that you may call dynamodb:DescribeTable on it, then run it again.',
    });
  }
};

/** Everything that could refuse an enrolment and takes no time, before anybody is asked. */
const requireReady = async (
  context: Context,
  enrolling: readonly ValidatorConfig[],
  attest: string,
): Promise<void> => {
  if (enrolling.length === 0) return;
  requireStatement(enrolling, attest);
  await requireLock(context);
  for (const config of enrolling) await requireKey(context, config);
  for (const { low } of (await floorsOf(context, enrolling)).values()) {
    if (low !== null) context.output.progress(`! ${low}`);
  }
};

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
const requireStatement = (enrolling: readonly ValidatorConfig[], statement: string): void => {
  const names = enrolling.map(({ id }) => id).join(', ');
  const field = '--attest';
  const fix = `Say after ${field} where the key was, and what you did so that no copy of it can sign (at least ${shortestAttest} characters).`;
  if (statement.length < shortestAttest) {
    throw new BatonError(
      'InputInvalid',
      `enrolling ${names} needs your statement that no other copy of the key can sign`,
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

/** Over what was shown and nothing else: a configuration that somebody wrote in between stays. */
export const writeOver = async (
  context: Context,
  { config, over, before: replaced }: Change,
  before: readonly string[] = [],
): Promise<void> => {
  if (replaced && over !== hashOf(config)) await context.records.past.keep(replaced, config);
  if (await context.records.writeConfig(config, { over })) return;
  const done =
    before.length === 0 ? 'nothing was written' : `written before that: ${before.join('; ')}`;
  throw new BatonError(
    'PlanChanged',
    `${config.id}: somebody wrote another configuration in the meantime; ${done}`,
    {
      fix: 'Read what the file would change now: baton plan validators.yaml',
    },
  );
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

/** Validates all of the file, shows what would change, asks, and only then writes. */
export const apply = async (
  context: Context,
  file: string,
  options: ApplyOptions,
): Promise<Answer> => {
  const read = await changesOf(context, file);
  const { id } = read;
  if (options.plan !== undefined) requirePlan(id, options.plan, file);
  const enrolling = read.changes.filter(({ kind }) => kind === 'enrol').map(({ config }) => config);
  const attest = await statementFor(context, enrolling, options);
  await requireReady(context, enrolling, attest);
  const far = await floorsToAsk(context, read.changes);
  const found = {
    ...read,
    changes: read.changes.map((change) => withFloor(change, far.get(change.config.id) ?? null)),
  };
  const { changes } = found;
  const todo = changes.filter(({ kind }) => kind !== 'unchanged');
  const json = { changes: changes.map(({ config, kind }) => ({ validator: config.id, kind })) };
  if (todo.length === 0) {
    return {
      lines: [...changes.flatMap(changeLines), 'Nothing to do.'],
      json: { ...json, applied: false },
    };
  }
  const refused = {
    lines: ['Nothing was written. Add --yes to skip the confirmation.'],
    json: { ...json, applied: false },
    exitCode: 4,
  };
  if (!(await asked(context, found, options))) return refused;
  for (const one of far.values()) {
    await requireAccepted(context, one, { accepted: options.acceptFloor, mayAsk: !options.yes });
  }
  // Whoever was asked may have thought for an hour, and the old signer may have signed until a
  // moment ago: the floor lies above that.
  if (
    !(await requireSilence(context, enrolling)) &&
    !options.yes &&
    !(await context.confirm('Enrol on your word alone?'))
  ) {
    return refused;
  }
  const floors = await floorsOf(context, enrolling);
  requirePlan((await changesOf(context, file)).id, id, file);
  const told: string[] = [];
  for (const change of todo) {
    const { config } = change;
    await writeOver(context, change, told);
    const floor = floors.get(config.id)?.floor;
    if (!floor) {
      told.push(`${config.id}: configuration changed`);
    } else {
      told.push(
        config.custody === 'gate'
          ? await openOne(context, config, floor)
          : await enrolOne(context, config, attest, floor),
      );
    }
  }
  await context.records.writeFleet(changes.map(({ config }) => config.id));
  return { lines: told, json: { ...json, applied: true } };
};
