import { getFirstHolder } from '../../../core/config/node-names.ts';
import { BatonError } from '../../../core/errors.ts';
import { parseValidatorFromExecution, isByHand } from '../../../core/failover/execution-names.ts';
import type { WaitingRecord } from '../../../core/safety/approval.ts';
import { type ExecutionName, validatorId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import {
  describePendingRequest,
  formatPendingRequest,
} from '../../../core/problems/pending-request.ts';
import type { Context } from '../../operations/context.ts';
import { failover, followExecution, toMoveResult } from '../../operations/move/failover.ts';
import { mayAnswerAlone } from '../../operations/move/offer-answer.ts';
import {
  Pause,
  readConfig,
  reportResult,
  type Phase,
  type Setup,
  requireStackConsent,
} from './phase.ts';
import { setStackParameter } from './stack-parameter.ts';

/** The phases that let the key move, and move it once. */

const readMs = durationMs(10_000);

export const movesPhase: Phase = {
  title: 'Allow moves',
  change: 'Ends the dry run, in which the stack only reports what it would do.',
  isDone: async ({ context: { stackReader, clock } }) =>
    (await stackReader.parameters(clock.timeout(readMs)))['DryRun'] === 'false',
  run: async (setup) => {
    const question =
      'With DryRun=false, Baton moves the keys of all protected validators of this stack, as their policies say. Set it?';
    await requireStackConsent(setup, 'moves', question);
    await setStackParameter(setup, 'DryRun', 'false');
  },
};

/** The journal lacks an execution that has only just begun. */
const isSwitchover = async ({ records }: Context, execution: ExecutionName): Promise<boolean> => {
  const validator = validatorId.parse(parseValidatorFromExecution(execution));
  const attempts = await records.journal.readAttempts(validator);
  const attempt = attempts.find((entry) => entry.execution === execution);
  return attempt ? attempt.planned === true : isByHand(execution);
};

/** A killed run may have requested it already. */
const findOrStart = async (requester: Context, { validator }: Setup): Promise<ExecutionName> => {
  const running = await requester.workflow.running();
  const own = running.find((name) => parseValidatorFromExecution(name) === validator);
  if (own && (await isSwitchover(requester, own))) return own;
  if (own) {
    const message = `${validator} is in a failover, ${own}, so its first switchover must wait`;
    throw new BatonError('SetupFailed', message, {
      fix: `baton status ${validator}, and run this command again once it signs`,
    });
  }
  const options = { kind: 'switchover', reason: 'the first switchover', wait: false } as const;
  const { json } = await failover(requester, validator, options);
  requester.output.progress(`Started ${json.execution}.`);
  return json.execution;
};

export const switchoverPhase: Phase = {
  title: 'Switch over',
  change:
    'Requests a planned move to the standby, which shows that a failover works. Each move begins a new numbered term.',
  isDone: async (setup) => {
    const { records, lease: leases } = setup.context;
    const config = await readConfig(setup);
    if (config.nodes.length < 2) return true;
    if ((await records.readHistory(config.id)).length === 0) return false;
    const first = getFirstHolder(config).id;
    const lease = await leases.read(config.id);
    if (lease?.phase === 'HELD' && lease.holder !== first) return true;
    // A move that failed and gave the key back is in the history too. It counts for nothing while
    // the plain key is still there.
    return (await records.readKeyFiles(config.id, first))?.handOver === 'none';
  },
  run: async (setup) => {
    const requester = await setup.context.asRole('requester');
    const config = await readConfig(setup);
    const execution = await findOrStart(requester, setup);
    const pauseUnlessAlone = async (open: WaitingRecord): Promise<void> => {
      const canAsk = setup.answers === undefined && process.stdin.isTTY;
      if (canAsk && (await mayAnswerAlone(requester, open))) return;
      const request = describePendingRequest({ config }, open, requester.clock.epochMs());
      const lines = formatPendingRequest(request).join('\n');
      throw new Pause(lines, `An approver runs: ${request.command}`);
    };
    const ended = await followExecution(requester, execution, undefined, pauseUnlessAlone);
    reportResult(setup, toMoveResult(config.id, execution, ended));
  },
};
