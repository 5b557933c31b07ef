import {
  getRetryCommand,
  getUndoCommand,
  listDrainedMachines,
  type DrainedMachine,
  type DrainRecord,
} from '../../../core/drain/record.ts';
import { describeOrigin } from '../../../core/view/drains.ts';
import { endWithPeriod } from '../../../core/format.ts';
import type { ValidatorReading } from './check-validator.ts';
import { diagnoseUnobserved, type Finding } from './finding.ts';
import { observedValue, type Observed } from '../../../core/observed.ts';

/** Reports the drained machines, and treats their being down as intended. */

/** The checks that fail while a machine is off or starting. */
const livenessChecks: readonly string[] = ['guard', 'ready', 'agent', 'machine'];

type Reading = Pick<ValidatorReading, 'validator' | 'config' | 'lease'>;

interface DrainedNode {
  readonly finding: Finding;
  readonly isHolder: boolean;
}

const describeEffect = (isHolder: boolean, isLastStandby: boolean): string => {
  if (isHolder) return 'Its machine is excluded by a drain, but it still holds the key.';
  return isLastStandby
    ? 'Its machine is excluded by a drain, which leaves the validator without a standby.'
    : 'Its machine is excluded by a drain, so Baton avoids it.';
};

const listDrainedNodes = (reading: Reading, drained: readonly DrainedMachine[]): DrainedNode[] => {
  const { validator } = reading;
  const config = observedValue(reading.config);
  const holder = observedValue(reading.lease)?.holder;
  const nodes = config?.nodes ?? [];
  const isLastStandby =
    holder !== undefined &&
    nodes.every(({ id }) => id === holder || drained.some((machine) => machine.id === id));
  return nodes.flatMap(({ id, name }) => {
    const machine = drained.find((entry) => entry.id === id);
    if (!machine) return [];
    const isHolder = id === holder;
    const finding: Finding = {
      check: 'drain',
      validator,
      node: name,
      state: 'warn',
      sentence: `${describeEffect(isHolder, isLastStandby)} ${endWithPeriod(describeOrigin(machine.drain))}`,
      next: isHolder ? getRetryCommand(machine.drain) : getUndoCommand([{ name }]),
    };
    return [{ finding, isHolder }];
  });
};

/**
 * Adds a warning for each drained node. Its own failures stay visible as warnings, because they
 * tell the operator whether the machine is back.
 */
export const withDrainFindings = (
  findings: readonly Finding[],
  readings: readonly Reading[],
  record: Observed<DrainRecord>,
): Finding[] => {
  if (!('value' in record)) {
    const diagnosis = diagnoseUnobserved(record, 'baton status');
    return [...findings, { check: 'drain', validator: null, node: null, ...diagnosis }];
  }
  const drained = listDrainedMachines(record.value);
  const nodes = readings.flatMap((reading) => listDrainedNodes(reading, drained));
  const getKey = ({ validator, node }: Finding): string => `${validator} ${node}`;
  const idle = new Set(
    nodes.filter(({ isHolder }) => !isHolder).map((node) => getKey(node.finding)),
  );
  const soften = (finding: Finding): Finding => {
    const isExpected = idle.has(getKey(finding)) && livenessChecks.includes(finding.check);
    if (!isExpected || finding.state === 'ok' || finding.state === 'unchecked') return finding;
    const sentence = `${finding.sentence} Its machine is drained: fix this before you undo the drain.`;
    return { ...finding, state: 'warn', sentence };
  };
  return [...nodes.map(({ finding }) => finding), ...findings.map(soften)];
};
