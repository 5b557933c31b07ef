import {
  applyClaim,
  applyClose,
  buildClaim,
  type Arbiter,
  type ClaimOutcome,
  type DutyClaim,
} from '../../../core/safety/arbiter.ts';
import { compareWatermarks, getHeight, type Watermark } from '../../../core/safety/watermark.ts';
import { attempt, v } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { getNodeId, nodeNames } from './fence/world.ts';

/**
 * Active-active signing: several signers and one arbiter. The chain may request any duty with any
 * content from any signer at any time, as lagging or disagreeing nodes do. Claims arrive late,
 * twice or never, responses are lost, and signers crash. An operator may close the arbiter and
 * release the key to a holder that signs above its last watermark. At most one signature may leave
 * for each duty.
 */

export interface ArbiterScope {
  readonly signers: 2 | 3;
  readonly heights: number;
  readonly contents: 1 | 2 | 3;
  /** The maximum number of claims in flight. */
  readonly wires: number;
  /** Whether the arbiter may be closed. The next holder then signs above its final watermark. */
  readonly closes: boolean;
  /**
   * The rule to break.
   * - `publish-first`: the signer publishes before the arbiter has responded.
   * - `own-signature`: a signer whose message is already stored publishes its own signature of it.
   * - `claims-after-close`: a closed arbiter still accepts claims.
   * - `early-mark`: the next holder uses a watermark that was read before the arbiter was closed.
   */
  readonly broken: 'publish-first' | 'own-signature' | 'claims-after-close' | 'early-mark' | null;
}

interface ActiveActiveWorld {
  readonly item: Arbiter;
  readonly wires: readonly DutyClaim[];
  /** The claim each signer waits for, or null. */
  readonly waits: readonly (DutyClaim | null)[];
  /** Signatures that left, as `height/signature`. */
  readonly left: readonly string[];
  /** The next holder's starting height, or null until it is set. */
  readonly next: number | null;
}

const startingWatermark: Watermark = { kind: 'consensus', height: 10, round: 0, step: 3 };
const dutyAt = (height: number): Watermark => ({ ...startingWatermark, height: 9 + height });

const buildTestClaim = (signer: number, height: number, content: number): DutyClaim => {
  const claim = buildClaim({
    validator: v,
    node: getNodeId(signer),
    duty: dutyAt(height),
    claimed: {
      content: String(content).repeat(64),
      signature: `${nodeNames[signer] ?? ''} signed content ${content}`,
      time: null,
    },
  });
  return { ...claim, attempt: attempt(`${signer}/${height}/${content}`) };
};

const publish = (world: ActiveActiveWorld, duty: Watermark, signature: string): readonly string[] =>
  [...new Set([...world.left, `${getHeight(duty)}/${signature}`])].sort();

const describeClaim = (claim: DutyClaim): string =>
  `${claim.claimed.signature} for height ${getHeight(claim.duty)}`;

// Height 1 is the starting watermark, so it must always be refused.
const claimSteps = (world: ActiveActiveWorld, scope: ArbiterScope): Step<ActiveActiveWorld>[] => {
  const steps: Step<ActiveActiveWorld>[] = [];
  for (const [signer, waiting] of world.waits.entries()) {
    const name = nodeNames[signer] ?? '';
    const waits = (claim: DutyClaim | null) =>
      world.waits.map((entry, index) => (index === signer ? claim : entry));
    // A signer that stops waiting has timed out or crashed. It forgets its claim, which stays in
    // flight.
    if (waiting) {
      steps.push({
        describe: () => `${name} waits no longer.`,
        to: { ...world, waits: waits(null) },
      });
    }
    if (waiting || world.wires.length >= scope.wires) continue;
    for (let height = scope.broken === null ? 1 : 2; height <= scope.heights; height += 1) {
      for (let content = 1; content <= scope.contents; content += 1) {
        const claim = buildTestClaim(signer, height, content);
        const wires = [
          ...world.wires.filter((entry) => entry.attempt !== claim.attempt),
          claim,
        ].sort((a, b) => (a.attempt < b.attempt ? -1 : 1));
        const left =
          scope.broken === 'publish-first'
            ? publish(world, claim.duty, claim.claimed.signature)
            : world.left;
        steps.push({
          describe: () => `${name} signs and claims: ${describeClaim(claim)}.`,
          to: { ...world, wires, waits: waits(claim), left },
        });
      }
    }
  }
  return steps;
};

const checkOutcome = (
  item: Arbiter,
  before: Arbiter,
  claim: DutyClaim,
  outcome: ClaimOutcome,
): string | null => {
  if (compareWatermarks(item.watermark, before.watermark) < 0)
    return 'The watermark of the arbiter fell.';
  const signature = outcome.outcome === 'refused' ? null : outcome.claimed.signature;
  const content = claim.claimed.content.slice(0, 1);
  return signature === null || signature.endsWith(`content ${content}`)
    ? null
    : `The answer to a claim for content ${content} is: ${signature}.`;
};

