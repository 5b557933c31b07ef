import { getChain } from '../../chains/registry.ts';
import { getStateWriter } from '../../chains/sign-states.ts';
import { hashOf } from '../../core/canonical.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { isEnded } from '../../core/safety/lease.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { nodeLabel, type Context, configOf, parseValidator } from '../context.ts';
import type { CommandResult } from '../output.ts';
import { floorNow } from '../recover/next-step.ts';
import { stateOf } from './explain-policy.ts';

const headMs = durationMs(10_000);

/**
 * What may have been signed, rounded up: the head and a margin, and never below the lease's floor.
 * @throws BatonError HolderSigns while the holder's guard says that it signs: later signatures
 * would be missing.
 */
export const lastMarkOf = async (context: Context, config: ValidatorConfig): Promise<Watermark> => {
  const { lease, reports, silent } = (await stateOf(context, { config, hash: hashOf(config) }))
    .state;
  if (!lease) {
    throw new BatonError('LeaseMissing', `${config.id} is not enrolled`, {
      fix: `baton status ${config.id}`,
    });
  }
  const report = reports[lease.holder];
  if (report?.signing === true && !silent.includes(lease.holder)) {
    throw new BatonError(
      'HolderSigns',
      `${nodeLabel(config, lease.holder)} is still signing, so the file would miss its later signatures`,
      {
        fix: 'Stop its guard with systemctl stop on that node, which also stops the validator. Then run this again.',
      },
    );
  }
  const head = await context.chains.getHead(config, context.clock.timeout(headMs));
  const nodes = {
    heights: config.nodes.map(({ id }) => reports[id]?.height),
    maxLag: config.policy.maxLag,
  };
  const mark = floorNow({
    lease,
    duty: getChain(config).duty(config.chain),
    head,
    margin: config.policy.watermarkMargin,
    nodes,
  });
  if (!mark) {
    throw new BatonError(
      'WatermarkUnknown',
      `${config.id}: too few vantages show the head of the chain`,
      {
        field: 'vantages',
        fix: 'Check the vantage URLs, then run it again.',
      },
    );
  }
  return mark;
};

/**
 * The last mark as the state file of another signer: for leaving Baton, or for a signer beside it.
 */
export const exportStateOf = async (
  context: Context,
  name: string,
  options: { readonly format: string },
): Promise<CommandResult<'export-state'>> => {
  const validator = parseValidator(name);
  const retired = await context.records.past.retirement(validator);
  const { config } = retired ?? (await configOf(context, validator));
  const write = getStateWriter(config, options.format);
  const mark = await lastMarkOf(context, config);
  if (retired && !isEnded(await context.lease.read(validator))) {
    context.output.progress(
      `! The holder of ${validator} signs again when its guard starts. Before you start another signer, end the lease: baton retire ${validator} --stop`,
    );
  }
  const text = write(mark);
  return {
    lines: text.split('\n'),
    json: {
      validator: config.id,
      format: options.format,
      watermark: mark,
      state: JSON.parse(text) as unknown,
    },
  };
};
