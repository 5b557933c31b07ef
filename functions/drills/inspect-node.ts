import type { CommandResult } from '../../adapters/aws/fencing/ssm-command.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { findNodeSite } from '../../core/config/site.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { runDocument } from '../failover/run-document.ts';
import type { Deps } from '../middleware/deps.ts';

const nonceBytes = 16;
/** SSM tries to deliver a command for 30 s, and the document may run for as long again. */
const commandTimeoutMs = durationMs(75_000);

/** Runs the SSM document `inspect`, which changes nothing. Its output must repeat `nonce`. */
export const inspectNode = async (
  { clock, inspectCommand, randomHex }: Pick<Deps, 'clock' | 'inspectCommand' | 'randomHex'>,
  config: ValidatorConfig,
  node: NodeId,
  signal: AbortSignal,
): Promise<{ result: CommandResult; nonce: string }> => {
  const site = findNodeSite(config, node);
  let nonce = '';
  const result = await runDocument({
    clock,
    send: () => {
      nonce = randomHex(nonceBytes);
      return inspectCommand.sendOnce(
        { node, site, validator: config.id, nonce, isNew: true },
        signal,
      );
    },
    result: (commandId) => inspectCommand.result({ commandId, node, site }, signal),
    isFinal: ({ outcome }) => outcome === 'failed',
    limitMs: commandTimeoutMs,
    signal,
  });
  return { result, nonce };
};
