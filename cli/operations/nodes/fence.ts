import { withRetries } from '../../../adapters/aws/poll.ts';
import { explainCommand } from '../../../adapters/aws/fencing/ssm-command.ts';
import { BatonError } from '../../../core/errors.ts';
import { deriveFenceNonce } from '../../../core/failover/fencing/fence-nonce.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import { proveStopped, type Proof } from '../../../core/safety/proofs.ts';
import type { Context } from '../context.ts';
import type { AdminSite } from './admin.ts';
import { pollUntil } from './step.ts';

/** SSM has half a minute to deliver the fence command, and a minute to run it. */
const commandMs = 100_000;

/** Gives the fence document with an administrator's rights. */
export type OpenFence = (holder: NodeId) => Promise<AdminSite['fence']>;

const runFence = async (context: Context, open: OpenFence, lease: Lease): Promise<Proof> => {
  const fence = await open(lease.holder);
  const { validator, term, holder } = lease;
  // A repeated run must send a new command, not find the one that failed.
  const attempt = context.clock.epochMs();
  const nonce = deriveFenceNonce(lease, attempt);
  const commandId = await withRetries(context, () =>
    fence.sendOnce({ node: holder, validator, term, nonce }),
  );
  const result = await pollUntil(
    context,
    commandMs,
    () => fence.result({ commandId, node: holder }),
    ({ outcome }) => outcome !== 'pending',
  );
  if (result.outcome !== 'done') return { outcome: 'none', reason: explainCommand(result) };
  const report = await withRetries(context, () => context.records.readReport(validator, holder));
  const { output, details } = result;
  const atMs = context.clock.epochMs();
  return proveStopped(
    lease,
    { instance: holder, nonce, attempt, commandId, output, details, report, atMs },
    deriveFenceNonce,
  );
};

/** Seeks the proof `stopped`. The command is sent at most once. */
export const fenceByCommand = (
  context: Context,
  open: OpenFence,
): ((lease: Lease) => Promise<Proof>) => {
  let proof: Promise<Proof> | undefined;
  return (lease) =>
    (proof ??= runFence(context, open, lease).catch((error: unknown) => {
      if (!(error instanceof BatonError)) throw error;
      return { outcome: 'none', reason: error.message };
    }));
};
