import { readmit } from '../../../../../cli/commands/readmit/readmit.ts';
import { status } from '../../../../../cli/commands/status/status.ts';
import { listLines } from '../../../../../cli/io/output.ts';
import { checkKeyFiles } from '../../../../../cli/operations/checks/check-key-files.ts';
import { failover } from '../../../../../cli/operations/move/failover.ts';
import { BatonError } from '../../../../../core/errors.ts';
import { validator } from '../../enrolment.ts';
import type { ClientMachine } from '../client-machine.ts';
import { repeatHandOver } from '../key-checks.ts';
import type { CarelessOperator } from './operator.ts';

/** The operator repairs only what `baton status` leads to. */

const namesSetting =
  /priv_validator_laddr|validator_key_file|validators-external-signer-url|validator-api-enabled/;

const adviseNode = async (
  operator: CarelessOperator,
  machine: ClientMachine,
  advice: string,
): Promise<void> => {
  const { deployment } = operator;
  const correctSettings = (text: string): void => {
    if (!namesSetting.test(text)) return;
    deployment.world.log(`The operator corrects the settings on ${machine.name}.`);
    machine.process.client.files?.writeSettings('guard');
  };
  correctSettings(advice);
  if (advice.includes('--hand-over')) {
    const result = await operator.tryOnce(({ lease, arbiter, records }) =>
      repeatHandOver(machine, {
        readLease: () => lease.read(validator),
        readLane: (lane) => arbiter.read(validator, undefined, lane),
        readIdentity: () => records.readIdentity({ validator, node: machine.options.node.id }),
        readReport: () => records.readReport(validator, machine.options.node.id),
      }),
    );
    if (result instanceof BatonError) correctSettings(result.fix);
  } else if (/systemctl (re)?start(?! baton)|\b(re)?start (it|the node|the client)/i.test(advice)) {
    deployment.startByHand(machine, 'restart');
    operator.restarted.add(machine);
  } else if (advice.includes(`baton readmit ${validator} ${machine.name}`)) {
    // Only a node whose client the operator has repaired is known to work.
    if (!operator.restarted.has(machine)) return;
    await operator.tryOnce((context) =>
      readmit(context, validator, machine.name, { reason: 'Its settings are corrected.' }),
    );
  }
};

/** Each machine gets what the texts that name it advise. */
export const adviseNodes = async (
  operator: CarelessOperator,
  texts: readonly string[],
): Promise<void> => {
  for (const machine of operator.deployment.machines.filter(({ up }) => up)) {
    const advice = texts.filter((text) => text.includes(machine.name)).join('\n');
    await adviseNode(operator, machine, advice);
  }
};

/** The advice of its failed rows about key files. Most other rows need a real stack. */
const readDoctor = async (operator: CarelessOperator): Promise<string[]> => {
  const { config } = operator.deployment.world.validators[0];
  const rows = await operator.tryOnce((context) =>
    checkKeyFiles(context, { config, isPrepared: false }),
  );
  if (rows instanceof Error) return [];
  return rows.flatMap(({ state, next }) => (state === 'fail' && next ? [next] : []));
};

export const followAdvice = async (operator: CarelessOperator): Promise<void> => {
  const { world } = operator.deployment;
  const result = await operator.tryOnce((context) => status(context, validator));
  if (result instanceof Error) return;
  const screen = listLines(result).join('\n');
  world.log(`$ baton status\n${screen}`);
  const remarks = 'validators' in result.json ? (result.json.validators[0]?.remarks ?? []) : [];
  const texts = remarks.map(({ text, command }) => `${text} ${command ?? ''}`);
  if (screen.includes('baton doctor')) texts.push(...(await readDoctor(operator)));
  await adviseNodes(operator, texts);
  if (screen.includes(`baton failover ${validator}`)) {
    const options = { kind: 'failover', reason: 'Baton advised it.', wait: false } as const;
    await operator.tryOnce((context) => failover(context, validator, options));
  }
};
