import { expect, test } from 'vitest';
import { aliasedFunctions } from '../../../adapters/aws/deployment/stable-alias.ts';
import { evaluateAccess, type Context, type Identity } from './ask.ts';
import { vaulted } from './denied/names.ts';
import { machineContext, buildSession, stacksFor, combineStacks } from './other-stacks.ts';
import { listServiceCalls } from './services.ts';
import { account, toArray, collectPolicies, resolveStack } from './stack.ts';

/** Least privilege across accounts, Regions and stacks. */

const home = resolveStack({ SlackEnabled: 'true', RelayEnabled: 'true', DrillsEnabled: 'true' });
const amber = { id: 'i-0a11ce0000000001', account: '222222222222', region: 'eu-west-1' };
const nodes = [
  amber,
  { id: 'mi-0b0b0000000000002', account: '333333333333', region: 'us-east-1' },
  { id: 'i-0c0ffee000000003', account, region: 'eu-west-1' },
  { ...amber, id: 'i-0d0d0d0d00000004', region: 'us-east-1' },
];
type Node = typeof amber;
const others = stacksFor(home.resolved, 'hub-1', nodes);
const all = combineStacks(home, others);
const isAllowed = async (
  identity: Identity,
  action: string,
  resource: string,
  context: Context = {},
  stack = all,
) => (await evaluateAccess(stack, { who: identity, action, resource, context })).allowed;
const session = (accountId: string, role: string, context?: Context) =>
  buildSession(
    [home.resolved, ...others],
    `arn:aws:sts::${accountId}:assumed-role/${role}/one`,
    context,
  );
const administrator = (accountId: string, context: Context = {}, role = 'admin'): Identity => ({
  arn: `arn:aws:iam::${accountId}:role/${role}`,
  session: 'one',
  context,
  policies: [{ holder: 'admin', statements: [{ Effect: 'Allow', Action: '*', Resource: '*' }] }],
});
const filterAsync = async <T>(
  list: readonly T[],
  predicate: (item: T) => Promise<boolean>,
): Promise<T[]> => {
  const found = await Promise.all(list.map(predicate));
  return list.filter((_, index) => found[index]);
};
const machineArn = (node: Node) => String(Object.values(machineContext(node.id, node))[0]);
const externalId = { 'sts:ExternalId': home.resolved.ref('CustodyKey') };
const purposes = [
  { purpose: 'fence', callers: ['FenceRole'], documents: ['baton-fence'], stops: true },
  { purpose: 'rejoin', callers: ['RejoinRole'], documents: ['baton-rejoin'], stops: false },
  { purpose: 'fence-test', callers: ['FenceTestRole'], documents: ['baton-inspect'], stops: true },
  {
    purpose: 'doctor',
    callers: ['RequesterRole', 'ApproverRole', 'CustodianRole'],
    documents: [],
    stops: false,
  },
];

test.each(purposes)(
  'only $callers can assume the role $purpose, and only with the external id',
  async ({ purpose, callers }) => {
    for (const node of nodes) {
      const assumes = (identity: Identity, context: Context = externalId) =>
        isAllowed(
          identity,
          'sts:AssumeRole',
          `arn:aws:iam::${node.account}:role/baton-reach-${node.region}-${purpose}`,
          context,
        );
      expect(await filterAsync(Object.keys(home.roleArn), (role) => assumes({ role }))).toEqual(
        callers,
      );
      expect(
        await filterAsync<Context>([{}, { 'sts:ExternalId': 'other' }], (context) =>
          assumes({ role: String(callers[0]) }, context),
        ),
      ).toEqual([]);
      expect(
        await filterAsync(
          nodes.map((node) => node.account),
          (accountId) => assumes(administrator(accountId)),
        ),
      ).toEqual(purpose === 'doctor' ? [account] : []);
    }
  },
);

