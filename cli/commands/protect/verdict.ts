import { existsSync } from 'node:fs';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { formatList } from '../../../core/format.ts';
import { runChecks } from '../../operations/checks/examine.ts';
import { exitCodeByState, findWorstState, type Finding } from '../../operations/checks/finding.ts';
import { formatBriefly } from '../../operations/checks/format-findings.ts';
import { formatNames, readMembers } from './members.ts';
import { formatRerun, readConfig, type Setup } from './phase.ts';
import { getRecoveryFiles, listRecoveryCopies } from './recovery.ts';

/** The last screen of `baton protect`: what the doctor finds now. */

interface Verdict {
  readonly message: string;
  readonly checks: readonly Finding[];
  readonly lines: readonly string[];
  readonly next: string | null;
  readonly exitCode: number;
}

const summarize = ({ id, nodes }: ValidatorConfig, findings: readonly Finding[]): string => {
  if (findWorstState(findings) !== 'ok') {
    return `${id} is set up, but not protected until each row marked fail or unknown is fixed.`;
  }
  if (findings.some(({ check }) => check === 'key-copies' || check === 'key-files')) {
    return `${id} is set up, but a plain key may be left on a node. Baton cannot stop it from signing.`;
  }
  if (nodes.length > 1) return `${id} is protected.`;
  return `${id} signs through Baton, but has no standby to move to. Add one with baton init --add.`;
};

const describeMembers = async ({ context }: Setup, config: ValidatorConfig): Promise<string[]> => {
  if (config.custody !== 'gate') return [];
  const { present, removed } = await readMembers(context, config);
  return [
    `  Its members: ${formatNames(present) || 'none'}.`,
    ...removed.map(
      ({ name }) =>
        `  An operator has removed ${name}. If it should sign again: baton gate add ${config.id} ${name}`,
    ),
  ];
};

export const readVerdict = async (setup: Setup): Promise<Verdict> => {
  const config = await readConfig(setup);
  const checks = await runChecks(setup.context, config.id, {});
  const message = summarize(config, checks);
  const files = [...listRecoveryCopies(setup), getRecoveryFiles(setup).identity].filter(existsSync);
  const lines = [
    '',
    'The doctor has checked the result.',
    ...formatBriefly(checks),
    message,
    ...(await describeMembers(setup, config)),
    ...(files.length > 0
      ? [`  Keep ${formatList(files)} only in offline storage from now on.`]
      : []),
    `  Delete every other copy of the key, including earlier snapshots of ${config.holder}. A machine restored from one would sign too.`,
    '  If a playbook manages these machines, change it before its next run: docs/operations/machines.md#playbooks',
  ];
  const next = checks.some(({ state }) => state === 'unknown')
    ? `If your AWS sign-in has expired or the connection was lost, restore it, and check again: ${formatRerun(setup)}`
    : null;
  return { message, checks, lines, next, exitCode: exitCodeByState[findWorstState(checks)] };
};
