import type { ValidatorConfig } from '../../core/config/config.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import { covers, dutyOf, heightOf, type Watermark } from '../../core/safety/watermark.ts';
import { nameOf } from '../../core/view/words.ts';
import { needConfig, needDriven } from '../../readers/validator.ts';
import { verify as contract } from '../contract.ts';
import type { Deps } from '../frame/deps.ts';
import { handlerOf, type Task } from '../frame/handler.ts';
import * as make from '../frame/make.ts';

const passMs = durationMs(3_000);
const pollMs = durationMs(200);
const maxLooks = 60;

/**
 * Where the floor of its term is what keeps the holder silent, no time and no other holder helps.
 */
const whyHeld = async (
  { chains }: Pick<Deps, 'chains'>,
  { config, floor }: { readonly config: ValidatorConfig; readonly floor: Watermark | undefined },
  signal: AbortSignal,
): Promise<string> => {
  const awaited = floor && (await chains.awaited(config, signal));
  if (!awaited || awaited.kind !== floor.kind || !covers(floor, awaited)) return '';
  const held = `The chain waits for ${dutyOf(awaited)}, and the holder may sign nothing up to ${dutyOf(floor)}.`;
  return ` ${held} Two people can lower that floor (baton lower-floor ${config.id}).`;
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
  const { watermark } = await needDriven(deps, input, signal);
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
  const sentence = `${seen}${late ? await whyHeld(deps, { config, floor: watermark }, signal) : ''}`;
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
