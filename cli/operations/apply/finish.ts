import { randomHex } from '../../../adapters/os/clock.ts';
import { hasKeySet } from '../../../core/admission/keys.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { keyTrialMs } from '../../../core/guard/key-trial.ts';
import { nextVersion } from '../../../core/guard/member.ts';
import { listDifferentIdentity } from '../../../core/guard/settings-digest.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { formatNext } from '../../../core/format.ts';
import {
  adviseUndo,
  changeWaits,
  describeKeyChange,
  keyReplaced,
} from '../../../core/view/key-change.ts';
import { readKeysToRelease } from '../../../functions/queries/approved-keys.ts';
import { readPendingKeyChange } from '../../../functions/queries/key-change.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult } from '../../io/output.ts';
import type { Context } from '../context.ts';
import { addMember, writeMember } from '../gate/gate.ts';
import { formatRenewCommand, renewTerm, type Renewal } from '../move/renew.ts';
import { pollUntil } from '../nodes/step.ts';
import type { Change } from '../plan/changes.ts';
import { readRollout, type Rollout } from '../plan/rollout.ts';

/** Carries a written change to the guards. See docs/contributing/design.md#routine-changes. */

const memberRestartMs = 120_000;
const applyAgain = 'baton apply validators.yaml';
const nothingLeft: Renewal = { lines: [], hasFailed: false };

/** @param options.defersKeys a move's candidate must not restart for keys that it will not get. */
const publish = async (
  { records }: Context,
  { config, identity, nodes }: Rollout,
  { defersKeys }: { readonly defersKeys: boolean },
): Promise<void> => {
  for (const { node } of nodes.filter(({ isUnpublished }) => isUnpublished)) {
    const recipient = { validator: config.id, node: node.id };
    const published = defersKeys
      ? { ...(await records.readIdentity(recipient)), chainId: identity.chainId }
      : identity;
    await records.writeIdentity(recipient, published);
  }
};

/** A guard reads its identity when its lease or its membership changes. */
const wakeGuards = async (context: Context, { config, nodes }: Rollout): Promise<void> => {
  const behind = nodes.filter(
    ({ follows, differences, isUnpublished }) =>
      follows && (isUnpublished || differences.length > 0),
  );
  if (behind.length === 0) return;
  if (config.custody === 'release') {
    await context.lease.sendWakeSignal(config.id, randomHex(8));
    return;
  }
  for (const { node } of behind.filter(({ differences }) =>
    differences.includes('chain.chainId'),
  )) {
    const member = await context.members.read(config.id, node.id);
    if (member) await writeMember(context, { ...member, version: nextVersion(member) }, member);
  }
};

/** Stops at a member that does not sign again, so that the others keep signing. */
const renewMembers = async (
  context: Context,
  { config, identity, nodes }: Rollout,
): Promise<Renewal> => {
  const signs = (report: NodeReport | undefined): boolean =>
    report?.signing === true &&
    report.distress === null &&
    listDifferentIdentity(identity, report.build).length === 0;
  const lines: string[] = [];
  // A member that an earlier `apply` has renewed must sign before the next one restarts.
  const ordered = nodes.toSorted((a, b) => Number(a.hasOldKeys) - Number(b.hasOldKeys));
  for (const { node, hasOldKeys } of ordered) {
    if (!(await context.members.read(config.id, node.id))?.sealed) continue;
    if (hasOldKeys) {
      context.output.progress(`${config.id}: giving ${node.name} the new keys.`);
      await addMember(context, config, node.name, { renews: true });
    }
    // Its guard signs before its client has restarted with the new set, which may then crash.
    if (hasKeySet(config) && node !== ordered.at(-1)?.node) await context.clock.sleep(keyTrialMs);
    const readReport = () => context.records.readReport(config.id, node.id);
    if (!signs(await pollUntil(context, memberRestartMs, readReport, signs))) {
      lines.push(`! ${config.id}: ${node.name} does not sign with the new keys yet.`);
      return {
        lines,
        next: `Repair it, or run baton gate remove ${config.id} ${node.name}. Then: ${applyAgain}`,
        hasFailed: true,
      };
    }
    lines.push(`${config.id}: ${node.name} signs with the new keys.`);
  }
  return { lines, hasFailed: false };
};

