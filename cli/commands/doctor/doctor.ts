import { formatList, formatNext } from '../../../core/format.ts';
import { parseValidator, type Context } from '../../operations/context.ts';
import {
  countByState,
  exitCodeByState,
  formatCounts,
  findWorstState,
  type Finding,
} from '../../operations/checks/finding.ts';
import { withDrainFindings } from '../../operations/checks/check-drains.ts';
import { machineLossCheck } from '../../operations/checks/check-machine-loss.ts';
import { checkPeople } from '../../operations/checks/check-people.ts';
import { formatStages } from './format-stages.ts';
import { readStages } from './read-stages.ts';
import { observe } from '../../operations/checks/read.ts';
import type { CommandResult } from '../../io/output.ts';
import type { doctorJson } from './json.ts';
import { type DoctorOptions, readMs, examine } from '../../operations/checks/examine.ts';

const formatFinding = ({ check, validator, node, state, sentence, next }: Finding): string[] => {
  const subject = [validator, check, node].filter((part) => part !== null).join(' ');
  const label = state === 'unchecked' ? 'not checked' : state;
  return [
    `${label.padEnd(11)}  ${subject.padEnd(28)}  ${sentence}`,
    ...(next === null ? [] : [formatNext(next, { indent: 13 })]),
  ];
};

/** Shown although the check has passed. Validators with the same answer share a line. */
const formatMachineLoss = (findings: readonly Finding[]): string[] => {
  const passed = findings.filter(
    ({ check, state }) => check === machineLossCheck && state === 'ok',
  );
  return [...Map.groupBy(passed, ({ sentence }) => sentence)].map(
    ([sentence, group]) =>
      `${formatList(group.flatMap(({ validator }) => validator ?? []))}: ${sentence}`,
  );
};

export const doctor = async (
  context: Context,
  name: string | undefined,
  options: DoctorOptions,
): Promise<CommandResult<typeof doctorJson>> => {
  const only = name === undefined ? undefined : parseValidator(name);
  // First, because it may prompt.
  const people = await checkPeople(context, options);
  const [examined, drains] = await Promise.all([
    examine(context, only, options),
    observe(context.records.drains.read(context.clock.timeout(readMs))),
  ]);
  const examination = {
    ...examined,
    findings: withDrainFindings(examined.findings, examined.readings, drains),
  };
  const findings = [...people.findings, ...examination.findings];
  const stages = await readStages(context, examination, { only, file: options.file });
  const counts = countByState(findings);
  const summary = formatCounts(counts);
  const order = ['fail', 'unknown', 'warn', 'unchecked', ...(options.all ? ['ok'] : [])];
  const shown = order.flatMap((state) => findings.filter((finding) => finding.state === state));
  return {
    lines: [
      ...(options.all ? [] : [...people.lines, ...formatMachineLoss(findings)]),
      ...shown.flatMap(formatFinding),
      options.all ? summary : `${summary} Add --all to list the checks that passed.`,
      ...(examination.isFleetKnown ? ['', ...formatStages(stages)] : []),
    ],
    json: { counts, findings, stages },
    exitCode: exitCodeByState[findWorstState(findings)],
  };
};
