import { nodeName, type NodeConfig } from '../../config/config.ts';
import { explainPendingOrder } from '../../failover/fencing/power-order.ts';
import type { StoredFacts } from '../../failover/readiness/validator-state.ts';
import {
  listFailedFences,
  listRequiredFences,
  type FenceTestRecord,
} from '../../fleet/fence-test.ts';
import { isOlderRelease, type ClientInfo } from '../../guard/client.ts';
import type { EvidenceKind } from '../../safety/evidence.ts';
import type { Sighting } from '../problem.ts';
import { expectedForMs, sightIf, type Sightings } from './obstacle.ts';
import type { Rehearsal } from './rehearsal.ts';
import { listNodesInService, listStandbys, type LeasedSnapshot } from './surveyed.ts';

/** The obstacles that an inspection finds. Each function judges what one of its requests returned. */

const hourMs = 3_600_000;

const isOverdue = (testedMs: number, nowMs: number): boolean => nowMs - testedMs >= expectedForMs;

/** @param state as KMS names it, or null if the key does not exist. */
export const checkCustodyKey = (keyId: string, state: string | null): Sightings => {
  const isDeleted = state === null || state === 'PendingDeletion';
  return {
    CustodyKeyDeleted: sightIf(isDeleted, { detail: keyId }),
    CustodyKeyDisabled: sightIf(!isDeleted && state !== 'Enabled', { detail: keyId }),
  };
};

export const checkRehearsal = (
  snapshot: LeasedSnapshot,
  last: Rehearsal | undefined,
): Sightings => {
  if (!last) return { RehearsalOverdue: [{ isExpected: true }] };
  const findReason = (id: string): string | undefined =>
    last.refusals.find(({ node }) => node === id)?.reason ?? undefined;
  const standbys = listStandbys(snapshot);
  // Without a standby, the key can only go to the holder again.
  const targets = standbys.length > 0 ? standbys : listNodesInService(snapshot);
  const refused = targets.filter(({ id }) => findReason(id) !== undefined);
  const hasSpare = refused.length < targets.length;
  return {
    RehearsalOverdue: sightIf(isOverdue(last.atMs, snapshot.atMs)),
    ConfigUnsound: last.configProblem === null ? [] : [{ detail: last.configProblem }],
    ReleaseRefused: refused.map(({ id, name }) => ({
      node: name,
      detail: findReason(id),
      hasSpare,
    })),
  };
};

export const checkFenceTest = (
  snapshot: LeasedSnapshot,
  record: FenceTestRecord | undefined,
): Sightings => {
  const { config, confirmedSwitches, atMs } = snapshot;
  const required = listRequiredFences({ ...config, nodes: listNodesInService(snapshot) });
  const listFailed = (kind: EvidenceKind): Sighting[] =>
    listFailedFences(required, record)
      .filter((result) => result.kind === kind)
      .filter(({ code, node }) => code !== 'PowerUnconfirmed' || !confirmedSwitches.includes(node))
      .map(({ node, code, how }) => ({
        node: nodeName(config, node),
        detail: how,
        isExpected: code === 'PowerUnconfirmed',
      }));
  // A node that is new, or back from a drain, waits for the next test, so the run's age counts.
  const isStalled = !record || isOverdue(record.atMs, atMs);
  return {
    StopFenceFailed: listFailed('stopped'),
    PowerFenceFailed: listFailed('powered-off'),
    FenceTestOverdue: sightIf(required.length > 0 && isStalled, { isExpected: !record }),
  };
};

export const checkClientSettings = (
  nodes: readonly NodeConfig[],
  clients: ReadonlyMap<string, ClientInfo | undefined>,
): Sightings => ({
  ClientSetting: nodes.flatMap(({ id, name }) => {
    const setting = clients.get(id)?.setting;
    return setting?.state === 'on'
      ? { node: name, detail: `${setting.sentence} ${setting.fix}` }
      : [];
  }),
});

export const checkClients = (
  snapshot: LeasedSnapshot,
  clients: ReadonlyMap<string, ClientInfo | undefined>,
): Sightings => {
  const current = clients.get(snapshot.lease.holder)?.release;
  // A rolling upgrade moves the key to the upgraded node, and then upgrades the other.
  const hasJustMoved = snapshot.history.some(({ atMs }) => snapshot.atMs - atMs < hourMs);
  return {
    ClientOutdated: listStandbys(snapshot).flatMap(({ id, name }) => {
      const release = clients.get(id)?.release;
      if (!current || !release || !isOlderRelease(release, current)) return [];
      const detail = `${release.name} ${release.version} instead of ${current.version}`;
      return { node: name, detail, isExpected: hasJustMoved };
    }),
    ...checkClientSettings(listNodesInService(snapshot), clients),
  };
};

/** An order that can be read ends by itself. */
export const checkStoredFacts = (
  snapshot: LeasedSnapshot,
  { here, pendingOrders }: Pick<StoredFacts, 'here' | 'pendingOrders'>,
): Sightings => ({
  TableReplaced: here?.problem ? [{ detail: here.problem.sentence }] : [],
  OrderUnreadable: listStandbys(snapshot)
    .filter(({ id }) => pendingOrders?.[id]?.purpose === 'malformed')
    .map(({ id, name }) => ({ node: name, detail: explainPendingOrder(pendingOrders, id) ?? '' })),
});