const evaluateClaim = (item: Arbiter, claim: DutyClaim, { broken }: ArbiterScope): ClaimOutcome => {
  if (broken !== 'claims-after-close' || item.phase === 'open') return applyClaim(item, claim);
  const outcome = applyClaim({ ...item, phase: 'open' }, claim);
  return outcome.outcome === 'won'
    ? { ...outcome, item: { ...outcome.item, phase: 'closed' } }
    : outcome;
};

const tableSteps = (world: ActiveActiveWorld, scope: ArbiterScope): Step<ActiveActiveWorld>[] => {
  const steps: Step<ActiveActiveWorld>[] = [];
  for (const claim of world.wires) {
    const outcome = evaluateClaim(world.item, claim, scope);
    const item = outcome.outcome === 'won' ? outcome.item : world.item;
    const violation = checkOutcome(item, world.item, claim, outcome);
    const wires = world.wires.filter((entry) => entry !== claim);
    const signer = world.waits.findIndex((entry) => entry?.attempt === claim.attempt);
    if (signer >= 0) {
      const waits = world.waits.map((entry, index) => (index === signer ? null : entry));
      const returned =
        outcome.outcome === 'refused'
          ? null
          : (scope.broken === 'own-signature' ? claim : outcome).claimed;
      const left = returned === null ? world.left : publish(world, claim.duty, returned.signature);
      steps.push({
        describe: () => `The arbiter answers: ${outcome.outcome} (${describeClaim(claim)}).`,
        to: { ...world, item, wires, waits, left },
        wrong: violation,
      });
    }
    if (outcome.outcome === 'won') {
      steps.push({
        describe: () =>
          `The arbiter takes ${describeClaim(claim)}; the reply is lost, the claim may come again.`,
        to: { ...world, item },
        wrong: violation,
      });
    }
    steps.push({
      describe: () => `A claim is lost: ${describeClaim(claim)}.`,
      to: { ...world, wires },
    });
  }
  return steps;
};

/**
 * An operator closes the arbiter. The next holder starts from its final watermark, and signs each
 * duty above it once.
 */
const closeSteps = (world: ActiveActiveWorld, scope: ArbiterScope): Step<ActiveActiveWorld>[] => {
  if (!scope.closes) return [];
  const steps: Step<ActiveActiveWorld>[] = [];
  const closing = applyClose(world.item, { validator: v, attempt: attempt('close') });
  if (closing.outcome === 'done') {
    const { item, earlier } = closing;
    if (!earlier) steps.push({ describe: () => 'The arbiter is closed.', to: { ...world, item } });
    const early = scope.broken === 'early-mark';
    if (world.next === null && earlier !== early) {
      steps.push({
        describe: () => `The next holder begins above height ${getHeight(item.watermark)}.`,
        to: { ...world, next: getHeight(item.watermark) },
      });
    }
  }
  if (world.next === null || (scope.broken === 'early-mark' && world.item.phase === 'open')) {
    return steps;
  }
  for (let height = 1; height <= scope.heights; height += 1) {
    const duty = dutyAt(height);
    if (getHeight(duty) <= world.next) continue;
    const left = publish(world, duty, 'the next holder signed');
    if (left.length !== world.left.length) {
      steps.push({
        describe: () => `The next holder signs height ${getHeight(duty)}.`,
        to: { ...world, left },
      });
    }
  }
  return steps;
};

export const arbiterModel = (name: string, scope: ArbiterScope): Model<ActiveActiveWorld> => ({
  name,
  initial: {
    item: {
      validator: v,
      phase: 'open',
      watermark: startingWatermark,
      claimed: null,
      version: 1,
      attempt: attempt('open'),
    },
    wires: [],
    waits: Array.from({ length: scope.signers }, () => null),
    left: [],
    next: null,
  },
  steps: (world) => [
    ...tableSteps(world, scope),
    ...claimSteps(world, scope),
    ...closeSteps(world, scope),
  ],
  wrong: (world) => {
    const heights = world.left.map((entry) => entry.split('/')[0]);
    const duplicate = heights.find((height, index) => heights.indexOf(height) !== index);
    if (duplicate !== undefined) {
      return `Two signatures left for height ${duplicate}: ${world.left.filter((entry) => entry.startsWith(`${duplicate}/`)).join(', ')}.`;
    }
    const below = heights.find((height) => Number(height) <= getHeight(startingWatermark));
    return below === undefined ? null : `A signature left at height ${below}, not above the floor.`;
  },
  encode: ({ item, wires, waits, left, next }) =>
    [
      item.phase,
      next ?? '',
      getHeight(item.watermark),
      item.claimed?.signature ?? '',
      wires.map((entry) => entry.attempt).join(','),
      waits.map((entry) => entry?.attempt ?? '').join(','),
      left.join(','),
    ].join(';'),
});
