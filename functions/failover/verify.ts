import type { ValidatorConfig } from '../../core/config/config.ts';
import { adviseFailBack, loweringOf } from '../../core/failover/lower-floor.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import { covers, dutyOf, heightOf } from '../../core/safety/watermark.ts';
import { nameOf } from '../../core/view/words.ts';
import { readLoweringInput } from '../queries/recorded-votes.ts';
import { needConfig, needDriven } from '../queries/validator.ts';
import { verify as contract } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { handlerOf, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';

const passMs = durationMs(3_000);
const pollMs = durationMs(200);
const maxLooks = 60;

/**
 * Where the floor of its term is what keeps the holder silent, no time and no other holder helps.
 */
const whyHeld = async (
  deps: Pick<Deps, 'chains' | 'records'>,
  { config, lease }: { readonly config: ValidatorConfig; readonly lease: Lease },
  signal: AbortSignal,
): Promise<string> => {
  const floor = lease.watermark;
  const awaited = floor && (await deps.chains.awaited(config, signal));
  if (!awaited || awaited.kind !== floor.kind || !covers(floor, awaited)) return '';
  const held = `The chain waits for ${dutyOf(awaited)}, and the holder may sign nothing up to ${dutyOf(floor)}.`;
  const input = await readLoweringInput(deps, { config, lease }, signal);
  const lowering = loweringOf(input);
  // The state machine takes the command in brackets as the operator's next step.
  if ('lower' in lowering) {
    return ` ${held} Two people can lower that floor (baton lower-floor ${config.id}).`;
  }
  const advice = adviseFailBack(config, input);
  const command = advice?.command ?? `baton status ${config.id}`;
  return ` ${held} The floor stays: ${lowering.why} (${command}).${advice ? ` ${advice.message}` : ''}`;
};

/**
 * Looks for the holder's signatures above the baseline, from as many vantages as a verdict needs.
 * What lies at or below the floor of its term may be a signature of the holder before, which landed
 * late: it is nobody's proof of life.
 */
export const verify: Task<
  typeof contract,
  'clock' | 'measure' | 'records' | 'lease' | 'chains'
> = async (input, deps, signal) => {
  const { clock } = deps;
  const startedMs = clock.steadyMs();
  const { config } = await needConfig(deps, input.validator, signal);
  const lease = await needDriven(deps, input, signal);
  const { watermark } = lease;
  const floor = watermark === undefined ? 0 : heightOf(watermark);
  const aboveOf = (seen: number | null): number | null =>
    seen === null ? null : Math.max(seen, floor);
  const waitedMs = (): number => input.waitedMs + elapsedMs(startedMs, clock.steadyMs());
  let { baseline } = input;
  for (let look = 0; look < maxLooks; look += 1) {
    baseline ??= await deps.chains.headOf(config, signal);
    const above = aboveOf(baseline);
    const seen =
      above === null
        ? []
        : await Promise.all(
            config.vantages.map(({ name }) => deps.chains.landed(config, name, above, signal)),
          );
    const agree = seen.filter(({ signed }) => signed).length;
    if (agree >= config.policy.verdict.vantages) {
      deps.measure.add('ReleaseToSignatureMs', waitedMs());
      return {
        state: 'signing',
        pass: input.pass + 1,
        waitedMs: waitedMs(),
        baseline,
        sentence: `${nameOf({ config }, input.holder)} signs: ${agree} vantages see its signatures above ${above}.`,
      };
    }
    if (elapsedMs(startedMs, clock.steadyMs()) >= passMs) break;
    await clock.sleep(pollMs, signal);
  }
  const late = waitedMs() >= config.timing.verifyDeadlineMs;
  const above = aboveOf(baseline);
  const seen =
    above === null
      ? 'Too few vantages show the chain.'
      : `No signature above ${above} yet, after ${Math.round(waitedMs() / 1_000)} s.`;
  const sentence = `${seen}${late ? await whyHeld(deps, { config, lease }, signal) : ''}`;
  return {
    state: late ? 'exhausted' : 'pending',
    pass: input.pass + 1,
    waitedMs: waitedMs(),
    baseline,
    sentence,
  };
};

export const handler = handlerOf({ name: 'Verify', ...contract, warm: 'config' }, verify, {
  clock: make.clock,
  measure: make.measure,
  records: make.records,
  lease: make.lease,
  chains: make.chains,
});
