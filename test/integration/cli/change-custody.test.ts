import { rmSync } from 'node:fs';
import { beforeEach, describe, expect, test } from 'vitest';
import { applyAndWait } from '../../../cli/operations/hand-over/apply-and-wait.ts';
import { formatDistress, ownKey } from '../../../core/guard/distress.ts';
import { hasSigningKey } from '../../../core/guard/member.ts';
import { buildClaim } from '../../../core/safety/arbiter.ts';
import { getHeight } from '../../../core/safety/watermark.ts';
import {
  chainSignedBy,
  enrolKey,
  readLease,
  run,
  runGuard,
} from '../../support/cli/admission-harness.ts';
import * as cli from '../../support/cli/cli-harness.ts';
import {
  blockMs,
  copy,
  createContext,
  identity,
  path,
  runGuards,
  toHeight,
  useHandOverWorld,
  world,
  writeKeyFiles,
} from '../../support/cli/hand-over-world.ts';
import { amber, at, birch, hubKey, makeReport } from '../../support/core.ts';

/** The commands of the two checklists in docs/advanced.md: to active-active, and out of it. */

cli.useCli({ inMemory: true });

const { hub } = cli;

describe('the change from hub-0, which has a lease, to the members of hub-1', () => {
  useHandOverWorld();

  const stopCommand = '    baton retire hub-0 --stop';
  const lastVote = at(130, 0, 3);

  beforeEach(async () => {
    const { vantages } = (await cli.records().monitored.readPrepared(hub)) ?? {};
    expect(cli.writeValidators({ vantages, custody: 'gate' })).toBe(path);
    expect(await enrolKey('hub-0')).toBe('ok');
    await runGuard('hub-0', lastVote);
    world.holderReport = { distress: null };
    await runGuards();
    await writeKeyFiles(amber, {});
  });

  const listMembers = async (): Promise<boolean[]> =>
    Promise.all([amber, birch].map(async (id) => hasSigningKey(await cli.members().read(hub, id))));

  const stop = async (): Promise<void> => {
    expect(await run('retire', 'hub-0', '--stop', '--yes')).toBe('ok');
    world.stoppedMs = world.nowMs;
  };

  /** @param onAsked what the operator does once the command has asked for the stop. */
  const change = (onAsked: () => unknown = stop, onSleep?: () => Promise<void>) => {
    const context = createContext();
    let hasAnswered = false;
    const sleep: typeof context.clock.sleep = async (...args) => {
      await context.clock.sleep(...args);
      if (!hasAnswered && world.lines.includes(stopCommand)) {
        hasAnswered = true;
        await onAsked();
      }
      await onSleep?.();
      const arbiter = await cli.arbiter().read(hub);
      const hasMember = (await listMembers()).includes(true);
      if (arbiter && hasMember) world.resumesAt = getHeight(arbiter.watermark) + 1;
    };
    const options = { wait: true, yes: true, attest: cli.statement, identity };
    return applyAndWait({ ...context, clock: { ...context.clock, sleep } }, path, options);
  };

  const interruptSoon = (): void => {
    world.interruptMs = world.nowMs + 120_000;
  };

  test('asks for the stop only after its checks, and ends with both members signing', async () => {
    const { json, exitCode } = await change();
    expect([exitCode, json.applied]).toEqual([undefined, true]);
    expect(json.downMs).toBeGreaterThan(0);
    expect(await listMembers()).toEqual([true, true]);
    expect(toHeight(world.stoppedMs)).toBeLessThan(getHeight(lastVote));
    expect(world.resumesAt).toBeGreaterThan(getHeight(lastVote));
  });

  test.each<[string, () => unknown]>([
    ['recovery', () => rmSync(copy())],
    ['key-copies', () => writeKeyFiles(birch, { files: [{ path: '/k.bak', role: 'copy' }] })],
  ])('does not ask for the stop if the check %s fails', async (check, plant) => {
    await plant();
    const { json, exitCode } = await change();
    expect(exitCode).toBe(7);
    expect(json.checks?.filter(({ state }) => state === 'fail')).toMatchObject([{ check }]);
    expect(await readLease('hub-0')).toMatchObject({ phase: 'HELD' });
  });

  test.each<[string, () => unknown]>([
    ['is only down', () => undefined],
    ['is retired, but keeps its lease', () => run('retire', 'hub-0', '--yes')],
  ])('opens no arbiter on a silent chain while hub-0 %s', async (_, act) => {
    const onAsked = async (): Promise<void> => {
      await act();
      world.stoppedMs = world.nowMs;
      interruptSoon();
    };
    await expect(change(onAsked)).rejects.toMatchObject({ code: 'SetupFailed' });
    expect(await cli.arbiter().read(hub)).toBeUndefined();
  });

  test('opens no arbiter if hub-0 is restored during the wait for silence', async () => {
    let isRestored = false;
    const onSleep = async (): Promise<void> => {
      if (isRestored || world.nowMs <= world.stoppedMs + 2 * blockMs) return;
      isRestored = true;
      await run('undo', 'hub-0', '--yes', '--chain-not-seen');
    };
    await expect(change(stop, onSleep)).rejects.toMatchObject({ code: 'KeyInUse' });
    expect(await cli.arbiter().read(hub)).toBeUndefined();
  });

  test('continues after an interruption that came after the stop', async () => {
    const onAsked = async (): Promise<void> => {
      await stop();
      world.interrupt.abort();
    };
    await expect(change(onAsked)).rejects.toMatchObject({
      fix: expect.stringContaining('baton undo hub-0') as string,
    });
    Object.assign(world, { lines: [], interrupt: new AbortController() });
    expect((await change()).json.applied).toBe(true);
    expect(await listMembers()).toEqual([true, true]);
  });

  test('is refused without --wait', async () => {
    expect(await run('apply', path, '--yes', '--attest', cli.statement)).toBe('KeyInUse');
  });
});

