import type { Findings } from '../../../core/health/checks.ts';
import { readNumbers } from '../../shared/observe/health-memory.ts';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { takeTurn } from './batch.ts';
import type { CheckInput } from './check.ts';
import { fetchLeaderSlots } from '../protocol/node-rpc.ts';

/**
 * Remembers a validator's next turns as leader, so that its schedule is read only when they have
 * passed. The memory holds the slot at which to read again, and how far before it each turn begins.
 */

const maxTurns = 6;
/** The others get their turn in the next minutes. */
const maxSchedulesPerRound = 10;

const readLeaderTurns = async (
  endpoint: Endpoint,
  { chain, epoch, memory }: CheckInput,
): Promise<Findings> => {
  const { url, signal } = endpoint;
  const [knownUntil = 0] = readNumbers(memory, 'leads');
  if (knownUntil > epoch.head) return {};
  if (!(await takeTurn(endpoint, 'leader schedules', maxSchedulesPerRound))) return {};
  const fetchTurns = async (start: number): Promise<number[]> => {
    const query = { url, identity: chain.identity, start };
    const slots = (await fetchLeaderSlots(cachedRpc(endpoint), query, signal)) ?? [];
    return slots.filter((slot) => slot > epoch.head && (slot - start) % 4 === 0).slice(0, maxTurns);
  };
  const current = await fetchTurns(epoch.start);
  const turns = current.length > 0 ? current : await fetchTurns(epoch.end);
  const until = turns.at(-1) ?? epoch.end;
  return { memory: { leads: [until, ...turns.map((slot) => until - slot)].join() } };
};

export const checkSchedule = async (
  endpoint: Endpoint,
  input: CheckInput,
  nowMs: number,
): Promise<Findings> => {
  const { head } = input.epoch;
  const findings = await readLeaderTurns(endpoint, input);
  const [until = 0, ...offsets] = readNumbers(findings.memory ?? input.memory, 'leads');
  const next = offsets.map((offset) => until - offset).find((slot) => slot > head);
  if (next === undefined) return findings;
  const nextProposalTimestampSeconds = Math.round((nowMs + (next - head) * input.slotMs) / 1_000);
  return { ...findings, gauges: { nextProposalTimestampSeconds } };
};
