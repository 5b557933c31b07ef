import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { cloudContext } from '../../../cli/operations/sandbox/context.ts';
import { apply } from '../../../cli/operations/apply/apply.ts';
import { submitDecision } from '../../../cli/operations/move/decision.ts';
import { runChecks } from '../../../cli/operations/checks/examine.ts';
import { failover } from '../../../cli/operations/move/failover.ts';
import { seal } from '../../../cli/operations/seal/seal.ts';
import { executionName, nodeId, validatorId } from '../../../core/safety/ids.ts';
import { buildArtifacts } from '../../../infra/build/artifacts.ts';
import { nodePrincipal, operatorArns, startCloud } from '../../../local/cloud.ts';
import { account } from '../../../local/deployment.ts';
import { createCometbftChain } from '../../../cli/operations/sandbox/chain-cometbft.ts';
import { createTickerChain } from '../../../cli/operations/sandbox/chain-ticker.ts';
import { drillTiming, createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import { until } from '../../../local/until.ts';
import { setUpNode } from '../../../cli/operations/sandbox/world.ts';
import { NodeSandbox } from '../../../local/node/sandbox.ts';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { PolicyEnforcer } from '../../infra/iam/policy-enforcer.ts';
import { stacksFor } from '../../infra/iam/other-stacks.ts';
import { collectPolicies } from '../../infra/iam/stack.ts';

/**
 * Real functions and guards, with nodes in three accounts and two Regions. Every call is checked
 * against the templates' IAM policies.
 */

const validator = validatorId.parse('drill');
const amber = {
  name: 'amber',
  id: nodeId.parse('i-0a11ce0000000001'),
  account: '222222222222',
  region: 'eu-west-1',
  power: true,
};
const birch = {
  name: 'birch',
  id: nodeId.parse('mi-0b0b0000000000002'),
  account: '333333333333',
  region: 'us-east-1',
  power: false,
};
const cedar = {
  name: 'cedar',
  id: nodeId.parse('i-0c0ffee000000003'),
  account,
  region: 'eu-west-1',
  power: true,
};
type Node = typeof amber;

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of cleanups.splice(0).toReversed()) await end();
});

const startCloudWithNodes = async (dir: string, nodes: Node[]) => {
  const artifacts = await buildArtifacts();
  const { deployment } = artifacts;
  const deployed = stacksFor(deployment.resolved, validator, nodes);
  const records = new Map(
    nodes.map((node) => [
      node.id as string,
      { ...node, tag: 'baton', role: `baton-machine-${node.region}` },
    ]),
  );
  const sites = { stacks: () => deployed, getRecord: (id: string) => records.get(id) };
  const court = new PolicyEnforcer(collectPolicies(deployment.resolved), deployment, sites);
  const sandboxes = new Map<string, NodeSandbox>();
  const cloud = await startCloud({
    dir,
    clock,
    artifacts,
    stacks: sites.stacks,
    machines: { get: (id) => sandboxes.get(id), getRecord: sites.getRecord },
    onCall: (call) => court.authorize(call),
  });
  cleanups.push(() => cloud.close());
  for (const { id, name, account: own, role } of records.values()) {
    const keys = cloud.credentials(`arn:aws:sts::${own}:assumed-role/${role}/${id}`);
    const env = {
      AWS_ACCESS_KEY_ID: keys.accessKeyId,
      AWS_SECRET_ACCESS_KEY: keys.secretAccessKey,
    };
    const sandbox = new NodeSandbox({
      root: join(dir, name),
      clock,
      endpoints: cloud.endpoints,
      env,
    });
    sandboxes.set(id, sandbox);
    cleanups.push(() => sandbox.close());
  }
  return { cloud, court, machine: ({ id }: Node) => sandboxes.get(id) as NodeSandbox };
};

