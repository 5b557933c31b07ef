import type { ValidatorConfig } from '../../core/config/config.ts';
import { powerOf } from '../../core/config/power.ts';
import { siteOf } from '../../core/config/site.ts';
import { BatonError } from '../../core/errors.ts';
import {
  judgeStop,
  recordOf,
  wantedFences,
  type FenceTestRecord,
  type FenceVerdict,
  type WantedFence,
} from '../../core/fleet/fence-test.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { durationMs } from '../../core/safety/time.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { runDocument } from '../failover/run-document.ts';
import { getPowerSwitch } from '../failover/seek-proof.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * One validator's fences, each tried as far as it goes without stopping anything. Trouble with one
 * is that one's verdict.
 */

export type TrialNeeds =
  | 'clock'
  | 'randomHex'
  | 'records'
  | 'lease'
  | 'inspectCommand'
  | 'power'
  | 'remotePower'
  | 'fenceTests';

interface Trial {
  readonly deps: Pick<Deps, TrialNeeds>;
  readonly config: ValidatorConfig;
  readonly lease: Lease;
  readonly node: NodeId;
  readonly signal: AbortSignal;
}

const nonceBytes = 16;
const mostAtOnce = 10;
/** SSM tries to deliver for half a minute, and the document may take as long. */
const commandMs = durationMs(75_000);

const stopped = async ({ deps, config, node, signal }: Trial): Promise<FenceVerdict> => {
  const { clock, inspectCommand } = deps;
  const site = siteOf(config, node);
  let nonce = '';
  const result = await runDocument({
    clock,
    send: () => {
      nonce = deps.randomHex(nonceBytes);
      return inspectCommand.sendOnce({ node, site, validator: config.id, nonce }, signal);
    },
    result: (commandId) => inspectCommand.result({ commandId, node, site }, signal),
    isFinal: ({ outcome }) => outcome === 'failed',
    limitMs: commandMs,
    signal,
  });
  if (result.outcome === 'done') {
    return judgeStop({ validator: config.id, nonce, output: result.output });
  }
  // What failed on the machine has run there; what has no known end may never have.
  if (result.outcome === 'failed') {
    return {
      code: 'CommandUnusable',
      how: `The inspect document failed on the node: ${result.reason}`,
    };
  }
  if (result.outcome === 'unknown') {
    return { code: 'CommandNotRun', how: `The result of the command is unknown: ${result.reason}` };
  }
  return { code: 'CommandNotRun', how: 'The agent did not run the command in time.' };
};

const poweredOff = async ({ deps, config, lease, node, signal }: Trial): Promise<FenceVerdict> => {
  const found = config.nodes.find(({ id }) => id === node);
  const power = found && powerOf(found);
  if (!power) return { code: 'PowerUnusable', how: 'Its power cannot be switched.' };
  const { works, code, how } = await getPowerSwitch(deps, power, siteOf(config, node)).test(
    { validator: config.id, node, term: lease.term, power },
    signal,
  );
  return { code: works || code !== 'works' ? code : 'PowerUnusable', how };
};

const tryOne = async (trial: Trial, { kind }: WantedFence): Promise<FenceVerdict> => {
  try {
    return await (kind === 'stopped' ? stopped(trial) : poweredOff(trial));
  } catch (error) {
    const how =
      error instanceof BatonError ? `${error.message}.` : 'The test could not be completed.';
    return { code: kind === 'stopped' ? 'CommandNotRun' : 'PowerUnreachable', how };
  }
};

/**
 * Tries the fences of one validator and notes what it found.
 * @throws BatonError when the validator is not known, or the table gives no answer.
 */
export const tryFences = async (
  deps: Pick<Deps, TrialNeeds>,
  of: {
    readonly validator: ValidatorId;
    readonly config: ValidatorConfig;
    readonly only?: string | undefined;
    readonly id: string;
    readonly by: string;
  },
  signal: AbortSignal,
): Promise<FenceTestRecord> => {
  const { validator, config, only, id, by } = of;
  const lease = await deps.lease.read(validator, signal);
  if (!lease) {
    throw new BatonError('ValidatorUnknown', `${validator} is not enrolled`, {
      fix: 'baton apply validators.yaml',
    });
  }
  const wanted = wantedFences(config);
  const chosen = wanted.filter(
    ({ node }) =>
      only === undefined ||
      node === only ||
      config.nodes.find(({ id: own }) => own === node)?.name === only,
  );
  if (only !== undefined && !config.nodes.some(({ id, name }) => id === only || name === only)) {
    throw new BatonError('InputInvalid', `${validator} has no node ${only}`, {
      field: '--node',
      fix: `baton status ${validator}`,
    });
  }
  const tested = await mapConcurrently(chosen, mostAtOnce, async (one) => ({
    ...one,
    ...(await tryOne({ deps, config, lease, node: one.node, signal }, one)),
  }));
  // What a hand has broken is no record of anything.
  const before = await deps.fenceTests.read(validator, signal).catch((error: unknown) => {
    if (error instanceof BatonError && error.code === 'LeaseInvalid') return undefined;
    throw error;
  });
  const record = recordOf({
    validator,
    id,
    by,
    atMs: deps.clock.epochMs(),
    wanted,
    tested,
    before,
  });
  await deps.fenceTests.write(record, signal);
  return record;
};
