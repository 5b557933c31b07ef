import type { Lease } from './lease.ts';
import type { CutGuard, ProviderReading } from './power-proof.ts';
import type { Proof } from './proofs.ts';
import type { NodeReport } from './report.ts';

/**
 * Evidence `powered-off` from a hosting provider. No provider says how it learns a server's state, so
 * its "off" counts only as a change from "on", and only while nothing contradicts it.
 */

/** A holder's guard reports at least every 5 s. */
export const guardSilenceMs = 7_000;

/** The first "off" that a fence saw, and the guard's report as it was read after that. */
export interface FirstOff {
  readonly readId: string;
  readonly heartbeat: string;
  /** The time since TakeTerm. */
  readonly waitedMs: number;
}

/** Changes whenever a guard reports, or tries to. */
export const getHeartbeat = ({ writer, sequence, rival }: NodeReport): string =>
  [writer, sequence, rival].join('/');

/**
 * A cut counts for a term that was taken before the server was seen on. It also counts for a later
 * term while the report is still that of the guard process that it ended, because any successor must
 * report before it signs.
 */
export const coversGuard = (guards: readonly CutGuard[], guard: CutGuard): boolean =>
  guards.some(
    ({ validator, node, term, writer }) =>
      validator === guard.validator &&
      node === guard.node &&
      ((term !== undefined && term === guard.term) ||
        (writer !== undefined && writer === guard.writer)),
  );

export interface ProviderFacts {
  /** The server that a real cut has shown to be the holder's machine, or null. */
  readonly confirmedServer: string | null;
  readonly reading: ProviderReading;
  /** Seen after this term was taken. A reading with another id was requested after it. */
  readonly firstOff: FirstOff | undefined;
  /** The holder's report, read after `reading`. */
  readonly report: NodeReport | undefined;
  /** The guard of `report` started so recently that `reading` may show the time before. */
  readonly mayPredateGuard: boolean;
  /** False only if Watch's latest view of the chain has no signature that can be the holder's. */
  readonly maySign: boolean;
  readonly waitedMs: number;
  readonly atMs: number;
}

const findDoubt = (lease: Lease, facts: ProviderFacts): string | null => {
  const { validator, holder: node, term } = lease;
  const { reading, firstOff, report } = facts;
  const { server, state } = reading;
  if (lease.phase !== 'FENCING') return `the lease is ${lease.phase}, not FENCING`;
  if (facts.confirmedServer !== server) return `no real cut has confirmed the switch of ${server}`;
  if (state !== 'off') return `${server} is still shown as ${state}`;
  const doubt = (reason: string): string => `${server} is shown as off, but ${reason}`;
  if (report?.validator !== validator || report.node !== node) {
    return doubt('no report of its guard can be read');
  }
  if (!coversGuard(reading.guards, { validator, node, term, writer: report.writer })) {
    return doubt('Baton did not see it go off');
  }
  if (facts.mayPredateGuard) return doubt('that state may be older than its restarted guard');
  if (firstOff === undefined || firstOff.readId === reading.id) return doubt('only once so far');
  if (firstOff.heartbeat !== getHeartbeat(report)) return doubt('its guard has reported since');
  if (facts.waitedMs - firstOff.waitedMs < guardSilenceMs) return doubt('its guard may yet report');
  return facts.maySign ? doubt('Watch has not seen its signatures stop') : null;
};

export const proveServerOff = (lease: Lease, facts: ProviderFacts): Proof => {
  const reason = findDoubt(lease, facts);
  if (reason !== null) return { outcome: 'none', reason };
  const { server } = facts.reading;
  return {
    outcome: 'proof',
    evidence: {
      kind: 'powered-off',
      node: lease.holder,
      term: lease.term,
      by: server,
      atMs: facts.atMs,
      how: `Its provider showed ${server} going from on to off, and its guard has been silent since.`,
    },
  };
};
