import type { ValidatorId } from '../../../core/safety/ids.ts';
import { formatHandOver } from '../../../core/failover/readiness/own-key.ts';
import { enrolmentAdvice, type KeyFiles } from '../../../core/guard/key-files.ts';
import { diagnose, fail, ok, type Diagnosis } from '../../operations/checks/finding.ts';
import { getRecordFile, getUsualKeptFolder } from '../../operations/seal/kept-folder.ts';
import type { SshHost } from '../../operations/ssh/host.ts';

/** The hand-over on a node, through SSH. Each function throws only if the connection fails. */

/** The client gets its unit's own time to stop. */
const handOverMs = 1_800_000;
const refusedCode = 4;

export interface InstallerResult {
  readonly exitCode: number;
  readonly lines: readonly string[];
}

/** The output is collected on the node, so that a lost connection cannot end the command. */
const runToItsEnd = async (
  host: SshHost,
  command: string,
  action: string,
): Promise<InstallerResult> => {
  const script = `trap '' HUP; code=0; output=$(${command} 2>&1 </dev/null) || code=$?; printf '%s\\n' "$code" "$output"`;
  const output = await host.run(script, { action, timeoutMs: handOverMs });
  const [code, ...lines] = output.toString().trimEnd().split('\n');
  return { exitCode: Number(code), lines: lines.filter((line) => line !== enrolmentAdvice) };
};

/** The installer ends with its cause, and then with a line that names the fix. */
export const describeRefusal = ({ lines }: InstallerResult): { cause: string; fix: string } => {
  const [before = '', fix = 'Remove the cause.'] = lines.join(' ').split(' Next: ');
  return { cause: before.replace(/^.*install\.sh: /, ''), fix };
};

export const runHandOver = (
  host: SshHost,
  validator: ValidatorId,
  files: KeyFiles | undefined,
): Promise<InstallerResult> =>
  runToItsEnd(host, formatHandOver(validator, files).replace(/^sudo /, ''), 'the hand-over');

export const formatGuardCommand = (validator: ValidatorId, action: string): string =>
  `/opt/baton/${validator}/current/run --config /etc/baton/${validator}.json --hand ${action}`;

export const checkHandOver = async (host: SshHost, validator: ValidatorId): Promise<Diagnosis> => {
  const command = formatGuardCommand(validator, 'check-over');
  const result = await runToItsEnd(host, command, 'checking the client');
  if (result.exitCode === 0) return ok('Its settings are ready for the hand-over.');
  const { cause, fix } = describeRefusal(result);
  if (result.exitCode === refusedCode) return fail(cause, `Do not restart the client. ${fix}`);
  // The guard of an earlier release has no such action.
  return diagnose('unchecked', cause, 'The hand-over itself checks this before it stops anything.');
};

/** The guard is stopped during a hand-over, so only the machine shows an interrupted one. */
export const hasBegunHandOver = async (host: SshHost, validator: ValidatorId): Promise<boolean> => {
  const folder = getUsualKeptFolder(validator);
  const script = `grep -s '"isFinished": false' ${getRecordFile(folder)} || ls ${folder} 2>/dev/null | grep -m1 '^[0-9]' || true`;
  return (await host.run(script, { action: 'reading the state of the hand-over' })).length > 0;
};
