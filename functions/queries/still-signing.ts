import { probeSigning, getRequiredSilence } from '../../chains/still-signing.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { durationMs, elapsedMs, type DurationMs } from '../../core/safety/time.ts';
import { signsBy, type Compared, type Sight, type Signs } from '../../core/watch/still-signing.ts';
import type { Sources } from './sources.ts';

/**
 * Looks until the chain tells whether a validator signs now. One look cannot clear it: the chain
 * must go on without its signature. What is compared with is the look after which nothing of it was
 * seen, which may have been taken minutes ago by another function.
 */

const betweenLooksMs = durationMs(1_000);
/** A vantage that gave no answer once may give one yet. */
const looksAtNothing = 2;
/** The first may have been on its way when the node was stopped. */
const signaturesOfLife = 2;
/** More looks would tell nothing else. */
const ends: readonly Signs['state'][] = ['stopped', 'still'];

const lookOnce = async (
  { chains, clock }: Pick<Sources, 'chains' | 'clock'>,
  { config, compared }: { readonly config: ValidatorConfig; readonly compared: Compared },
  signal: AbortSignal,
): Promise<{ signs: Signs; compared: Compared; signed: boolean }> => {
  const seen = await Promise.all(
    config.vantages.map(async (vantage) => {
      const last = compared[vantage.name];
      const atMs = clock.epochMs();
      const agoMs = last === undefined ? 0 : Math.max(0, atMs - last.atMs);
      const { result, memory } = await probeSigning(
        chains,
        { config, vantage, before: last === undefined ? null : { memory: last.memory, agoMs } },
        signal,
      );
      const before = last?.memory.head ?? null;
      const since =
        before === null || result.head === null
          ? null
          : { blocks: result.head - before, ms: agoMs };
      const sight: Sight = { vantage: vantage.name, ...result, since };
      // Silence is counted anew from each signature, and from the first look that told anything.
      const signed =
        before !== null &&
        memory.head !== null &&
        memory.head > before &&
        result.observation === 'signing';
      const isFirst = before === null && memory.head !== null;
      return { sight, signed, kept: signed || isFirst ? { memory, atMs } : last };
    }),
  );
  return {
    signs: signsBy(
      seen.map(({ sight }) => sight),
      getRequiredSilence(config),
    ),
    signed: seen.some(({ signed }) => signed),
    compared: Object.fromEntries(
      seen.flatMap(({ sight, kept }) => (kept === undefined ? [] : [[sight.vantage, kept]])),
    ),
  };
};

/**
 * @param of.compared what an earlier call gave back; nothing at first.
 * @param of.forMs how long it may look; 0 for one look.
 * @returns `alive` when it was seen to sign again and again meanwhile.
 */
export const lookForSigns = async (
  deps: Pick<Sources, 'chains' | 'clock'>,
  of: {
    readonly config: ValidatorConfig;
    readonly compared?: Compared | undefined;
    readonly forMs: DurationMs;
  },
  signal: AbortSignal,
): Promise<{ signs: Signs; compared: Compared; alive: boolean }> => {
  const looks = Math.floor(of.forMs / betweenLooksMs);
  const startedMs = deps.clock.steadyMs();
  const isOver = (): boolean => elapsedMs(startedMs, deps.clock.steadyMs()) >= of.forMs;
  const first = await lookOnce(deps, { config: of.config, compared: of.compared ?? {} }, signal);
  let { signs, compared } = first;
  let blind = signs.state === 'unseen' ? 1 : 0;
  let alive = 0;
  const isTold = (): boolean =>
    ends.includes(signs.state) || blind >= looksAtNothing || alive >= signaturesOfLife;
  for (let look = 0; look < looks && !isOver() && !isTold(); look += 1) {
    await deps.clock.sleep(betweenLooksMs, signal);
    const next = await lookOnce(deps, { config: of.config, compared }, signal);
    compared = next.compared;
    alive += next.signed ? 1 : 0;
    const unseen = next.signs.state === 'unseen';
    blind = unseen ? blind + 1 : 0;
    // A vantage that falls silent takes nothing back of what it has shown.
    if (!unseen) signs = next.signs;
  }
  return { signs, compared, alive: alive >= signaturesOfLife };
};
