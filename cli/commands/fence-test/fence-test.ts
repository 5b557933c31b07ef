import { BatonError } from '../../../core/errors.ts';
import {
  listFailedFences,
  describeFences,
  listRequiredFences,
  type FenceResult,
} from '../../../core/fleet/fence-test.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { formatUtc } from '../../../core/safety/time.ts';
import { listWithNodes } from '../../../functions/queries/monitored.ts';
import { requireNodesConfig } from '../../../functions/queries/validator.ts';
import { nodeLabel, parseValidator, type Context } from '../../operations/context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult } from '../../io/output.ts';
import type { fenceTestJson } from './json.ts';

export interface FenceTestOptions {
  /** A node's name or id. */
  readonly node?: string;
}

interface FenceTestSummary {
  readonly ok: boolean;
  readonly lines: string[];
  readonly json: {
    readonly validator: ValidatorId;
    readonly ok: boolean;
    readonly sentence: string;
    readonly results: readonly FenceResult[];
  };
}

const summarize = async (context: Context, validator: ValidatorId): Promise<FenceTestSummary> => {
  const [{ config }, record] = await Promise.all([
    requireNodesConfig(context, validator),
    context.fenceTests.read(validator),
  ]);
  const { ok, sentence } = describeFences({ config, record }, context.clock.epochMs());
  const results = record?.results ?? [];
  const lines = results.map(({ node, kind, code, how, atMs }) => {
    const result = code === 'works' ? 'works' : `FAILED ${code}`;
    return `  ${nodeLabel(config, node)} ${kind}: ${result} at ${formatUtc(atMs)}. ${how}`;
  });
  const failed = listFailedFences(listRequiredFences(config), record).length > 0;
  return {
    ok: ok && !failed,
    lines: [`${validator}: ${sentence}`, ...lines],
    json: { validator, ok, sentence, results },
  };
};

/**
 * `baton fence-test`: has the stack test its fences now, without stopping anything, and prints the
 * results.
 */
export const fenceTest = async (
  context: Context,
  name: string | undefined,
  { node }: FenceTestOptions,
): Promise<CommandResult<typeof fenceTestJson>> => {
  const only = name === undefined ? undefined : parseValidator(name);
  if (node !== undefined && only === undefined) {
    throw new BatonError('InputInvalid', '--node needs the validator too', {
      field: '--node',
      fix: 'baton fence-test VALIDATOR --node NODE',
    });
  }
  if (only !== undefined) {
    const { config } = await requireNodesConfig(context, only);
    if (
      node !== undefined &&
      !config.nodes.some((candidate) => candidate.name === node || candidate.id === node)
    ) {
      throw new BatonError('InputInvalid', `${only} has no node ${node}`, {
        field: '--node',
        fix: `baton status ${only}`,
      });
    }
  }
  context.output.progress('Testing. A machine that does not respond takes more than a minute.');
  await context.fenceTester.run({
    by: await context.whoAmI(),
    ...(only === undefined ? {} : { validator: only }),
    ...(node === undefined ? {} : { node }),
  });
  const fleet = only === undefined ? await listWithNodes(context) : [only];
  const summaries: FenceTestSummary[] = [];
  for (const validator of fleet) summaries.push(await summarize(context, validator));
  const ok = summaries.every((summary) => summary.ok);
  const next = '  next: see docs/runbooks/FenceTestFailed.md';
  return {
    lines:
      summaries.length === 0
        ? ['No validator is enrolled or prepared.']
        : [...summaries.flatMap(({ lines }) => lines), ...(ok ? [] : [next])],
    json: { ok, validators: summaries.map(({ json }) => json) },
    ...(ok ? {} : { exitCode: exitCodes.notFit }),
  };
};
