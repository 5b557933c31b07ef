import type { ValidatorConfig, NodeConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import {
  hasDistinctKeys,
  reportsActiveKeys,
} from '../../../core/failover/readiness/distinct-keys.ts';
import { formatInstallerCommand } from '../../../core/guard/key-files.ts';
import { getKeyState } from '../../../core/failover/readiness/own-key.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { readGuardFacts } from '../../../functions/queries/guard-facts.ts';
import { readReports } from '../../../functions/queries/reports.ts';
import { fail, ok, type Diagnosis } from '../checks/finding.ts';
import { requireSilence } from '../admission/silence.ts';
import type { Context } from '../context.ts';

/**
 * Checks that the holder explains the chain's signatures. Otherwise the hand-over would leave the
 * real signer with its key.
 */

const readMs = durationMs(10_000);

/** False is no proof of silence. The enrolment waits for that. */
const showsSignatures = async (context: Context, config: ValidatorConfig): Promise<boolean> => {
  try {
    await requireSilence(context, [config]);
    return false;
  } catch (error) {
    if (error instanceof BatonError && error.code === 'HolderSigns') return true;
    throw error;
  }
};

/** Where each node keeps keys of its own, no key file shows the signer, but a standby's guard does. */
const checkStandbys = async (context: Context, config: ValidatorConfig): Promise<Diagnosis> => {
  const { id, holder, nodes } = config;
  for (const node of nodes.filter(({ name }) => name !== holder)) {
    if (!reportsActiveKeys(await context.records.readReport(id, node.id))) continue;
    return fail(
      `${node.name} has the active session keys, but validators.yaml names ${holder} as the holder.`,
      `Set holder to ${node.name}.`,
    );
  }
  return ok('No standby reports the active session keys.');
};

/** The node whose running client shows that it signs, if the holder's does not. */
export const findOtherSigner = async (
  context: Context,
  config: ValidatorConfig,
): Promise<NodeConfig | undefined> => {
  const signal = context.clock.timeout(readMs);
  const ids = config.nodes.map(({ id }) => id);
  const reports = await readReports(context, config.id, ids, signal);
  const facts = await readGuardFacts(context, reports, signal);
  const signers = config.nodes.filter(({ id }) => facts[id]?.ownSigner !== undefined);
  return signers.some(({ name }) => name === config.holder) ? undefined : signers[0];
};

export const checkHolder = async (
  context: Context,
  config: ValidatorConfig,
): Promise<Diagnosis> => {
  if (hasDistinctKeys(config)) return checkStandbys(context, config);
  const { id, holder } = config;
  const signer = await findOtherSigner(context, config);
  if (signer) {
    return fail(
      `The client on ${signer.name} runs with the key, but validators.yaml names ${holder} as the holder.`,
      `Set holder to ${signer.name}.`,
    );
  }
  const node = config.nodes.find(({ name }) => name === holder);
  const report = node && (await context.records.readReport(id, node.id));
  const files = node && (await context.records.readKeyFiles(id, node.id));
  const state = getKeyState(report, files);
  if (state === 'own' && report?.synced) return ok(`The key is on ${holder}.`);
  const copy = files?.files.find(({ role }) => role === 'copy');
  if (copy && files?.inventory?.state === 'none') {
    return fail(
      `${files.unit} on ${holder} does not load the key, which is in ${copy.path}.`,
      `If another client there has been signing, make ${files.unit} start that one, with the same folders and the same name of its Compose project. Otherwise move the file to offline storage.`,
    );
  }
  if (!(await showsSignatures(context, config))) return ok('No signature was seen on the chain.');
  if (state === 'own') {
    return fail(
      `The chain shows signatures, but the client on ${holder} is down or not synced. Its guard reports: ${report?.distress ?? 'nothing'}`,
      `If that client works, correct its address in the guard's file. If it has just stopped, run this again later. Otherwise find the machine that signs.`,
    );
  }
  const command = formatInstallerCommand(
    { validator: id, unit: files?.unit ?? 'NAME.service' },
    '--key-file PATH',
  );
  return fail(
    `The chain shows signatures, but the key was not found on ${holder}.`,
    `If another machine signs, make it the holder or stop it for good. Otherwise name the key on ${holder}: ${command}`,
  );
};
