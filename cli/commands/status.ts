import { setMaxListeners } from 'node:events';
import { Approvals } from '../../adapters/aws/approvals.ts';
import { BatchReads } from '../../adapters/aws/batch.ts';
import { FenceTests } from '../../adapters/aws/fence-tests.ts';
import { LeaseStore } from '../../adapters/aws/lease.ts';
import { Records } from '../../adapters/aws/records.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { toCome } from '../../core/failover/planned-move.ts';
import { sayFences } from '../../core/fleet/fence-test.ts';
import { durationMs } from '../../core/safety/time.ts';
import { runbookOf } from '../../core/view/remarks.ts';
import type { ValidatorSnapshot } from '../../core/view/snapshot.ts';
import { downSince, missedIn } from '../../core/view/standing.ts';
import { statusOf } from '../../core/view/status.ts';
import { readSnapshots } from '../../functions/queries/snapshot.ts';
import { configOf, type Context, parseValidator } from '../context.ts';
import { exitCodeOf } from '../exit-codes.ts';
import type { JsonOutput } from '../json/index.ts';
import type { CommandResult } from '../output.ts';
import { frozenLines } from './breaker.ts';
import { heldLines } from './held-back.ts';
import { type StatusEntry, statusLines } from './status-text.ts';

type ValidatorJson = Extract<JsonOutput<'status'>, { validators: unknown }>['validators'][number];

const readMs = durationMs(60_000);
const atOnce = 500;
/** The most that the template allows. Health is known while any of them runs. */
const watchShards = 10;

const inBatches = (context: Context): Context => {
  const table = { ...context.table, batch: new BatchReads(context.table) };
  return {
    ...context,
    records: new Records(table),
    lease: new LeaseStore(table),
    approvals: new Approvals(table),
    fenceTests: new FenceTests(table),
  };
};

const entryOf = async (
  { records, fenceTests, clock }: Context,
  seen: ValidatorSnapshot,
): Promise<StatusEntry> => {
  const { validator, config } = seen;
  const [planned, fences] = await Promise.all([
    records.readPlanned(validator),
    fenceTests.read(validator).then(
      (record) => (config ? sayFences({ config, record }, clock.epochMs()) : null),
      () => null,
    ),
  ]);
  return { seen, view: statusOf(seen), planned: toCome(planned, clock.epochMs()), fences };
};

const jsonOf = (
  { seen, view, planned, fences }: StatusEntry,
  config: ValidatorConfig,
): ValidatorJson => {
  const { validator, lease, open } = seen;
  const { health, level, signer, execution } = view;
  return {
    validator,
    health,
    level,
    signer,
    execution,
    downSinceMs: view.outage === null ? null : downSince(seen.outage),
    missed: view.outage === null ? null : missedIn(seen.outage),
    remarks: view.remarks.map(({ concern, ...rest }) => ({ ...rest, runbook: runbookOf[concern] })),
    lease: lease
      ? {
          term: lease.term,
          phase: lease.phase,
          holder: lease.holder,
          candidate: lease.candidate,
          claim: lease.claim,
          evidence: lease.evidence?.kind ?? null,
        }
      : null,
    paused: seen.pause ?? null,
    planned: planned ?? null,
    mode: config.policy.mode,
    fences,
    nodes: view.nodes.map(({ name, id, quarantined, guard }) => ({
      name,
      id,
      quarantined,
      guard,
      report: seen.reports[id] ?? null,
    })),
    waiting:
      view.waits && open
        ? {
            purpose: open.purpose,
            plan: open.planHash,
            sentence: open.sentence,
            expiresAtMs: open.expiresAtMs,
          }
        : null,
  };
};

/** What is broken, who may sign, and what to do next. */
export const status = async (
  given: Context,
  name: string | undefined,
  all = false,
): Promise<CommandResult<'status' | 'error'>> => {
  const validators =
    name === undefined
      ? await given.records.readFleet()
      : [(await configOf(given, parseValidator(name))).config.id];
  const context = name === undefined ? inBatches(given) : given;
  const signal = context.clock.timeout(readMs);
  setMaxListeners(0, signal);
  const {
    frozen,
    table,
    all: read,
  } = await readSnapshots({ ...context, watchShards }, { validators, concurrency: atOnce }, signal);
  // The fleet names it, and its configuration is gone.
  const lost = read.find(({ config, trouble }) => !config && !trouble.error);
  if (lost) await configOf(context, lost.validator);
  const [entries, held] = await Promise.all([
    Promise.all(read.map((seen) => entryOf(context, seen))),
    name === undefined
      ? heldLines(
          context,
          read.flatMap(({ config }) => config ?? []),
        )
      : [],
  ]);
  const restored = table.next === undefined ? [] : [table.sentence, `  next: ${table.next}`];
  const lines = [...restored, ...frozenLines(frozen), ...held, ...statusLines(entries, all)];

  // People see all that could be read. A program gets the error, and no half answer.
  const [error] = read.flatMap(({ trouble }) => trouble.error ?? []);
  if (!error) {
    const configured = entries.flatMap((entry) =>
      entry.seen.config ? [jsonOf(entry, entry.seen.config)] : [],
    );
    return { lines, json: { frozen: frozen?.sentence ?? null, validators: configured } };
  }
  return {
    lines: [...lines, `${error.code}: ${error.message}`, `  next: ${error.fix}`],
    json: { error: error.toJSON() },
    exitCode: exitCodeOf(error.code),
  };
};
