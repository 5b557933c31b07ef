import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { submitDecision } from '../../cli/operations/move/decision.ts';
import { failover } from '../../cli/operations/move/failover.ts';
import { appendProtocols, formatBuild } from '../../core/guard/builds.ts';
import { executionName, validatorId } from '../../core/safety/ids.ts';
import type { DrillNode } from '../../cli/operations/sandbox/chain.ts';
import { validator } from '../../cli/operations/sandbox/enrol.ts';
import { runDrill } from '../../cli/commands/drill/run.ts';
import { scenarios } from '../../cli/operations/sandbox/scenarios.ts';
import { until } from '../../local/until.ts';
import {
  guardMain,
  guardUnit,
  startWorld,
  type World,
} from '../../cli/operations/sandbox/world.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { releasedTree, releases } from './tree.ts';

/** Runs each release's guards, from the git history, with the current functions and workflow. */

const id = validatorId.parse(validator);

/**
 * Upgrades as `install.sh` does: the validator stops with its guard, and starts with the new one.
 */
const upgrade = async (
  { records }: ReturnType<World['getContext']>,
  { id: node, sandbox }: DrillNode,
): Promise<void> => {
  await sandbox.systemctl('stop', guardUnit);
  const config = JSON.parse(
    readFileSync(join(sandbox.root, 'etc', 'baton', `${validator}.json`), 'utf8'),
  ) as object;
  const file = sandbox.write(
    `etc/baton/${validator}.json`,
    JSON.stringify({ ...config, build: 'next' }),
    0o600,
  );
  sandbox.unit(guardUnit, {
    argv: [process.execPath, guardMain, '--config', file],
    restart: 'always',
    stopMs: 4_000,
  });
  await sandbox.systemctl('start', guardUnit);
  const build = appendProtocols('next', '', { follows: true });
  await until(systemClock, 60_000, `the new guard of ${node}`, async () => {
    const report = await records.readReport(id, node);
    return report !== undefined && formatBuild(report.build) === build && report.synced;
  });
};

describe.each(releases)('guards of %s', (release) => {
  const usual = {
    clock: systemClock,
    chain: 'ticker',
    guarded: true,
    keep: false,
    built: null,
    guardMain: join(releasedTree(release), 'guard', 'main.ts'),
  } as const;

  test('a crash fails over without a double signature', async () => {
    const messages: string[] = [];
    const log = (message: string): void => {
      messages.push(message);
    };
    const result = await runDrill(
      { ...usual, scenario: 'crash', ask: null, report: log },
      () => undefined,
    );
    expect(result, messages.join('\n')).toMatchObject({
      ok: true,
      end: 'SUCCEEDED',
      findings: { doubleSigned: 0, late: 0 },
    });
  });

  /**
   * Follows docs/operations/maintenance.md#upgrade: first the stack, then the standby, a switchover, and the former
   * holder.
   */
  test('a node-by-node upgrade keeps signing, without a double signature', async () => {
    const world = await startWorld({
      ...usual,
      scenario: scenarios.switchover,
      withSlack: false,
      progress: () => undefined,
      onClose: () => undefined,
    });
    const { chain, amber, birch, getContext } = world;
    const signsOn = async (): Promise<void> => {
      const head = await chain.head();
      await until(systemClock, 30_000, `a signature above ${head}`, () =>
        chain.firstSignedAbove(head),
      );
    };
    try {
      const context = getContext('requester');
      await signsOn();
      const from = await chain.head();
      await upgrade(context, birch);
      await signsOn();
      const request = {
        kind: 'switchover',
        to: 'birch',
        reason: 'the upgrade',
        wait: false,
      } as const;
      await failover(context, validator, request);
      const ended = await until(systemClock, 60_000, 'the end of the switchover', async () => {
        const waits = await context.approvals.waiting(id);
        if (waits?.state === 'pending') {
          await submitDecision(getContext('approver'), validator, {
            answer: 'approve',
            purpose: 'approval',
            plan: waits.planHash,
          });
        }
        const [execution] = world.cloud.states.executions();
        return execution !== undefined && execution.status !== 'RUNNING' && execution;
      });
      expect(await context.workflow.describe(executionName.parse(ended.name))).toMatchObject({
        status: 'SUCCEEDED',
      });
      expect(amber.sandbox.state()).toBe('running');
      const switchedAt = await chain.head();
      await upgrade(context, amber);
      await signsOn();
      expect(await context.lease.read(id)).toMatchObject({
        holder: birch.id,
        phase: 'HELD',
        term: 2,
      });
      await chain.waitForEvidence(switchedAt);
      expect(
        await chain.findings({ from, switchedAt, oldNode: 'amber', newNode: 'birch' }),
      ).toMatchObject({ doubleSigned: 0, late: 0 });
    } finally {
      await world.close();
    }
  });
});
