import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { submitDecision } from '../../../cli/operations/move/decision.ts';
import { ids, validator } from '../../../cli/operations/sandbox/enrol.ts';
import { untilSigned, untilStandbyReady } from '../../../cli/commands/drill/ready.ts';
import { failover } from '../../../cli/operations/move/failover.ts';
import { executionName, validatorId, type ExecutionName } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { readCompanions } from '../../../functions/queries/companions.ts';
import { readReports } from '../../../functions/queries/reports.ts';
import { getScript } from '../../../local/aws/ssm.ts';
import { until } from '../../../local/until.ts';
import { loadSsmDocument, makeEnvironment } from '../../integration/documents/document.ts';
import { reportAndExit } from './isolate.ts';
import type { RigNode } from './node.ts';
import { defineScenario, slowProbes } from './scenarios/faults.ts';
import { makeWorld, type RigWorld } from './world.ts';

/** Takes companion services through a node's life. Started by `runIsolated`. */

const text = { type: 'string', default: '' } as const;
const { values } = parseArgs({ options: { dir: text, rootfs: text, group: text, release: text } });

const id = validatorId.parse(validator);
const limitMs = 120_000;
const units = '/etc/systemd/system';
const companions = ['feeder.service', 'stubborn.service', 'ghost.service'];

const show = async (node: RigNode, unit: string, name = 'ActiveState'): Promise<string> =>
  (await node.sh(`systemctl show -p ${name} --value ${unit}`)).stdout.trim();

const untilState = (node: RigNode, unit: string, state: string): Promise<unknown> =>
  until(
    clock,
    limitMs,
    `${unit} ${state} on ${node.name}`,
    async () => (await show(node, unit)) === state,
  );

const runInstaller = async (world: RigWorld, node: RigNode, options: string): Promise<string> => {
  const command = `sh /mnt/guard/install.sh --validator ${id} --unit ${world.view.unitName} ${options}`;
  return (await node.sh(`${command} 2>&1; echo "exit $?"`, limitMs)).stdout.trim();
};

const install = (world: RigWorld, node: RigNode, changes: object): Promise<string> => {
  const config = JSON.parse(readFileSync(join(node.root, '/root/guard.json'), 'utf8')) as object;
  node.write('/root/changed.json', JSON.stringify({ ...config, ...changes }));
  return runInstaller(world, node, '--config /root/changed.json');
};

const addUnits = async ({ view }: RigWorld, node: RigNode): Promise<void> => {
  const service = '[Service]\nExecStart=/bin/sleep 9999\n';
  node.write(`${units}/feeder.service`, `${service}[Install]\nWantedBy=multi-user.target\n`);
  // SIGCONT ends nothing, and systemd never follows it with SIGKILL.
  node.write(
    `${units}/stubborn.service`,
    `${service}KillSignal=SIGCONT\nTimeoutStopSec=infinity\n`,
  );
  node.write(`${units}/ordered.service`, `[Unit]\nAfter=${view.unitName}\n${service}`);
  node.write(`${units}/shared.service`, service);
  node.write(`${units}/shared.service.d/baton-companion.conf`, '# /run/baton-companions/other/\n');
  await node.must(`ln -s ${view.unitName} ${units}/alias.service; systemctl daemon-reload
    systemctl enable --now feeder`);
};

/** @returns how often the feeder was started again meanwhile. */
const restartGuard = async (world: RigWorld): Promise<number> => {
  const { amber, guardUnit, view } = world;
  const invocations = new Set([await show(amber, 'feeder', 'InvocationID')]);
  for (const restart of [
    () => install(world, amber, { companions, build: 'upgraded' }),
    () => amber.must(`systemctl restart ${guardUnit}`),
    () => amber.must(`systemctl kill --signal=SIGKILL ${guardUnit}; sleep 2`),
  ]) {
    await restart();
    await untilSigned(clock, view);
    await untilState(amber, `baton-companions@${id}`, 'active');
    await untilState(amber, 'feeder', 'active');
    invocations.add(await show(amber, 'feeder', 'InvocationID'));
  }
  return invocations.size - 1;
};

const bootStandby = async ({ birch, guardUnit }: RigWorld): Promise<object> => {
  await birch.losePower();
  await birch.boot();
  await untilState(birch, guardUnit, 'active');
  const started = await show(birch, 'feeder', 'InvocationID');
  await birch.must('systemctl start feeder');
  return { started, startedByHand: await show(birch, 'feeder') };
};

