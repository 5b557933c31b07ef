import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { BatonError } from '../../../core/errors.ts';
import { parseWith } from '../../../core/parse.ts';
import {
  executionName,
  validatorId,
  type ExecutionName,
  type ValidatorId,
} from '../../../core/safety/ids.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import { version as versionHere } from '../../../adapters/os/installation.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import { formatBundle, maxBundleLength, maxRecords } from '../../operations/bundle/format.ts';
import { readListContent } from '../../operations/bundle/list.ts';
import {
  findApprovalIds,
  findBatchId,
  buildRecords,
  findInput,
  findUnreadablePart,
} from './records.ts';
import type { Context } from '../../operations/context.ts';
import type { CommandResult } from '../../io/output.ts';
import type { bundleJson } from './json.ts';

export interface BundleOptions {
  readonly out?: string;
  readonly force?: boolean;
}

const maxConcurrency = 4;
/** An execution requests a decision at most twice, so ids beyond this limit cannot be its own. */
const maxApprovals = 10;

const parseValidatorFromInput = (
  execution: ExecutionName,
  input: Record<string, unknown> | undefined,
): ValidatorId => {
  const parsed = validatorId.safeParse(input?.['validator']);
  if (parsed.success) return parsed.data;
  throw new BatonError(
    'WorkflowFailed',
    `the history of ${execution} does not name its validator`,
    { fix: `baton explain ${execution}` },
  );
};

/**
 * Only the file's owner may read it, because it names operators and machines.
 * @throws BatonError InputInvalid if the file exists or cannot be written.
 */
const writeBundleFile = (file: string, text: string, force: boolean): void => {
  const toInputError = (cause: unknown): BatonError => {
    const exists = (cause as NodeJS.ErrnoException).code === 'EEXIST';
    return new BatonError(
      'InputInvalid',
      exists ? `${file} already exists` : `${file} cannot be written: ${(cause as Error).message}`,
      {
        cause,
        field: '--out',
        fix: exists
          ? 'Give another file with --out, or overwrite it with --force.'
          : 'Give a writable path with --out.',
      },
    );
  };
  const target = force ? `${file}.${randomHex(4)}.part` : file;
  try {
    writeFileSync(target, text, { flag: 'wx', mode: 0o600 });
    if (force) renameSync(target, file);
  } catch (cause) {
    if (force) rmSync(target, { force: true });
    throw toInputError(cause);
  }
};

const readSources = async (context: Context, execution: ExecutionName) => {
  const end = await context.workflow.describe(execution);
  const events = await context.workflow.fullHistory(execution);
  const validator = parseValidatorFromInput(execution, findInput(events));
  const [workflowEvents, lease, stored, newest] = await Promise.all([
    context.workflow.history(execution),
    context.lease.read(validator),
    context.records.readConfig(validator),
    context.approvals.waiting(validator),
  ]);
  const mentioned = await mapConcurrently(
    findApprovalIds(events).slice(0, maxApprovals),
    maxConcurrency,
    (id) => context.approvals.readForOperators(id),
  );
  const candidates = [
    ...mentioned.filter((approval) => approval !== undefined),
    ...(newest ? [newest] : []),
  ];
  const approvals = [
    ...new Map(
      candidates
        .filter((approval) => approval.execution === execution)
        .map((approval) => [approval.id, approval]),
    ).values(),
  ];
  const reports = await mapConcurrently(stored?.config.nodes ?? [], maxConcurrency, ({ id }) =>
    context.records.readReport(validator, id),
  );
  const batchId = findBatchId(events);
  return {
    validator,
    execution,
    end,
    events,
    workflowEvents,
    lease,
    stored,
    approvals,
    list: batchId && (await readListContent(context, batchId)),
    reports: reports.filter((report) => report !== undefined),
  };
};

/**
 * `baton bundle`: writes everything that is known about one execution into one file. Changes
 * nothing in AWS.
 */
export const bundle = async (
  context: Context,
  name: string,
  options: BundleOptions,
): Promise<CommandResult<typeof bundleJson>> => {
  const execution = parseWith(executionName, name, { what: 'EXECUTION', code: 'InputInvalid' });
  const sources = await readSources(context, execution);
  const unreadable = findUnreadablePart(sources);
  if (unreadable !== undefined) {
    throw new BatonError(
      'WorkflowFailed',
      `no bundle of ${execution} was written: baton ${versionHere()} cannot read ${unreadable}`,
      {
        reason: 'UpgradeRequired',
        fix: "Upgrade baton on this machine to the stack's version, and run the command again: docs/operations/maintenance.md#upgrade.",
      },
    );
  }
  const records = buildRecords({
    ...sources,
    madeBy: await context.whoAmI(),
    madeAtMs: context.clock.epochMs(),
    version: versionHere(),
  });
  const { text, last } = formatBundle(records);
  if (text.length > maxBundleLength || records.length > maxRecords) {
    throw new BatonError(
      'WorkflowFailed',
      `the bundle of ${execution} is too large: ${records.length} records`,
      {
        fix: `baton explain ${execution}`,
      },
    );
  }
  const file = options.out ?? `${execution}.bundle.jsonl`;
  writeBundleFile(file, text, options.force === true);
  return {
    lines: [
      `Wrote ${records.length} records of ${execution} to ${file}.`,
      ...(sources.end.status === 'RUNNING'
        ? ['The execution is still running: write another bundle when it has ended.']
        : []),
      `Last hash: ${last}`,
      'Store this hash separately from the file. With it you can prove that no record was changed.',
    ],
    next: `baton verify-bundle ${file} --expect ${last}`,
    json: { validator: sources.validator, execution, file, records: records.length, last },
  };
};