test.each(purposes)(
  'the role $purpose reaches its document and the tagged machines of its own site',
  async ({ purpose, documents, stops }) => {
    for (const node of nodes) {
      const identity = session(node.account, `baton-reach-${node.region}-${purpose}`);
      const here = { 'aws:RequestedRegion': node.region };
      const reached = (action: string, tag: Context) =>
        filterAsync(
          nodes.filter(({ id }) => action.startsWith('ssm') || id.startsWith('i-')),
          (item) =>
            isAllowed(identity, action, machineArn(item), {
              ...tag,
              'aws:RequestedRegion': item.region,
            }),
        );
      expect(await reached('ssm:SendCommand', { 'ssm:resourceTag/baton': 'baton' })).toEqual(
        documents.map(() => node),
      );
      expect(await reached('ec2:StopInstances', { 'ec2:ResourceTag/baton': 'baton' })).toEqual(
        stops && node.id.startsWith('i-') ? [node] : [],
      );
      expect(await reached('ssm:SendCommand', { 'ssm:resourceTag/baton': 'baton-prod' })).toEqual(
        [],
      );
      expect(await reached('ec2:StopInstances', {})).toEqual([]);
      expect(await reached('ec2:StartInstances', { 'ec2:ResourceTag/baton': 'baton' })).toEqual(
        purpose === 'rejoin' && node.id.startsWith('i-') ? [node] : [],
      );
      expect(await reached('ec2:StartInstances', {})).toEqual([]);
      const volumeKey = `arn:aws:kms:${node.region}:${node.account}:key/volume`;
      const delegation = {
        Effect: 'Allow',
        Principal: { AWS: `arn:aws:iam::${node.account}:root` },
        Action: 'kms:*',
        Resource: '*',
      } as const;
      const withKey = {
        ...all,
        resource: { [volumeKey]: { holder: 'key', statements: [delegation] } },
      };
      const byEc2 = {
        ...here,
        'kms:GrantIsForAWSResource': 'true',
        'kms:ViaService': `ec2.${node.region}.amazonaws.com`,
      };
      expect(await isAllowed(identity, 'kms:CreateGrant', volumeKey, byEc2, withKey)).toBe(
        purpose === 'rejoin',
      );
      expect(await isAllowed(identity, 'kms:CreateGrant', volumeKey, here, withKey)).toBe(false);
      const names = [
        'baton-fence',
        'baton-rejoin',
        'baton-inspect',
        'baton-install',
        'AWS-RunShellScript',
      ];
      expect(
        await filterAsync(names, (name) =>
          isAllowed(
            identity,
            'ssm:SendCommand',
            `arn:aws:ssm:${node.region}:${node.account}:document/${name}`,
            here,
          ),
        ),
      ).toEqual(documents);
      expect(
        await isAllowed(identity, 'ec2:DescribeInstances', '*', {
          'aws:RequestedRegion': 'ap-south-1',
        }),
      ).toBe(false);
    }
  },
);

test.each(['FenceRole', 'RejoinRole', 'FenceTestRole'])(
  '%s has the same machine permissions at a site as at home',
  (role) => {
    const [reach] = stacksFor(home.resolved, 'hub-1', [
      { ...amber, account, region: home.resolved.region },
    ]);
    const allowed = (stack: typeof home) =>
      stack.identity[role]
        ?.flatMap(({ statements }) => statements)
        .filter(({ Effect }) => Effect === 'Allow');
    expect(reach && allowed(collectPolicies(reach))).toEqual(
      allowed(home)?.filter(({ Action }) =>
        /^(ec2:|kms:CreateGrant|ssm:(?!GetParameter))/.test(String(toArray(Action)[0])),
      ),
    );
  },
);

test.each(nodes)(
  'the role of $id trusts only that machine, under its own session name',
  async (node) => {
    const role = `arn:aws:iam::${account}:role/baton-node-${node.id}`;
    const assumes = (identity: Identity, name = node.id) =>
      isAllowed(identity, 'sts:AssumeRole', role, { 'sts:RoleSessionName': name });
    const machine = (item: Node) =>
      session(item.account, `baton-machine-${item.region}`, machineContext(item.id, item));
    expect(
      await filterAsync([...nodes, { ...node, id: `${node.id.slice(0, -1)}f` }], (item) =>
        assumes(machine(item)),
      ),
    ).toEqual([node]);
    expect(await filterAsync(nodes, (item) => assumes(administrator(item.account)))).toEqual([]);
    expect(await assumes(machine(node), 'other')).toBe(false);
    expect(
      await isAllowed(
        administrator(node.account, machineContext(node.id, node)),
        'sts:TagSession',
        role,
      ),
    ).toBe(false);
    const reports = (identity: Identity, { id }: Node) =>
      isAllowed(identity, 'dynamodb:PutItem', home.resolved.attribute('LeaseTable', 'Arn'), {
        'dynamodb:LeadingKeys': [`node#hub-1#${id}`],
        'dynamodb:Attributes': ['pk'],
      });
    expect(
      await filterAsync(nodes, (item) => reports(session(account, `baton-node-${node.id}`), item)),
    ).toEqual([node]);
    expect([
      await reports(machine(node), node),
      await reports(administrator(amber.account), node),
    ]).toEqual([false, false]);
    expect(
      await isAllowed(
        machine(node),
        'ssm:GetParameter',
        `arn:aws:ssm:us-east-1:${account}:parameter/baton/slack`,
      ),
    ).toBe(false);
  },
);

