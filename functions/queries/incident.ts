import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import {
  findMember,
  getMachineId,
  getRequestState,
  isStillSilent,
  type Incident,
  type RequestState,
} from '../../core/failover/fencing/incident.ts';
import type { WaitingRecord } from '../../core/safety/approval.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import { readNeighbourNodes } from './neighbours.ts';
import type { Sources } from './sources.ts';

type Reader = Pick<Sources, 'records'>;

/** The latest incident of this node's machine, if the machine held the validator then. */
export const readIncident = async (
  deps: Reader,
  config: ValidatorConfig,
  node: NodeId,
  signal: AbortSignal,
): Promise<Incident | undefined> => {
  const neighbours = await readNeighbourNodes(deps, config, node, signal);
  if (neighbours.length === 0) return undefined;
  const stored = await deps.records.incidents.read(getMachineId(node, neighbours), signal);
  return stored && findMember(stored, config.id)?.node === node ? stored : undefined;
};

/** True until the incident is closed, or one of the machine's guards shows life. */
export const isStillLost = async (
  { records }: Reader,
  { members, closedMs }: Incident,
  signal: AbortSignal,
): Promise<boolean> => {
  if (closedMs !== undefined) return false;
  const silent = await Promise.all(
    members.map(async (member) =>
      isStillSilent(member, await records.readReport(member.validator, member.node, signal)),
    ),
  );
  return silent.every(Boolean);
};

/**
 * The incident of this node's machine, while that machine is lost. Undefined if it cannot be read,
 * so that the validator is handled by itself.
 */
export const findLostMachine = (
  deps: Reader,
  config: ValidatorConfig,
  node: NodeId,
  signal: AbortSignal,
): Promise<Incident | undefined> =>
  readIncident(deps, config, node, signal)
    .then(async (found) => (found && (await isStillLost(deps, found, signal)) ? found : undefined))
    .catch(logAndReturn(`Reading whether the machine of ${config.id} is lost`, undefined));

export const readOpenIncidents = async (
  { records: { incidents } }: Reader,
  signal: AbortSignal,
): Promise<Incident[]> => {
  const machines = new Set((await incidents.list(signal)).map(({ machine }) => machine));
  const stored = await Promise.all([...machines].map((machine) => incidents.read(machine, signal)));
  return stored.flatMap((found) => (found && found.closedMs === undefined ? [found] : []));
};

export interface MachineRequest<R> {
  readonly record: R;
  readonly state: RequestState;
}

/**
 * The latest request that approvers were sent for the whole machine.
 * @param options.read reads as much of a record as the caller's role may.
 */
export const readMachineRequest = async <R extends WaitingRecord>(
  { records, clock }: Pick<Sources, 'records' | 'clock'>,
  options: { readonly incident: Incident; readonly read: (id: string) => Promise<R | undefined> },
  signal: AbortSignal,
): Promise<MachineRequest<R> | undefined> => {
  const id = await records.incidents.readRequestId(options.incident.id, signal);
  const record = id === undefined ? undefined : await options.read(id);
  if (!record) return undefined;
  const attempts =
    record.state === 'pending' ? await records.journal.readAttempts(record.validator, signal) : [];
  return { record, state: getRequestState(record, attempts, clock.epochMs()) };
};
