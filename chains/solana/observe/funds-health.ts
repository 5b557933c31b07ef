import * as z from 'zod';
import type { Findings } from '../../../core/health/checks.ts';
import type { Condition } from '../../../core/health/reading.ts';
import { formatDuration } from '../../../core/format.ts';
import { readNumbers } from '../../shared/observe/health-memory.ts';
import type { CheckInput } from './check.ts';
import { median, type AccountStates } from './cluster.ts';
import type { AdmissionRules } from './feature-gates.ts';

/** Checks that a Solana validator can pay for its votes, and for its next admission. */

const hourMs = 3_600_000;
/** One signature for each slot's vote. It applies until the spending has been measured. */
const voteFeeLamports = 5_000;
/** The rent-exempt minimum of an account without data, which fees cannot touch. */
const reserveLamports = 890_880;
const minSampleSlots = 100;
/** The balance must have fallen in `min` of the last `max` intervals, so that no hourly sweep counts. */
const samples = { min: 3, max: 8 };
/** Block rewards move the balance up and down, so the alert clears well above where it starts. */
const lastsMs = { critical: 12 * hourMs, warning: 48 * hourMs, clear: 72 * hourMs };
const ticketCriticalMs = 12 * hourMs;

const formatSol = (lamports: number): string => `${+(lamports / 1e9).toFixed(3)} SOL`;

/**
 * Under a tower. An interval with a top-up or a block reward is no sample of the spending, and the
 * median ignores a withdrawal. So the forecast is for the worst case, without income.
 */
export const checkBalance = (
  { chain, account, slotMs, memory, open }: CheckInput,
  { slot, lamports }: { readonly slot: number; readonly lamports: number },
): Findings => {
  const [knownSlot = slot, knownLamports = lamports] = readNumbers(memory, 'balance');
  const slots = slot - knownSlot;
  // Without votes, anything that leaves the account is a withdrawal.
  const isSample = slots >= minSampleSlots && !account.delinquent;
  const added = isSample ? [Math.max(0, Math.ceil((knownLamports - lamports) / slots))] : [];
  const spending = [...readNumbers(memory, 'spent'), ...added].slice(-samples.max);
  const drops = spending.filter((spent) => spent > 0);
  const measured = drops.length >= samples.min ? median(drops) : undefined;
  const perSlot = Math.max(measured ?? 0, voteFeeLamports);
  const leftMs = (Math.max(0, lamports - reserveLamports) / perSlot) * slotMs;
  const isCritical = leftMs < lastsMs.critical || lamports < chain.minBalanceLamports;
  const isLow = isCritical || leftMs < lastsMs[open.has('LowBalance') ? 'clear' : 'warning'];
  const LowBalance: Condition = {
    severity: isCritical ? 'critical' : 'warning',
    message: `Its identity has ${formatSol(lamports)}. Without block rewards, that pays for ${formatDuration(leftMs)} of votes at ${formatSol((perSlot * 24 * hourMs) / slotMs)} a day.`,
    action: `Send SOL to ${chain.identity}. A failover would not help.`,
  };
  return {
    conditions: { LowBalance: isLow ? LowBalance : null },
    memory: {
      balance: [slot, lamports].join(),
      spent: spending.join(),
      lasts: Math.round(leftMs / 1_000),
    },
  };
};

export const noVoteFees: Findings = {
  skipped: 'votes are free under Alpenglow',
  memory: { balance: undefined, spent: undefined, lasts: undefined },
};

/** Clients from before BLS keys leave the field out, which says nothing about the account. */
const voteState = z.object({
  parsed: z.object({ info: z.object({ blsPubkeyCompressed: z.string().nullable() }) }),
});

/** When an epoch ends, the cluster admits the vote accounts of the epoch after the next. */
export const checkAdmission = (
  { chain, epoch, slotMs }: CheckInput,
  { byAddress }: AccountStates,
  { needsBlsKey, ticketLamports, rentLamports }: AdmissionRules,
): Findings => {
  const state = byAddress.get(chain.voteAccount);
  if (!state) return { unknown: 'getMultipleAccounts lacks the vote account' };
  const blsKey = voteState.safeParse(state.data).data?.parsed.info.blsPubkeyCompressed;
  const needed = ticketLamports + rentLamports;
  const lacksKey = needsBlsKey && blsKey === null;
  const lacksMoney = ticketLamports > 0 && state.lamports < needed;
  if (!lacksKey && !lacksMoney) {
    return needsBlsKey && blsKey === undefined
      ? { unknown: 'its client is too old to show BLS keys' }
      : { conditions: { LowTicket: null } };
  }
  const leftMs = (epoch.end - epoch.head) * slotMs;
  const problems = [
    lacksMoney &&
      `Its vote account has ${formatSol(state.lamports)}, and the admission ticket needs ${formatSol(needed)} including rent.`,
    lacksKey && 'Its vote account has no BLS key.',
  ].filter((text) => text !== false);
  const steps = [
    lacksMoney &&
      `send ${formatSol(Math.ceil((needed - state.lamports) / 1e6) * 1e6)} or more to ${chain.voteAccount}`,
    lacksKey && 'register a BLS key by authorizing the voter again',
  ].filter((text) => text !== false);
  const LowTicket: Condition = {
    severity: leftMs < ticketCriticalMs ? 'critical' : 'warning',
    message: `${problems.join(' ')} It would be left out of epoch ${epoch.number + 2}.`,
    action: `Before this epoch ends in ${formatDuration(leftMs)}, ${steps.join(' and ')}.`,
  };
  return { conditions: { LowTicket } };
};