const signingKeyArn = (index: number) =>
  `arn:aws:kms:us-east-1:${account}:key/${String(index).padStart(8, '0')}-2222-3333-4444-555555555555`;

test('a sealed key can move only while both stacks allow it', async () => {
  const custody = home.resolved.attribute('CustodyKey', 'Arn');
  const across = { ...vaulted, 'kms:ReEncryptOnSameKey': 'false' };
  const open = resolveStack({
    CarryToKeyArn: signingKeyArn(1),
    CarryFromRoleArn: `arn:aws:iam::${amber.account}:role/old-custodian`,
  });
  const leaving = (stack: typeof home) =>
    filterAsync(Object.keys(open.roleArn), (role) =>
      isAllowed({ role }, 'kms:ReEncryptFrom', custody, across, stack),
    );
  expect([await leaving(home), await leaving(open)]).toEqual([[], ['CustodianRole']]);

  const inviting = {
    holder: 'key',
    statements: [
      {
        Effect: 'Allow' as const,
        Principal: { AWS: open.roleArn['CustodianRole'] },
        Action: 'kms:*',
        Resource: '*',
      },
    ],
  };
  expect(
    await filterAsync([signingKeyArn(1), signingKeyArn(2)], (key) =>
      isAllowed({ role: 'CustodianRole' }, 'kms:ReEncryptTo', key, across, {
        ...open,
        resource: { [key]: inviting },
      }),
    ),
  ).toEqual([signingKeyArn(1)]);

  const old = administrator(amber.account, {}, 'old-custodian');
  expect(
    await filterAsync(['ReEncryptTo', 'ReEncryptFrom', 'Decrypt'], (action) =>
      isAllowed(old, `kms:${action}`, custody, vaulted, open),
    ),
  ).toEqual(['ReEncryptTo']);
  expect([
    await isAllowed(old, 'kms:ReEncryptTo', custody, across),
    await isAllowed(administrator(amber.account), 'kms:ReEncryptTo', custody, across, open),
  ]).toEqual([false, false]);
});

test('with forty signing keys, a node can still sign only for its own validator', async () => {
  const stack = resolveStack({
    SigningKeyArns: Array.from({ length: 40 }, (_, index) => signingKeyArn(index)).join(),
  });
  const byAccount = {
    holder: 'key',
    statements: [
      {
        Effect: 'Allow' as const,
        Principal: { AWS: `arn:aws:iam::${account}:root` },
        Action: 'kms:*',
        Resource: '*',
      },
    ],
  };
  const identity = {
    policy: 'SigningNodePolicy',
    name: 'baton-node-a',
    tags: { 'baton-node': amber.id, 'baton-validator': 'hub-1' },
  };
  const signs = (tag: Context) =>
    isAllowed(
      identity,
      'kms:Sign',
      signingKeyArn(39),
      { ...tag, 'kms:SigningAlgorithm': 'ED25519_SHA_512', 'kms:MessageType': 'RAW' },
      { ...stack, resource: { [signingKeyArn(39)]: byAccount } },
    );
  const own = { 'aws:ResourceTag/baton-validator': 'hub-1' };
  expect(
    await filterAsync<Context>([own, { 'aws:ResourceTag/baton-validator': 'hub-2' }, {}], signs),
  ).toEqual([own]);
});

test('a replica uses the table’s key through its own Region', async () => {
  const context = {
    'kms:ViaService': 'dynamodb.us-west-2.amazonaws.com',
    'kms:CallerAccount': account,
  };
  expect(
    await isAllowed(
      { admin: 'replication' },
      'kms:Decrypt',
      home.resolved.attribute('TableKey', 'Arn'),
      context,
    ),
  ).toBe(true);
});

test('with canaries, the schedules and the workflow may invoke exactly the aliases that baton upgrade creates', async () => {
  const stack = resolveStack({ CanaryValidators: 'hub-1', WatchShards: '10' });
  const calls = listServiceCalls(stack)
    .map(({ question }) => question)
    .filter(({ action }) => action === 'lambda:InvokeFunction');
  expect(
    await filterAsync(calls, async (call) => (await evaluateAccess(stack, call)).allowed),
  ).toEqual(calls);
  expect(
    new Set(calls.flatMap(({ resource }) => /baton-([\w-]+):stable$/.exec(resource)?.[1] ?? [])),
  ).toEqual(new Set(aliasedFunctions));
  expect(calls.filter(({ resource }) => resource.endsWith('baton-watch'))).toHaveLength(1);
});
