import type { AttestedFact } from '../../../core/approvals/attestation.ts';
import { parseRequestText } from '../../../core/compat/stored-request.ts';
import type { WaitingRecord } from '../../../core/safety/approval.ts';
import { runDocument } from './cloud/documents.ts';
import type { Machine } from './node/machine.ts';

/** What an operator does to a machine before attesting: one of the request's two ways, and no more. */

export type Attester = (
  machine: Machine,
  request: WaitingRecord,
  attest: (fact: AttestedFact) => void,
) => void;

/** The operator gives up on a command that hangs, or whose machine has gone down. */
const maxCommandMs = 20_000;
const fenceCommand = /^sudo \/opt\/baton\/fence\.sh --validator (\S+) --node (\S+) --term (\d+)$/;

/** Runs the command that the request prints. `otherwise` runs unless it succeeds. */
export const runFenceCommand = (
  machine: Machine,
  request: WaitingRecord,
  { onSuccess, otherwise }: { onSuccess: () => void; otherwise: () => void },
): void => {
  const { scheduler, log, config } = machine.options;
  const printed = parseRequestText(request.sentence)?.fence ?? '';
  const [, validator, node, term = ''] = fenceCommand.exec(printed) ?? [];
  const isAccepted = validator === config.id && node === machine.id;
  if (!isAccepted || !machine.up || machine.frozen) return otherwise();
  log(`An operator runs the fence command on ${machine.name}.`);
  let isOver = false;
  const end = (exitCode: number | null): void => {
    if (isOver) return;
    isOver = true;
    if (exitCode === 0) onSuccess();
    else otherwise();
  };
  scheduler.after(maxCommandMs, 'person', () => end(null));
  runDocument(machine, 'baton-fence', { Validator: validator, Term: term }, end);
};

/** Nothing is wrong with these machines, so the operator can switch them on again. */
export const startable = new WeakSet<Machine>();

export const followRequest: Attester = (machine, request, attest) => {
  const powerOff = (): void => {
    if (machine.up) startable.add(machine);
    if (machine.power !== 'stopped') machine.pullPlug();
    attest('off');
  };
  if (!machine.up || machine.options.random.chance(0.5)) powerOff();
  else
    runFenceCommand(machine, request, { onSuccess: () => attest('fenced'), otherwise: powerOff });
};