const switchOver = async ({ amber, birch, getContext }: RigWorld): Promise<object> => {
  const context = getContext('approver');
  await untilStandbyReady(context);
  const request = { kind: 'switchover', to: 'birch', reason: 'test', wait: false } as const;
  let execution: ExecutionName | undefined;
  await until(clock, 2 * limitMs, 'the release', async () => {
    // On a busy host the standby's health command may time out, and the request is then refused.
    const hasEnded = execution === undefined || !(await context.workflow.isRunning(execution));
    if (hasEnded && (await context.lease.read(id))?.holder === ids.amber) {
      const { json } = await failover(getContext('requester'), validator, request);
      execution = executionName.parse(json.execution);
    }
    const record = await context.approvals.waiting(id);
    if (record?.state === 'pending') {
      const plan = record.planHash.slice(0, 12);
      await submitDecision(context, validator, { answer: 'approve', purpose: 'approval', plan });
    }
    return (await context.lease.read(id))?.holder === ids.birch;
  });
  await untilState(birch, 'feeder', 'active');
  await untilState(amber, 'feeder', 'inactive');
  return {
    evidence: (await context.lease.read(id))?.evidence?.kind,
    stubborn: await show(amber, 'stubborn'),
    distress: (await context.records.readReport(id, ids.amber))?.distress,
  };
};

/** The problem of each companion on amber and on birch, as `baton status` reads them. */
const readProblems = async ({ getContext }: RigWorld): Promise<unknown> => {
  const context = getContext('requester');
  const nodes = [ids.amber, ids.birch];
  let problems: unknown[] = [];
  await until(clock, limitMs, 'the report of the stubborn companion', async () => {
    const signal = clock.timeout(durationMs(9_000));
    const reports = await readReports(context, id, nodes, signal);
    const states = await readCompanions(context, reports, signal);
    problems = nodes.map((node) => states[node]?.map(({ problem }) => problem));
    return problems.flat().includes('not-stopping');
  });
  return problems;
};

/** The guard is frozen, so that it can stop nothing itself. */
const fenceHolder = async ({ birch, guardUnit }: RigWorld): Promise<object> => {
  await birch.must(`systemctl kill --signal=SIGSTOP ${guardUnit}`);
  const environment = makeEnvironment(id, { SSM_Term: '9' });
  const { stdout } = await birch.run(getScript(loadSsmDocument('fence')), environment, limitMs);
  await untilState(birch, 'feeder', 'inactive');
  await untilState(birch, 'stubborn', 'deactivating');
  return { proof: stdout, stubborn: await show(birch, 'stubborn') };
};

const observe = async (world: RigWorld): Promise<unknown> => {
  const { amber, birch, view } = world;
  await untilSigned(clock, view);
  for (const node of [amber, birch]) await addUnits(world, node);
  const refusals = {
    ordered: await install(world, birch, { companions: ['ordered.service'] }),
    alias: await install(world, birch, { companions: ['alias.service'] }),
    shared: await install(world, birch, { companions: ['shared.service'] }),
  };
  await birch.must(`rm ${units}/alias.service; systemctl daemon-reload`);
  const installation = await install(world, birch, { companions });
  await untilState(birch, 'feeder', 'inactive');
  await install(world, amber, { companions });
  await untilState(amber, 'stubborn', 'active');
  const feederRestarts = await restartGuard(world);
  const standbyAfterBoot = await bootStandby(world);
  const switchover = await switchOver(world);
  const problems = await readProblems(world);
  const fence = await fenceHolder(world);
  const output = await runInstaller(world, birch, '--uninstall');
  await birch.must('systemctl start feeder');
  await install(world, amber, {});
  const afterDropping = await amber.sh(
    `ls -d ${units}/feeder.service.d /usr/local/lib/systemd/system/baton-companions*`,
  );
  return {
    ...{ refusals, installation, feederRestarts, standbyAfterBoot, switchover, problems, fence },
    afterRemoval: { feeder: await show(birch, 'feeder'), output },
    afterDropping: afterDropping.stdout,
  };
};

const main = async (): Promise<unknown> => {
  const scenario = defineScenario('companions', 'nothing fails', {
    chain: 'ticker',
    timing: slowProbes,
    policy: { evidence: ['relinquished'] },
    power: false,
    fault: async () => undefined,
    ends: 'stays',
    evidence: [],
    control: [],
  });
  const world = await makeWorld({ ...values, clock, scenario, guarded: true, fence: null });
  try {
    return await observe(world);
  } finally {
    for (const node of [world.amber, world.birch]) {
      writeFileSync(join(values.dir, `${node.name}.journal`), await node.journal());
    }
  }
};

await reportAndExit(values.dir, main());