const leaveToOperator = ({ id, custody }: ValidatorConfig, condition: string): Renewal => ({
  lines: [`${id}: the old key stays in use. ${condition}, run the next command.`],
  next:
    custody === 'gate'
      ? `baton gate remove ${id} NODE, and baton gate add ${id} NODE, for each member`
      : formatRenewCommand(id),
  hasFailed: false,
});

/** Whether a move is under way that gives other keys than the stored ones. */
const isBehindMove = async (context: Context, { config, nodes }: Rollout): Promise<boolean> => {
  const lease = nodes.some(({ isMoving }) => isMoving) && (await context.lease.read(config.id));
  const stored = { config, hash: hashJson(config) };
  return Boolean(lease && (await readKeysToRelease(context, stored, lease)).isChangePending);
};

/** A move may wait a long time for its proof, so the command does not wait for its end. */
const deferKeys = ({ config, nodes }: Rollout): string[] => [
  `! ${config.id} is being moved, and that move gives the keys that were approved for it. ${changeWaits} Once the move has ended${hasKeySet(config) ? '' : ' and the chain expects the new key'}, run the next command.`,
  ...(nodes.every(({ follows }) => follows)
    ? []
    : ["! Leave the guards' files as they are until that move has ended."]),
  // `apply` notices only the keys that guards report.
  formatNext(
    nodes.some(({ isUnpublished }) => isUnpublished) ? applyAgain : formatRenewCommand(config.id),
  ),
];

const deliverKeys = async (
  context: Context,
  rollout: Rollout,
  { yes, keys }: Pick<Change, 'keys'> & { readonly yes: boolean },
): Promise<Renewal> => {
  const { config } = rollout;
  const outdated = rollout.nodes.filter(({ hasOldKeys }) => hasOldKeys);
  if (outdated.length === 0) {
    const isWaiting = rollout.nodes.some(({ isUnconfirmed }) => isUnconfirmed);
    return isWaiting ? renewMembers(context, rollout) : nothingLeft;
  }
  if (outdated.some(({ follows }) => !follows)) {
    return leaveToOperator(config, "Once the guards' files name the new key");
  }
  // A single key is replaced at a time that the chain sets, and until then only the old one counts.
  const question = `Does the chain expect the new key of ${config.id} now?`;
  if (!hasKeySet(config) && (yes || !(await context.confirm(question)))) {
    return leaveToOperator(config, 'When the chain expects the new key');
  }
  if (config.custody === 'gate') return renewMembers(context, rollout);
  // After a denial, the holder is more than this change behind.
  const change = (await readPendingKeyChange(context, config)) ?? keys;
  const reason = change ? describeKeyChange(change) : keyReplaced;
  const renewal = await renewTerm(context, config.id, { reason, wait: !yes });
  if (!change || !renewal.hasFailed) return renewal;
  return { ...renewal, lines: [...renewal.lines, adviseUndo(config.id)] };
};

/** @param options.yes a script never waits for an approver. */
export const finishChanges = async (
  context: Context,
  changes: readonly Change[],
  { yes = false }: { readonly yes?: boolean | undefined },
): Promise<Pick<CommandResult, 'lines' | 'exitCode'> & { executions: string[] }> => {
  const lines: string[] = [];
  const rollouts = new Map<Change, Rollout>();
  // No validator's chain id waits for the approval of another's term.
  for (const change of changes.filter(({ kind }) => kind !== 'enrol')) {
    const { config, staged, kind, rollout: planned } = change;
    if (kind === 'unchanged') {
      if (planned) await wakeGuards(context, planned);
      continue;
    }
    const vault = await context.records.readVault(config.id);
    const rollout = await readRollout(context, config, {
      vault,
      isReplacement: staged !== undefined,
    });
    const defersKeys = await isBehindMove(context, rollout);
    await publish(context, rollout, { defersKeys });
    await wakeGuards(context, rollout);
    if (defersKeys) lines.push(...deferKeys(rollout));
    else rollouts.set(change, rollout);
  }
  const renewals: Renewal[] = [];
  for (const [{ keys }, rollout] of rollouts) {
    const renewal = await deliverKeys(context, rollout, { yes, keys });
    lines.push(...renewal.lines, ...(renewal.next ? [formatNext(renewal.next)] : []));
    renewals.push(renewal);
  }
  return {
    lines,
    executions: renewals.flatMap(({ execution }) => execution ?? []),
    ...(renewals.some(({ hasFailed }) => hasFailed) && { exitCode: exitCodes.notReached }),
  };
};
