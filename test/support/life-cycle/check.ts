import assert from 'node:assert/strict';
import { listOpenPages } from '../pages.ts';
import type { Environment, Life } from './life.ts';

/** What must come true after every step. */

export const statusPauseMs = 12_000;
const controlPauseMs = 5_000;

export const waitForSigners = (environment: Environment, nodes: readonly string[]): Promise<void> =>
  environment.eventually(async () => {
    assert.deepEqual({ signers: await environment.findSigners() }, { signers: nodes });
  });

const checkStatus = async (life: Life): Promise<void> => {
  const { environment, stage, signers } = life;
  const { validators, monitored = [] } = await environment.readStatus();
  assert.deepEqual(
    monitored.map(({ health }) => health),
    stage === 'watched' ? ['healthy'] : [],
  );
  assert.equal(validators.length, stage === 'protected' ? 1 : 0);
  for (const { health, lease, nodes, remarks } of validators) {
    assert.equal(health, signers.length > 0 ? 'healthy' : 'failing');
    if (life.arrangement === 'active-active') {
      const open = nodes.filter(({ guard, report }) => guard === 'alive' && report?.signing);
      assert.deepEqual(open.map(({ name }) => name).toSorted(), signers.toSorted());
    } else {
      const holder = nodes.find(({ id }) => id === lease?.holder)?.name;
      assert.deepEqual([lease?.phase, holder], ['HELD', life.holder]);
    }
    if (life.lost !== null) return;
    for (const { command } of remarks) {
      const [, node] = /^baton readmit \S+ (\S+)/.exec(command ?? '') ?? [];
      if (node) await environment.readmit(node);
    }
    // The duty health shows an outage for up to an epoch.
    const problems = remarks.filter(
      ({ level, runbook }) =>
        level === 'act' || (level === 'look' && runbook !== 'DutyHealthCritical'),
    );
    const unready = nodes.filter(({ quarantined, guard }) => quarantined || guard !== 'alive');
    assert.deepEqual([...problems, ...unready.map(({ name }) => name)], []);
  }
};

export const checkOutcome = async (life: Life): Promise<void> => {
  const { environment, signers } = life;
  await waitForSigners(environment, signers);
  await environment.eventually(async () => {
    await checkStatus(life);
    if (life.lost === null) assert.deepEqual(listOpenPages(environment.listMessages()), []);
  }, statusPauseMs);
  await waitForSigners(environment, signers);
  assert.equal(await environment.countConflicts(), 0, 'a duty was signed twice');
};

/** The last step of every life. A witness that misses this second signer has shown nothing. */
export const runControl = async ({ environment, holder }: Life): Promise<void> => {
  assert.equal(await environment.countConflicts(), 0, 'a duty was signed twice');
  await environment.signTwice(holder);
  await environment.eventually(async () => {
    assert((await environment.countConflicts()) > 0, 'the witness has missed a second signer');
  }, controlPauseMs);
};
