import type { CommandResult } from '../../../adapters/aws/fencing/ssm-command.ts';
import type { PowerTest } from '../../../core/fleet/fence-test.ts';
import type { Deps } from '../../../functions/middleware/deps.ts';

/** Remote power control that reaches no machine, and reports that to every caller. */
export const noRemotePower = (): Deps['remotePower'] => {
  const none = {
    off: async () => false,
    follow: async () => 'unknown' as const,
    wasOn: async () => false,
    on: async () => 'gone' as const,
    state: async () => ({ kind: 'unknown' as const, reason: 'nothing is there' }),
    test: async () => ({
      works: false,
      code: 'PowerUnreachable' as const,
      how: 'Nothing is there.',
    }),
  };
  return { redfish: none, webhook: none, provider: none };
};

/** Fakes for the fence test: the `inspect` document and EC2. Both are healthy by default. */
export class FakeFences {
  powerTest: PowerTest = { works: true, code: 'works', how: 'EC2 would take the order.' };
  /** The command's result, given its nonce. */
  inspect: (nonce: string) => CommandResult = (nonce) => ({
    outcome: 'done',
    output: makeInspectOutput({ nonce }),
  });
  /** Every command sent, as NODE/NONCE. */
  readonly sent: string[] = [];

  parts(mustBeUp: (what: string) => void): Pick<Deps, 'remotePower' | 'inspectCommand'> {
    return {
      remotePower: noRemotePower(),
      inspectCommand: {
        sendOnce: async ({ node, nonce }) => {
          mustBeUp('ssm');
          this.sent.push(`${node}/${nonce}`);
          return nonce;
        },
        result: async ({ commandId }) => this.inspect(commandId),
      },
    };
  }
}

/** The output of the `inspect` document. */
export const makeInspectOutput = (
  options: Record<string, unknown> = {},
): Record<string, unknown> => ({
  baton: 'inspect',
  validator: 'hub-1',
  nonce: 'n',
  unit: 'cometbft.service',
  unitActive: 'active',
  unitLoad: 'loaded',
  guardActive: 'active',
  keyFiles: 1,
  ok: true,
  ...options,
});
