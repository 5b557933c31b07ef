import { getChain } from '../../chains/registries/chains.ts';
import { getServerId, type ProviderPower } from '../../core/config/power.ts';
import { orderTimesMs } from '../../core/failover/fencing/power-order.ts';
import type { ServerRecord } from '../../core/failover/fencing/server-record.ts';
import type { PowerRequest } from '../../core/safety/power-proof.ts';
import type { Proof } from '../../core/safety/proofs.ts';
import { getHeartbeat, guardSilenceMs, proveServerOff } from '../../core/safety/provider-proof.ts';
import { elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import { readVerdict } from '../queries/reading.ts';
import { findSigningStandby } from '../queries/signing-standby.ts';
import { readGuardAgeMs } from './guard-start.ts';
import { noProof, type ProofSearch } from './proof-search.ts';

/** Compares a provider's "off" with the guard's report and the chain. */

/**
 * A signature that Watch still sees this long after the "off" was made after it. Ethereum is the
 * slowest to show a missed duty, with up to three epochs.
 */
const getSignatureLagMs = ({ config }: ProofSearch): number =>
  getChain(config).signsEachBlock === true ? 60_000 : 1_200_000;

/**
 * Whether any vantage saw a signature in Watch's last conclusive round. Fence cannot probe, because
 * it may run in a network that reaches no vantage.
 */
const readIsSigning = async ({ deps, lease, signal }: ProofSearch): Promise<boolean> => {
  const watched = await deps.records.readWatch(lease.validator, homeVantage, signal);
  if (!watched || watched.state === 'healthy') {
    // Watch stores no rounds for a validator that signs, or that has no duties.
    return (await readVerdict(deps, lease.validator, signal)) !== 'inactive';
  }
  const latest = watched.samples
    .map(({ observations }) => Object.values(observations))
    .findLast((round) => round.some((observation) => observation !== 'unobservable'));
  return latest?.includes('signing') === true;
};

/** A standby with distinct keys signs before it gets the lease, and the lease gives it no key. */
const readHolderMaySign = async (search: ProofSearch): Promise<boolean> => {
  const { deps, config, lease, signal } = search;
  return (await readIsSigning(search)) && !(await findSigningStandby(deps, config, lease, signal));
};

/** Stored, so that a later silence cannot make a false "off" count for any term or validator. */
const overrule = ({ order, ...rest }: ServerRecord): ServerRecord | null =>
  order?.target === 'off' ? { ...rest, order: { ...order, status: 'overruled' } } : null;

/**
 * The caller must have checked that the switch is confirmed.
 * @param pollStartedMs the moment to which `search.waitedMs` refers.
 */
export const readServerProof = async (
  search: ProofSearch,
  request: PowerRequest<ProviderPower>,
  pollStartedMs: MonotonicMs,
): Promise<Proof> => {
  const { deps, lease, waitedMs, signal } = search;
  const { progress } = search.pass;
  const reading = await deps.remotePower.provider.state(request, signal);
  if (reading.kind !== 'provider') {
    return noProof(reading.kind === 'unknown' ? reading.reason : 'another switch responded');
  }
  if (reading.state === 'on') {
    delete progress.firstOff;
    return noProof(`${reading.server} is still shown as on`);
  }
  const [report, isSigning] = await Promise.all([
    deps.records.readReport(lease.validator, lease.holder, signal),
    readHolderMaySign(search),
  ]);
  // A provider is assumed to show every change within the time that it may need for an order.
  const guardAgeMs = report ? await readGuardAgeMs(deps, report, signal) : 0;
  const staleForMs = orderTimesMs[request.power.kind] - guardAgeMs;
  const sincePollMs = elapsedMs(pollStartedMs, deps.clock.monotonicMs());
  if (report) {
    const heartbeat = getHeartbeat(report);
    progress.firstOff ??= {
      readId: reading.id,
      heartbeat,
      waitedMs: waitedMs + sincePollMs,
    };
    const settledMs = progress.firstOff.waitedMs + getSignatureLagMs(search);
    progress.switchDueMs = Math.max(
      progress.switchDueMs ?? 0,
      settledMs,
      waitedMs + staleForMs + guardSilenceMs,
    );
    if (progress.firstOff.heartbeat !== heartbeat || (isSigning && waitedMs > settledMs)) {
      await deps.records.servers.update(request.power, overrule, signal);
      delete progress.switchDueMs;
    }
  }
  return proveServerOff(lease, {
    confirmedServer: getServerId(request.power),
    reading,
    firstOff: progress.firstOff,
    report,
    // The reading is older than the age, by as long as this poll has taken.
    mayPredateGuard: staleForMs + sincePollMs > 0,
    maySign: isSigning,
    waitedMs,
    atMs: deps.clock.epochMs(),
  });
};
