import { withRetries } from '../../../adapters/aws/poll.ts';
import { explainCommand } from '../../../adapters/aws/fencing/ssm-command.ts';
import type { NodeConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { deriveFenceNonce } from '../../../core/failover/fencing/fence-nonce.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import { proveStopped, type Proof } from '../../../core/safety/proofs.ts';
import type { Admin } from './admin.ts';
import { pollUntil } from './step.ts';

/** SSM has half a minute to deliver the fence command, and a minute to run it. */
const commandMs = 100_000;

const runFence = async (admin: Admin, node: NodeConfig, lease: Lease): Promise<Proof> => {
  const { fence } = admin.at(node);
  const { validator, term, holder } = lease;
  // A repeated `node remove` must send a new command, not find the one that failed.
  const attempt = admin.clock.epochMs();
  const nonce = deriveFenceNonce(lease, attempt);
  const commandId = await withRetries(admin, () =>
    fence.sendOnce({ node: holder, validator, term, nonce }),
  );
  const result = await pollUntil(
    admin,
    commandMs,
    () => fence.result({ commandId, node: holder }),
    ({ outcome }) => outcome !== 'pending',
  );
  if (result.outcome !== 'done') return { outcome: 'none', reason: explainCommand(result) };
  const report = await withRetries(admin, () => admin.records.readReport(validator, holder));
  const { output, details } = result;
  const atMs = admin.clock.epochMs();
  return proveStopped(
    lease,
    { instance: holder, nonce, attempt, commandId, output, details, report, atMs },
    deriveFenceNonce,
  );
};

/** Seeks the proof `stopped` with an administrator's rights. The command is sent at most once. */
export const fenceByCommand = (
  admin: Admin,
  node: NodeConfig,
): ((lease: Lease) => Promise<Proof>) => {
  let proof: Promise<Proof> | undefined;
  return (lease) =>
    (proof ??= runFence(admin, node, lease).catch((error: unknown) => {
      if (!(error instanceof BatonError)) throw error;
      return { outcome: 'none', reason: error.message };
    }));
};
