import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { getFirstHolder } from '../../../core/config/node-names.ts';
import { BatonError } from '../../../core/errors.ts';
import {
  describeKeyState,
  formatHandOver,
  getKeyState,
  type KeyState,
  type NodeKeys,
} from '../../../core/failover/readiness/own-key.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { endWithPeriod } from '../../../core/format.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { quoteForShell } from '../../io/shell.ts';
import { findOtherSigner } from '../../operations/hand-over/check-holder.ts';
import { pollUntil } from '../../operations/nodes/step.ts';
import { describeRefusal, formatGuardCommand, runHandOver } from './installer.ts';
import { Pause, readKeyFiles, type Setup } from './phase.ts';

/** Makes each standby's client run under its guard. One that may have keys of its own is left alone. */

/** The checks before the hand-over report a standby that needs longer. */
const catchUpMs = 300_000;

type ReportedKeys = NodeKeys & { readonly report: NodeReport | undefined };

const readKeys = async (setup: Setup, node: NodeConfig): Promise<ReportedKeys> => ({
  node,
  files: await readKeyFiles(setup, node),
  report: await setup.context.records.readReport(setup.validator, node.id),
});

/** An Ethereum client must run on a standby too, and cannot start before its guard is installed. */
const startClient = async (setup: Setup, node: NodeConfig, unit: string): Promise<void> => {
  const { context, validator, hosts } = setup;
  // The report may be old. A guard before 0.5.0 overlooks other keys, and fails this check.
  const check = formatGuardCommand(validator, 'check-start');
  const command = `systemctl start ${quoteForShell(unit)}`;
  context.output.progress(`${validator}/${node.name}: starting ${unit}, which has no key`);
  try {
    await hosts
      .openGuarded(validator, node)
      .run(`${check} && ${command}`, { action: 'starting the client' });
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    context.output.progress(
      `! ${endWithPeriod(error.message)} Once the client has no key at all, run on ${node.name}: sudo ${command}`,
    );
  }
};

/** A client may call itself synced while it is further behind than the policy allows. */
const hasCaughtUp = async (
  setup: Setup,
  config: ValidatorConfig,
  node: NodeConfig,
): Promise<boolean> => {
  const { files, report } = await readKeys(setup, node);
  if (files?.handOver === 'pending' || !report?.synced || report.distress) return false;
  const ofHolder = await setup.context.records.readReport(config.id, getFirstHolder(config).id);
  return (ofHolder?.height ?? 0) - (report.height ?? 0) <= config.policy.maxLag;
};

const handOverStandby = async (
  setup: Setup,
  config: ValidatorConfig,
  { node, files }: NodeKeys,
): Promise<void> => {
  const { context, validator, hosts } = setup;
  context.output.progress(
    `${validator}/${node.name}: restarting its client under its guard, and waiting for it to catch up`,
  );
  const result = await runHandOver(hosts.openGuarded(validator, node), validator, files).catch(
    (error: unknown) => {
      if (!(error instanceof BatonError)) throw error;
      throw new Pause(
        endWithPeriod(error.message),
        `On ${node.name}: ${formatHandOver(validator, files)}`,
      );
    },
  );
  if (result.exitCode !== 0) {
    const { cause, fix } = describeRefusal(result);
    throw new Pause(`${node.name}: ${cause}`, fix, exitCodes.notFit);
  }
  await pollUntil(context, catchUpMs, () => hasCaughtUp(setup, config, node), Boolean);
};

const listStandbys = ({ nodes, holder }: ValidatorConfig): NodeConfig[] =>
  nodes.filter(({ name }) => name !== holder);

const readKeyState = async (setup: Setup, node: NodeConfig): Promise<KeyState> => {
  const { report, files } = await readKeys(setup, node);
  return getKeyState(report, files);
};

/** An earlier run leaves a standby alone while a guard cannot tell where the key is. */
export const hasUnboundStandby = async (
  setup: Setup,
  config: ValidatorConfig,
): Promise<boolean> => {
  const states = await Promise.all(listStandbys(config).map((node) => readKeyState(setup, node)));
  if (!states.includes('unbound')) return false;
  return (await readKeyState(setup, getFirstHolder(config))) === 'own';
};

export const prepareStandbys = async (setup: Setup, config: ValidatorConfig): Promise<void> => {
  const { id, chain, holder } = config;
  const isSignerKnown =
    (await readKeyState(setup, getFirstHolder(config))) === 'own' &&
    (await findOtherSigner(setup.context, config)) === undefined;
  for (const node of listStandbys(config)) {
    const keys = await readKeys(setup, node);
    const { files, report } = keys;
    if (!files || !report) continue;
    const state = getKeyState(report, files);
    if (state === 'own' && !isSignerKnown) {
      throw new Pause(
        `${node.name} has the key, but ${setup.options.file} names ${holder} as the holder.`,
        `If ${node.name} signs, set holder: ${node.name}. Otherwise move its key to offline storage.`,
        exitCodes.notFit,
      );
    }
    if (state === 'unbound' && isSignerKnown) {
      await handOverStandby(setup, config, keys);
    } else if (state !== 'none') {
      const { message, fix } = describeKeyState(id, keys);
      setup.context.output.progress(`! ${files.unit} is left alone, because ${message}. ${fix}`);
    } else if (chain.kind === 'ethereum') {
      await startClient(setup, node, files.unit);
    }
  }
};
