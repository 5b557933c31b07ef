import { describe, expect, test } from 'vitest';
import { undo } from '../../../cli/commands/undo/undo.ts';
import { createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import type { Context } from '../../../cli/operations/context.ts';
import { diffValidator } from '../../../cli/operations/plan/changes.ts';
import { findFarWatermark, requireAccepted } from '../../../cli/operations/plan/watermarks.ts';
import { buildSampleHealth } from '../../repo/cost/samples.ts';
import {
  createTestContext,
  enrolled,
  hub,
  records,
  set,
  useCli,
} from '../../support/cli/cli-harness.ts';
import { amber, makeConfig, makeReport } from '../../support/core.ts';

/** A new chain id for a validator that was enrolled at height 100. */

useCli({ inMemory: true });

interface World {
  /** The heads that the first vantage shows. */
  readonly old?: number;
  readonly next?: number;
  /** What the holder's guard has reported. */
  readonly node?: number;
  readonly duty?: number;
  readonly hasHealth?: boolean;
  readonly advances?: boolean;
}

describe.each(['release', 'gate'])('with custody %s', (custody) => {
  const plan = async (world: World) => {
    const withCustody = (item: Record<string, unknown>): void => void (item['custody'] = custody);
    const before = makeConfig(withCustody);
    set({ head: 100 });
    await enrolled(withCustody);
    let blocks = 0;
    const report = () =>
      makeReport({ validator: hub, node: amber, height: world.node ? world.node + blocks : null });
    const onSleep = async (): Promise<void> => {
      if (world.advances) blocks += 1;
      await records().writeReport(report());
    };
    set({ onSleep });
    await records().writeReport(report());
    if (world.duty) {
      await records().writeLastDuty(report(), {
        kind: 'consensus',
        height: world.duty,
        round: 0,
        step: 3,
      });
    }
    if (world.hasHealth) await records().health.write(hub, buildSampleHealth(before, 0));
    const plain = createTestContext(createSilentOutput(() => undefined));
    const getHead: Context['chains']['getHead'] = async ({ chain, vantages }) => {
      const head = chain['chainId'] === 'hub-2' ? world.next : world.old;
      return head !== undefined && vantages.at(-1)?.name === before.vantages[0]?.name
        ? head + blocks
        : null;
    };
    const context = { ...plain, chains: { ...plain.chains, getHead } };
    const { change } = await diffValidator(context, {
      ...before,
      chain: { ...before.chain, chainId: 'hub-2' },
    });
    const far = await findFarWatermark(context, change);
    const accept = async (accepted?: string) =>
      far && requireAccepted(context, far, { accepted, mayPrompt: false });
    return { far, accept, context, earlier: change.config, before };
  };

  test.each<[string, World, string]>([
    ['heights below the starting watermark', { next: 9 }, 'keys.md#'],
    ["heights below the node's", { next: 150, node: 300 }, 'keys.md#'],
    ['heights below the last vote', { next: 150, duty: 300 }, 'keys.md#'],
    ['heights below what Watch saw', { next: 150, hasHealth: true }, 'keys.md#'],
    ["heights below the old chain's", { next: 150, old: 300 }, 'keys.md#'],
    ['an old chain that advances', { old: 300, advances: true }, '#a-new-chain-id'],
    ['a node that advances unobserved', { node: 300, advances: true }, '#a-new-chain-id'],
  ])('%s: only --accept-floor applies it', async (_, world, anchor) => {
    const { far, accept } = await plan(world);
    const refusal = { code: 'InputInvalid', fix: expect.stringContaining(anchor) as string };
    await expect(accept()).rejects.toMatchObject(refusal);
    await expect(accept('5000')).rejects.toMatchObject(refusal);
    await accept(String(far?.height));
    await accept('102');
  });

  test('undo restores an earlier chain id only as apply would', async () => {
    const { context, earlier, before } = await plan({ old: 300, advances: true });
    await records().past.savePrevious(earlier, before);
    await expect(undo(context, hub, { yes: true })).rejects.toMatchObject({
      field: '--accept-floor',
    });
    expect((await records().readConfig(hub))?.config).toEqual(before);
    await undo(context, hub, { yes: true, acceptFloor: '300' });
    expect((await records().readConfig(hub))?.config).toEqual(earlier);
  });

  test.each<[string, World, boolean]>([
    ['a halt that the vantages show', { old: 300 }, true],
    ['a halt that only the node shows', { node: 300 }, true],
    ['vantages and nodes that are down', {}, true],
    ['heights that have continued', { next: 301, duty: 301, old: 300 }, false],
  ])('%s: no flag is needed', async (_, world, warns) => {
    const { far, accept } = await plan(world);
    await accept();
    expect(far?.fix.includes('#a-new-chain-id') ?? false).toBe(warns);
  });
});
