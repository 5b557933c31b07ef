import { BatonError } from '../../core/errors.ts';
import type { FenceTestRecord } from '../../core/fleet/fence-test.ts';
import { listWithNodes } from '../queries/monitored.ts';
import { requireNodesConfig } from '../queries/validator.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { fenceTest as contract } from '../contract.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { requireTestCut } from '../queries/test-cut.ts';
import { confirmSwitch } from './confirm-switch.ts';
import { testFences, type FenceTestDeps } from './test-fences.ts';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import { pluralize } from '../../core/format.ts';

const idBytes = 8;
const maxConcurrency = 10;
const maxListed = 5;

const formatSummary = (
  records: readonly FenceTestRecord[],
  untested: readonly string[],
): string => {
  const all = records.flatMap(({ validator, results }) =>
    results.map((result) => ({ validator, ...result })),
  );
  const failed = all
    .filter(({ code }) => code !== 'works')
    .map(({ validator, node, kind, code }) => `${validator} ${node} ${kind} (${code})`);
  const formatList = (label: string, names: readonly string[]): string =>
    names.length === 0
      ? ''
      : ` ${label}: ${names.slice(0, maxListed).join(', ')}${names.length > maxListed ? ` and ${names.length - maxListed} more` : ''}.`;
  const worked = `${all.length - failed.length} of ${all.length} work`;
  return `Tested the fences of ${pluralize(records.length, 'validator')}: ${worked}.${formatList('Failed', failed)}${formatList('Not tried', untested)}`;
};

/**
 * Tests every fence that acts on a machine, as far as possible without stopping anything, and
 * records the results. A validator that is not reached in time is not recorded as tested; Survey
 * reports the age of its last success. Survey ignores prepared validators, so their results raise no
 * alarm. Only an operator's `cutPower` stops a machine.
 */
export const fenceTest: Task<typeof contract, FenceTestDeps> = async (
  input,
  deps,
  signal,
  remainingMs,
) => {
  const by = input.by ?? 'the schedule';
  const cut = input.cutPower ? await requireTestCut(deps, input, signal) : undefined;
  if (cut) await confirmSwitch(deps, { ...cut, by }, signal, remainingMs);
  const fleet =
    cut?.validators ??
    (input.validator === undefined ? await listWithNodes(deps, signal) : [input.validator]);
  const id = deps.randomHex(idBytes);
  // A failure during maintenance would raise the alarm once the drain is undone.
  const excluded =
    input.by === undefined
      ? await deps.records.drains
          .readExcluded(signal)
          .catch(logAndReturn('Reading the drained machines', {}))
      : {};
  const untested: string[] = [];
  const records: FenceTestRecord[] = [];
  await mapConcurrently(fleet, maxConcurrency, async (validator) => {
    try {
      const stored = await requireNodesConfig(deps, validator, signal);
      records.push(
        await testFences(
          deps,
          { validator, ...stored, only: cut?.node.id ?? input.node, id, by, excluded },
          signal,
        ),
      );
    } catch (error) {
      logFailure(`Testing the fences of ${validator}`, error);
      untested.push(
        `${validator} (${error instanceof BatonError ? `${error.code}: ${error.message}` : 'unknown'})`,
      );
    }
  });
  if (records.length === 0 && untested.length > 0) {
    throw new BatonError(
      'CommandFailed',
      `no fence could be tried: ${untested.slice(0, maxListed).join(', ')}`,
      { fix: 'baton doctor' },
    );
  }
  const failed = records.flatMap(({ results }) =>
    results.filter(({ code }) => code !== 'works'),
  ).length;
  return { validators: records.length, failed, sentence: formatSummary(records, untested) };
};

export const handler = createHandler({ name: 'FenceTest', ...contract }, fenceTest, {
  clock: make.clock,
  randomHex: make.randomHex,
  records: make.records,
  lease: make.lease,
  inspectCommand: make.inspectCommand,
  power: () => make.power('fence-test'),
  remotePower: make.remotePower,
  fenceTests: make.fenceTests,
  metrics: make.metrics,
});
