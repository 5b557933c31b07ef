import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import {
  hasDistinctKeys,
  isHolderSuperseded,
  reportsActiveKeys,
} from '../../../core/failover/readiness/distinct-keys.ts';
import { explainNotReady, moveKinds } from '../../../core/failover/readiness/standby.ts';
import { hasSigningKey } from '../../../core/guard/member.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { checkPrepared } from '../../operations/checks/check-prepared.ts';
import { followExecution } from '../../operations/move/failover.ts';
import type { Context } from '../../operations/context.ts';
import type { Admin } from '../../operations/nodes/admin.ts';
import { entryLabel } from '../../operations/nodes/entries.ts';
import {
  buildGuardJob,
  type Installed,
  uploadFile,
  runJob,
} from '../../operations/nodes/installer.ts';
import { requireAgent } from '../../operations/nodes/agents.ts';
import { requireGuardIsSpare } from '../../operations/spare-guard.ts';
import { pollUntil, runStep } from '../../operations/nodes/step.ts';
import type { ClientTarget } from './client.ts';
import { type RollActions, upgradeStopped } from './roll.ts';
import { readReports } from '../../../functions/queries/reports.ts';
import { awaitProofs } from '../../operations/move/await-proofs.ts';
import { observeNamedValidator } from '../../operations/validator-state.ts';
import { predictFailover } from '../../../core/failover/assess/predict.ts';
import { uncheckedFences } from '../../../core/failover/readiness/proof-outlook.ts';

/** Implements the steps of roll.ts for one validator. */

/** Time for a guard that an interrupted run has just restarted. */
const firstWaitMs = 20_000;
const readMs = durationMs(10_000);

/** @returns null if the validator is healthy enough to take one node out of service. */
export const findHealthProblem = async (
  context: Context,
  validator: string,
): Promise<string | null> => {
  const state = await observeNamedValidator(context, validator);
  const { config, lease, reports, paused, frozen, verdict } = state;
  if (paused) return 'it is paused';
  if (frozen) return 'all failovers are stopped';
  if (config.custody === 'release' && lease?.phase !== 'HELD') {
    return `its lease is ${lease?.phase ?? 'missing'}`;
  }
  let signers = 0;
  for (const { id, name } of config.nodes) {
    const report = reports[id];
    const isSuperseded = id === lease?.holder && isHolderSuperseded(reports, id);
    const judged = report && isSuperseded ? { ...report, distress: null } : report;
    const reason = explainNotReady({ ...state, reports: { ...reports, [id]: judged } }, id, {
      ...moveKinds.none,
      heedsFaults: true,
    });
    if (reason !== null) return `${name} is not ready: ${reason}`;
    const mustSign = lease
      ? lease.holder === id
      : hasSigningKey(await context.members.read(config.id, id));
    if (mustSign && !report?.signing) return `${name} does not sign`;
    if (mustSign) signers += 1;
  }
  if (config.custody === 'gate' && signers < 2) return 'fewer than two members sign';
  if (verdict !== 'healthy') return `the vantages show it as ${verdict}`;
  if (config.custody === 'gate' || config.nodes.length < 2) return null;
  // Every node is ready. A drained or full machine matters only once a standby is chosen.
  const { code, message } = predictFailover(state, uncheckedFences);
  return code === null || code === 'CandidateNotReady' ? null : `it cannot move (${message})`;
};

/** A prepared validator signs without its guards, so they only have to be alive. */
const findSilentGuard = async (
  context: Context,
  config: ValidatorConfig,
): Promise<string | null> => {
  const silent = (await checkPrepared(context, [config])).find(
    ({ check, state }) => ['guard', 'guards'].includes(check) && state !== 'ok',
  );
  return silent ? `the guard of ${silent.node ?? 'a node'} does not report` : null;
};

