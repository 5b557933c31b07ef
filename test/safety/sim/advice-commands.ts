import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { adoptTable } from '../../../cli/commands/adopt-table/adopt-table.ts';
import { breaker } from '../../../cli/commands/breaker/breaker.ts';
import { drain } from '../../../cli/commands/drain/drain.ts';
import { explain } from '../../../cli/commands/explain/explain.ts';
import { readmit } from '../../../cli/commands/readmit/readmit.ts';
import { status } from '../../../cli/commands/status/status.ts';
import { listLines, type CommandResult } from '../../../cli/io/output.ts';
import { apply } from '../../../cli/operations/apply/apply.ts';
import type { Context } from '../../../cli/operations/context.ts';
import { failover } from '../../../cli/operations/move/failover.ts';
import { lowerFloor } from '../../../cli/operations/move/lower-floor.ts';
import { resume } from '../../../cli/operations/pause/pause.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { startable } from './attester.ts';
import type { Deployment } from './checks/exemptions.ts';
import type { Lambda } from './cloud/lambda.ts';
import { statementFile } from './node/guard-run.ts';
import type { Machine } from './node/machine.ts';
import { jo, robin, type Operators } from './operators.ts';

/** Carries out one printed step, with Baton's real commands. A step that only shows logs does nothing. */

export interface Desk {
  readonly operators: Operators;
  readonly inspect: () => Deployment;
  /** The status shows the age of a report only while the survey runs. */
  readonly lambda: Lambda;
  readonly folder: string;
  readonly listConfigs?: () => ValidatorConfig[];
  readonly onApplied?: (config: ValidatorConfig) => void;
}

export interface Step {
  readonly command: string;
  /** What Baton printed just before it. */
  readonly text: string;
}

const answers = { reason: 'Baton advised it.', yes: true, wait: false };

const findMachine = ({ inspect }: Desk, name: string | undefined): Machine | undefined => {
  const { config, machines } = inspect();
  return machines.get(config.nodes.find((node) => node.name === name)?.id ?? '');
};

const writeValidators = ({ folder }: Desk, ...validators: ValidatorConfig[]): string => {
  const file = join(folder, 'validators.yaml');
  writeFileSync(file, JSON.stringify({ version: 1, validators }));
  return file;
};

/** The lowest stated capacity applies, so every validator on the machine states the new one. */
const raiseCapacity = (desk: Desk, { id, host, options }: Machine): Promise<CommandResult> => {
  const capacity = (options.node.capacity ?? 0) + 1;
  const fleet = desk.listConfigs?.() ?? [desk.inspect().config];
  const nodes = [
    ...fleet.flatMap((config) => config.nodes),
    ...host.nodes.map((machine) => machine.options.node),
  ];
  for (const node of nodes) if (node.id === id) node.capacity = capacity;
  return apply(desk.operators.createContext(jo), writeValidators(desk, ...fleet), answers);
};

const editAndApply = async (desk: Desk, context: Context, text: string): Promise<CommandResult> => {
  const full = findMachine(desk, /off ([\w-]+) with .* raise its capacity/.exec(text)?.[1]);
  if (full) return raiseCapacity(desk, full);
  const config = structuredClone(desk.inspect().config);
  const { policy } = config;
  if (/\battested\b.*policy\.evidence/.test(text) && !policy.evidence.includes('attested')) {
    policy.evidence.push('attested');
    policy.assumptions.attested = 'Whoever attests has cut the power first.';
  }
  desk.onApplied?.(config);
  return apply(context, writeValidators(desk, config), answers);
};

const adopt = (desk: Desk, context: Context, without?: string): Promise<CommandResult> | null => {
  const file = writeValidators(desk, desk.inspect().config);
  if (without === undefined) return adoptTable(context, file, answers);
  const machine = findMachine(desk, without);
  // The statement must be true.
  if (!machine || machine.up) return null;
  machine.boot = () => undefined;
  const statement = 'I removed its disks and destroyed them.';
  return adoptTable(context, file, { ...answers, without, statement });
};

const runBaton = (desk: Desk, { command, text }: Step): Promise<CommandResult> | null => {
  const value = { type: 'string' } as const;
  const { positionals, values } = parseArgs({
    args: command.split(' ').slice(1),
    options: { to: value, clear: value, lift: value, without: value },
    strict: false,
  });
  const [name = '', first = '', second = ''] = positionals;
  const options = { ...values, ...answers } as typeof answers & { without?: string };
  const context = desk.operators.createContext(/^(apply|adopt-table)$/.test(name) ? jo : robin);
  const commands: Record<string, () => Promise<CommandResult> | null> = {
    'adopt-table': () => adopt(desk, context, options.without),
    apply: () => editAndApply(desk, context, text),
    breaker: () => breaker(context, command.includes('--') ? options : {}),
    drain: () => drain(context, [first], options),
    explain: () => explain(context, first),
    failover: () => failover(context, first, { ...options, kind: 'failover' }),
    'lower-floor': () => lowerFloor(context, first, options),
    readmit: () => readmit(context, first, second, options),
    resume: () => resume(context, [first], {}),
    status: () => status(context, first),
  };
  return commands[name]?.() ?? null;
};

const runOnNode = (desk: Desk, { command, text }: Step): void => {
  const name = [...`${text} ${command}`.matchAll(/\bon ([\w-]+):/gi)].at(-1)?.[1];
  const machine = findMachine(desk, name);
  const isToStart = machine && !machine.up && /\bStart\b.*\bdown\b/.test(text);
  if (isToStart && startable.delete(machine)) machine.boot();
  if (!machine?.up) return;
  // It is true, because no copy of a machine runs once the faults have ended.
  const writer = /^echo (\w+) \| sudo tee \S+\/ended$/.exec(command)?.[1];
  if (writer !== undefined) machine.disk.put(statementFile, writer);
  if (/systemctl unmask .*baton-guard@/.test(command)) machine.guardMasked = false;
  // That runbook unmasks the client's unit, and starts it.
  if (command.includes('StandbyNotReady.md') && machine.nodeMasked) {
    machine.nodeMasked = false;
    machine.startNode();
  }
  if (command.includes('systemctl restart baton-guard@')) machine.killGuard();
};

/** @returns what the step printed. */
export const runStep = async (desk: Desk, step: Step): Promise<readonly string[]> => {
  if (step.command.startsWith('baton attest ')) {
    const { approvals } = desk.operators.createContext(robin);
    const record = await approvals.waiting(desk.inspect().config.id);
    if (record) desk.operators.attest(record);
    return [];
  }
  if (step.command.startsWith('baton ')) {
    const result = await runBaton(desk, step);
    return result ? listLines(result) : [];
  }
  runOnNode(desk, step);
  return [];
};
