import { expect, test } from 'vitest';
import { createRollActions } from '../../../../cli/commands/upgrade/actions.ts';
import { createMover } from '../../../../cli/commands/upgrade/moves.ts';
import { roll, type RollResult } from '../../../../cli/commands/upgrade/roll.ts';
import type { Admin } from '../../../../cli/operations/nodes/admin.ts';
import { pause } from '../../../../cli/operations/pause/pause.ts';
import { upgradeReasonPrefix } from '../../../../core/compat/legacy-text.ts';
import type { NodeConfig } from '../../../../core/config/config.ts';
import { durationMs } from '../../../../core/safety/time.ts';
import { listHolders, startFleet } from '../fleet.ts';
import { inSandbox } from '../operator/sandbox.ts';
import { Prng } from '../prng.ts';
import { startCommand } from './commands.ts';
import { Stage } from './stage.ts';

/** The steps of `baton upgrade` with the real guards and workflow. An installation is a restart. */

const machines = ['amber', 'birch', 'cedar', 'daisy'];
const validators = Number(process.env['BATON_VALIDATORS'] ?? 4);

test(`${validators} validators on four machines need two approvals, and end where they began`, () =>
  inSandbox(new Prng(1), async (folder) => {
    const world = await startFleet({
      validators,
      nodes: (index) => [index, index + 1].map((at) => machines[at % machines.length] ?? ''),
      switches: { lateDutyChance: 0 },
    });
    const stage = new Stage(world, new Prng(1), true, folder);
    const before = listHolders(world);
    const upgraded = new Set<string>();
    let results: RollResult[] = [];
    const command = startCommand(world, 'baton upgrade --move-back', async (context) => {
      await pause(context, ['hub-2'], { reason: 'Other work.' });
      const subjects = world.validators.map(({ id, config, machines: guards }) => ({
        config,
        actions: {
          ...createRollActions(context as Admin, config, { client: undefined, waitMs: 300_000 }),
          inspect: async ({ name }: NodeConfig) => ({
            isDue: !upgraded.has(`${id}/${name}`),
            client: undefined,
          }),
          upgrade: async (node: NodeConfig) => {
            expect((await context.lease.read(id))?.holder).not.toBe(node.id);
            guards.get(node.id)?.killGuard();
            await context.clock.sleep(durationMs(2_000));
            upgraded.add(`${id}/${node.name}`);
          },
        },
      }));
      const moves = { moveAll: createMover(context), reason: `${upgradeReasonPrefix} 2` };
      results = await roll(subjects, moves, { moveBack: true });
      return { lines: [], json: {} };
    });
    await stage.wait(validators * 300_000, () => command.isOver);
    expect([command.exitCode, world.violations]).toEqual([0, []]);
    expect(results.filter(({ skipped }) => skipped)).toMatchObject([{ validator: 'hub-2' }]);
    expect(upgraded.size).toBe(2 * (validators - 1));
    expect([stage.countRequests(), stage.countPages()]).toEqual([2, 0]);
    expect(listHolders(world)).toEqual(before);
  }));