const startFleet = async (kind: 'ticker' | 'cometbft', nodes: Node[]) => {
  const dir = mkdtempSync(join(tmpdir(), 'baton-'));
  cleanups.push(() => rmSync(dir, { recursive: true, force: true }));
  const chain = await (kind === 'ticker'
    ? createTickerChain(clock)
    : createCometbftChain({ dir, clock, guarded: true, progress: () => undefined }));
  cleanups.push(() => chain.close());
  const { cloud, court, machine } = await startCloudWithNodes(dir, nodes);
  for (const node of nodes) {
    const guard = {
      region: 'us-east-1',
      role: `arn:aws:iam::${account}:role/baton-node-${node.id}`,
    };
    await setUpNode(
      chain,
      { ...node, validator, sandbox: machine(node) },
      { guarded: true, deployment: cloud.deployment, guard },
    );
  }
  await chain.start();
  const as = (role: keyof typeof operatorArns) =>
    cloudContext(
      cloud,
      operatorArns[role],
      createSilentOutput(() => undefined),
    );
  const requester = as('requester');
  const approver = as('approver');
  const file = join(dir, 'validators.yaml');
  const configure = async (evidence: string[], listed: Partial<Node>[] = nodes) => {
    const assumptions = {
      lapsed: 'The clocks of this test run alike.',
      attested: 'The test has cut the power itself.',
    };
    const policy = {
      approvers: ['role/baton-approver'],
      maxLag: 50,
      minDiskFreeBytes: 1,
      haltAfterMs: 10_000,
      evidence,
      assumptions,
      powerOn: true,
    };
    const timing = { ...drillTiming, fenceDeadlineMs: evidence[0] === 'attested' ? 8_000 : 60_000 };
    const item = {
      id: validator,
      chain: chain.config,
      vantages: chain.vantages,
      holder: 'amber',
      policy,
      timing,
    };
    writeFileSync(
      file,
      stringify({
        version: 1,
        validators: [
          {
            ...item,
            nodes: listed.map((node) => ({ ...node, principal: nodePrincipal(node.id ?? '') })),
          },
        ],
      }),
    );
    writeFileSync(join(dir, 'key'), chain.keyFile);
    if (!(await requester.lease.read(validator))) {
      await seal(as('custodian'), validator, join(dir, 'key'), { replace: false, file });
    }
    await apply(as('custodian'), file, {
      yes: true,
      attest: 'This key was made for the test a second ago.',
    });
  };
  await configure(['relinquished', 'stopped', 'powered-off']);
  await until(
    clock,
    90_000,
    'a signature',
    async () => (await requester.records.readReport(validator, amber.id))?.signing,
  );

  /** Moves the validator, accepting only this kind of evidence. */
  const move = async (to: Node, evidence: string, onHeld = (): void => undefined) => {
    await configure([evidence]);
    // A guard that was stopped during a report waits for that report to time out before it writes
    // again.
    const before = await requester.records.readReport(validator, to.id);
    await until(clock, 90_000, 'a ready standby', async () => {
      const report = await requester.records.readReport(validator, to.id);
      return report?.synced === true && report.sequence !== before?.sequence;
    });
    const { json } = await failover(requester, validator, {
      kind: 'switchover',
      to: to.name,
      reason: 'A test.',
      wait: false,
    });
    const ended = await until(clock, 180_000, 'the end of the move', async () => {
      const open = await approver.approvals.waiting(validator);
      if (open?.state === 'pending') {
        const output =
          open.purpose === 'approval'
            ? { plan: open.planHash }
            : { statement: 'I have pulled the plug of cedar, and seen it dark.' };
        await submitDecision(approver, validator, {
          answer: 'approve',
          purpose: open.purpose,
          ...output,
        });
      }
      if ((await requester.lease.read(validator))?.holder === to.id) onHeld();
      const found = await requester.workflow.describe(executionName.parse(json['execution']));
      return found.status !== 'RUNNING' && found;
    });
    expect(ended.status, ended.cause).toBe('SUCCEEDED');
    expect(await requester.lease.read(validator)).toMatchObject({
      holder: to.id,
      phase: 'HELD',
      evidence: { kind: evidence },
    });
  };
  const requireSound = async () => {
    const head = await chain.head();
    await chain.waitForEvidence(head);
    expect(
      await chain.findings({ from: 1, switchedAt: head, oldNode: 'amber', newNode: null }),
    ).toMatchObject({ doubleSigned: 0 });
    expect([...court.refused]).toEqual([]);
  };
  return { cloud, requester, machine, configure, move, requireSound };
};

test('fence tests, doctor, fences and rejoin reach each site', async () => {
  const { cloud, requester, machine, configure, move, requireSound } = await startFleet('ticker', [
    amber,
    birch,
    cedar,
  ]);
  const fences = async () => {
    await cloud.lambda.invoke('baton-fence-test', {});
    return (await requester.fenceTests.read(validator))?.results.map(
      ({ code }) => code === 'works',
    );
  };
  expect(await fences()).toEqual([true, true, true, true, true]);
  const found = (await runChecks(requester, validator, { vault: false })).filter(({ check }) =>
    ['agent', 'machine', 'reach'].includes(check),
  );
  expect(found.filter(({ state }) => state !== 'ok')).toEqual([]);
  expect(found).toHaveLength(8);

  // Negative control: the home site does not know these machines.
  await configure(
    ['stopped', 'powered-off'],
    [amber, birch, cedar].map(({ name, id, power }) => ({ name, id, power })),
  );
  expect(await fences()).toEqual([false, false, false, false, false]);
  // A planned move does not rely on a fence whose last test failed.
  await configure(['stopped', 'powered-off']);
  expect(await fences()).toEqual([true, true, true, true, true]);

  await move(birch, 'relinquished');
  await move(amber, 'stopped');
  expect(await requester.records.readQuarantine(validator, birch.id)).toMatchObject({
    ended: { by: 'rejoin' },
  });
  await move(cedar, 'powered-off');
  await until(clock, 120_000, 'the return of amber', async () => {
    await cloud.lambda.invoke('baton-rejoin', { sweep: true });
    return (await requester.records.readQuarantine(validator, amber.id))?.ended;
  });
  expect(machine(amber).state()).toBe('running');
  await machine(cedar).powerOff();
  await move(birch, 'attested');
  await requireSound();
}, 600_000);

test('the lease of a cut-off holder in another account lapses', async () => {
  const { machine, move, requireSound } = await startFleet('cometbft', [amber, birch]);
  machine(amber).cut();
  await move(birch, 'lapsed', () => machine(amber).heal());
  await requireSound();
}, 600_000);