describe('leaving', () => {
  const close = async (): Promise<void> => {
    expect(await run('gate', 'close', hub, '--yes')).toBe('ok');
    expect(await run('retire', hub, '--yes')).toBe('ok');
  };

  beforeEach(async () => {
    expect(await enrolKey(hub, hubKey, { custody: 'gate' })).toBe('ok');
  });

  test('retire refuses an open arbiter before it asks', async () => {
    expect(await run('retire', hub)).toBe('StillInUse');
  });

  test('retire leads to the hand-back before the removal of the nodes', async () => {
    await run('gate', 'close', hub, '--yes');
    await cli.batonText('retire', hub, '--yes');
    expect(cli.text).toMatch(/#leave-active-active[^]*baton node remove/);
  });

  test.each([
    ["the members' last votes", 200, 'ok'],
    ['a vote above the closed arbiter', 103, 'HolderSigns'],
  ])('export-state on a chain that shows %s', async (_, height, result) => {
    const claimed = { content: 'a'.repeat(64), signature: 'QQ==', time: null };
    const duty = at(height, 0, 3);
    await cli.arbiter().claim(buildClaim({ validator: hub, node: amber, duty, claimed }));
    await close();
    cli.set({ head: 150 });
    chainSignedBy(hubKey);
    expect(await run('export-state', hub, '--format', 'cometbft')).toBe(result);
  });

  test('no other id gets the key while a former member has taken it back', async () => {
    await close();
    let sequence = 0;
    const report = (): Promise<unknown> => {
      sequence += 1;
      const fields = { node: birch, sequence, signing: false, distress: formatDistress(ownKey) };
      return cli.records().writeReport(makeReport(fields));
    };
    await report();
    cli.set({ onSleep: async () => void (await report()) });
    expect(await enrolKey('hub-2')).toBe('StillInUse');
  });
});
