import { getServerId } from '../../../core/config/power.ts';
import { BatonError } from '../../../core/errors.ts';
import {
  listFailedFences,
  describeFences,
  listRequiredFences,
  type FenceResult,
} from '../../../core/fleet/fence-test.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { durationMs, formatUtc } from '../../../core/safety/time.ts';
import { listWithNodes } from '../../../functions/queries/monitored.ts';
import { requireTestCut } from '../../../functions/queries/test-cut.ts';
import { requireNodesConfig } from '../../../functions/queries/validator.ts';
import { nodeLabel, parseValidator, type Context } from '../context.ts';
import { requireGuardIsSpare } from '../spare-guard.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult } from '../../io/output.ts';
import type { fenceTestJson } from './json.ts';

export interface FenceTestOptions {
  /** A node's name or id. */
  readonly node?: string;
  readonly cutPower?: boolean;
  readonly yes?: boolean;
}

const readMs = durationMs(30_000);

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
  const lines = results.flatMap(({ node, kind, code, how, warning, atMs }) => {
    const result = code === 'works' ? 'works' : `FAILED ${code}`;
    const line = `  ${nodeLabel(config, node)} ${kind}: ${result} at ${formatUtc(atMs)}. ${how}`;
    return warning === undefined ? [line] : [line, `    Warning: ${warning}`];
  });
  const failed = listFailedFences(listRequiredFences(config), record).length > 0;
  return {
    ok: ok && !failed,
    lines: [`${validator}: ${sentence}`, ...lines],
    json: { validator, ok, sentence, results },
  };
};

/** The function checks again that the node is a standby. */
const confirmCut = async (
  context: Context,
  validator: ValidatorId | undefined,
  options: FenceTestOptions,
): Promise<void> => {
  const signal = context.clock.timeout(readMs);
  const { node, power, users, validators } = await requireTestCut(
    context,
    { validator, node: options.node },
    signal,
  );
  for (const { config, node: id } of users) {
    await requireGuardIsSpare(context, { config, node: { ...node, id } });
  }
  context.output.progress(
    `Baton will cut the power of ${getServerId(power)} without a shutdown. If that is not ${node.name}, another machine stops.`,
  );
  context.output.progress(
    `For up to 15 minutes, ${validators.join(', ')} cannot fail over to ${node.name}. The test continues if you interrupt this command.`,
  );
  if (options.yes || (await context.confirm(`Type ${node.name} to begin:`, node.name))) return;
  throw new BatonError('InputInvalid', 'the cut was not confirmed, so nothing was tested', {
    reason: 'NotConfirmed',
    field: '--cut-power',
    fix: `Type ${node.name} when asked, or give --yes.`,
  });
};

/** `baton fence-test`: has the stack test its fences now, and prints the results. */
export const fenceTest = async (
  context: Context,
  name: string | undefined,
  options: FenceTestOptions,
): Promise<CommandResult<typeof fenceTestJson>> => {
  const { node, cutPower } = options;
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
  if (cutPower) await confirmCut(context, only, options);
  context.output.progress('Testing. A machine that does not respond takes more than a minute.');
  await context.fenceTester.run({
    by: await context.whoAmI(),
    ...(only === undefined ? {} : { validator: only }),
    ...(node === undefined ? {} : { node }),
    ...(cutPower && { cutPower }),
  });
  const fleet = only === undefined ? await listWithNodes(context) : [only];
  const summaries: FenceTestSummary[] = [];
  for (const validator of fleet) summaries.push(await summarize(context, validator));
  const ok = summaries.every((summary) => summary.ok);
  return {
    lines:
      summaries.length === 0
        ? ['No validator is enrolled or prepared.']
        : summaries.flatMap(({ lines }) => lines),
    next: ok ? null : 'see docs/runbooks/FenceTestFailed.md',
    json: { ok, validators: summaries.map(({ json }) => json) },
    ...(ok ? {} : { exitCode: exitCodes.notFit }),
  };
};
