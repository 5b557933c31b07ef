import assert from 'node:assert/strict';
import { protectJson } from '../../../../cli/commands/protect/json.ts';
import type { Deployment } from './deployment.ts';
import { readRun } from './enter.ts';

/** From a watched validator to its first switchover, with `baton protect` and the guide's files. */

const allConsents = ['stop', 'moves', 'remove-key'];
const ownCredentials = '[default]\naws_access_key_id=OF-A-BACKUP\naws_secret_access_key=secret\n';

/** @returns the phase at which the command has paused, if any. */
const protect = async (
  deployment: Deployment,
  consents: readonly string[],
): Promise<string | undefined> => {
  const { operator, setUp, machines } = deployment;
  const nodes = machines.map(({ name }) => ({ name }));
  const statement = 'Only on amber, and it was never copied.';
  const confirm = setUp.isDaemon ? [...consents, 'statement-alone'] : consents;
  operator.write('protect.json', JSON.stringify({ nodes, statement, confirm }));
  const command = `baton protect ${setUp.validator} --answers protect.json --json >result.json`;
  const output = await operator.type(`${command}; echo "exit $?"; cat result.json`);
  assert.doesNotMatch(output, /^\{"error"/m);
  const { done, phases } = protectJson.parse(JSON.parse(operator.read('result.json')));
  assert.match(output, done ? /exit 0/ : /exit (7|10)/);
  return phases.find((phase) => !phase.done)?.name;
};

/** The machine keeps a registration that SSM has dropped, and root keeps its own AWS key. */
const addAndRemove = async (deployment: Deployment): Promise<void> => {
  const { station, operator, setUp, machines } = deployment;
  const [amber] = machines;
  amber.write('/root/.aws/credentials', ownCredentials, 0o600);
  operator.write('validators.yaml', operator.read('watched.yaml'));
  assert.equal(await protect(deployment, []), 'hand-over');
  assert(amber.read('/root/.aws/credentials').startsWith(ownCredentials));
  await operator.type(`baton node remove --all --validator ${setUp.validator}`);
  assert.equal(station.aws.inventory.records.size, 0);
};

/** Ends before the switchover, which is a step of its own. */
export const protectUntilHandedOver = async (deployment: Deployment): Promise<void> => {
  const { row, setUp, machines } = deployment;
  const run = await readRun(deployment);
  if (row.isOutsideEc2) await addAndRemove(deployment);
  assert.match((await protect(deployment, [])) ?? '', /prepare|seal|hand-over/);
  for (const machine of machines) await setUp.afterGuard?.(machine);
  await setUp.beforeHandOver?.(machines[0]);
  assert.equal(await readRun(deployment), run, 'the client restarted before the hand-over');
  assert.equal(await protect(deployment, ['stop']), 'moves');
  if (machines.length === 1) assert.equal(await protect(deployment, allConsents), undefined);
};

const removePlainKeyByHand = async (deployment: Deployment): Promise<void> => {
  const { operator, machines } = deployment;
  assert.equal(await protect(deployment, allConsents), 'remove-key');
  const { next } = protectJson.parse(JSON.parse(operator.read('result.json')));
  await machines[0].type(`rm ${/offline storage: (.*)/.exec(next ?? '')?.[1]}`);
};

export const finishProtecting = async (
  deployment: Deployment,
  approve: () => Promise<void>,
): Promise<void> => {
  assert.equal(await protect(deployment, allConsents), 'switchover');
  await approve();
  if (deployment.setUp.isDaemon) await removePlainKeyByHand(deployment);
  assert.equal(await protect(deployment, allConsents), undefined);
};

export const beRefused = async (deployment: Deployment): Promise<void> => {
  const {
    operator,
    setUp,
    machines: [holder],
  } = deployment;
  const describe = async (): Promise<string[]> => [
    await readRun(deployment),
    await holder.must(`systemctl cat ${setUp.unit}; grep -rl '"crypto"' /home | sort`),
  ];
  const before = await describe();
  assert.match(
    await operator.type(`baton protect ${setUp.validator}`, { exitCode: 7 }),
    /Rocket Pool/,
  );
  assert.deepEqual(await describe(), before);
};