const awaitStandbys = async (
  context: Context,
  config: ValidatorConfig,
  holder: NodeId,
): Promise<NodeConfig[]> => {
  const others = config.nodes.filter(({ id }) => id !== holder);
  await awaitProofs(context, config, { nodes: others, lease: { holder } });
  if (!hasDistinctKeys(config)) return others;
  const ids = others.map(({ id }) => id);
  const reports = await readReports(context, config.id, ids, context.clock.timeout(readMs));
  return others.filter(({ id }) => reportsActiveKeys(reports[id]));
};

const findOrigin = async (
  { lease: leases, records }: Context,
  { id }: ValidatorConfig,
  reason: string,
): Promise<NodeId | undefined> => {
  const [lease, attempts] = await Promise.all([leases.read(id), records.journal.readAttempts(id)]);
  const last = attempts.find(({ execution }) => execution === lease?.claim);
  return last?.reason === reason ? lease?.evidence?.node : undefined;
};

export const createRollActions = (
  admin: Admin,
  config: ValidatorConfig,
  {
    client,
    waitMs,
    isPrepared = false,
  }: { client: ClientTarget | undefined; waitMs: number; isPrepared?: boolean },
): RollActions => {
  const { id } = config;
  const inspect = async (node: NodeConfig): Promise<Installed> => {
    await requireAgent(admin, { config, node });
    const installed = await runJob(
      admin,
      { config, node },
      { act: 'look', clientPath: client?.path, clientMark: client?.checksum },
    );
    if (installed.release === '') {
      throw upgradeStopped(
        `${id}: ${node.name} has no installed guard`,
        `Install one: baton node add ${node.name} --validator ${id}.`,
      );
    }
    return installed;
  };
  const isGuardDue = ({ release }: Installed): boolean => release !== admin.ejected.release;
  const isClientDue = ({ clientMark }: Installed): boolean =>
    client?.checksum !== undefined && clientMark !== client.checksum;
  return {
    requireHealthy: async (when) => {
      const lease = await admin.lease.read(id);
      if (lease && lease.term > 1 && (await admin.workflow.isRunning(lease.claim))) {
        await followExecution(admin, lease.claim);
      }
      const reason = await runStep(
        admin,
        `${id}: waiting until ${isPrepared ? 'every guard reports' : 'it signs and every node is ready'}`,
        () =>
          pollUntil(
            admin,
            when === 'after' ? waitMs : Math.min(firstWaitMs, waitMs),
            () => (isPrepared ? findSilentGuard(admin, config) : findHealthProblem(admin, id)),
            (problem) => problem === null,
          ),
      );
      if (reason !== null) {
        const effect = when === 'after' ? '. The upgrade has stopped here' : '';
        throw upgradeStopped(`${id}: ${reason}${effect}`, `See baton doctor ${id}.`);
      }
      return (await admin.lease.read(id))?.holder;
    },
    awaitStandbys: (holder) => awaitStandbys(admin, config, holder),
    findOrigin: (reason) => findOrigin(admin, config, reason),
    inspect: async (node) => {
      const installed = await runStep(
        admin,
        `${entryLabel({ config, node })}: checking what is installed`,
        () => inspect(node),
      );
      if (client) {
        admin.output.progress(
          `${entryLabel({ config, node })}: client ${installed.clientVersion || 'reports no version'}`,
        );
      }
      return {
        isDue: isGuardDue(installed) || isClientDue(installed),
        client: client && installed.clientVersion,
      };
    },
    upgrade: (node, role, position) =>
      runStep(admin, `${entryLabel({ config, node })}: upgrading (${position})`, async () => {
        const stop = role === 'holder' ? 'yes' : 'no';
        const installed = await inspect(node);
        if (role === 'standby') await requireGuardIsSpare(admin, { config, node });
        if (isGuardDue(installed)) {
          await runJob(
            admin,
            { config, node },
            { ...(await buildGuardJob(admin, installed)), stop },
          );
        }
        if (!client || !isClientDue(installed)) return;
        const file = client.binary && (await uploadFile(admin, 'client', client.binary));
        await runJob(
          admin,
          { config, node },
          {
            act: 'client',
            stop,
            clientPath: client.path,
            clientPackage: client.package,
            clientMark: client.checksum,
            ...file,
          },
        );
      }),
  };
};
