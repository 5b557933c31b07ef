import { EC2Client } from '@aws-sdk/client-ec2';
import { IAMClient } from '@aws-sdk/client-iam';
import { SSMClient } from '@aws-sdk/client-ssm';
import { describe, expect, test } from 'vitest';
import { amber, cedar } from '../../../test/support/core.ts';
import { SkippingClock } from '../../../test/support/skipping-clock.ts';
import { createWire, type FakeResponse, Refusal } from '../../../test/support/chains/wire.ts';
import { MachineSetup } from './machine-setup.ts';

const setupWith = (...responses: FakeResponse[]) => {
  const { sent, options } = createWire(
    (_, index) => responses[index] ?? new Error('unexpected request'),
  );
  const clients = {
    ec2: new EC2Client(options),
    ssm: new SSMClient(options),
    iam: new IAMClient(options),
  };
  const clock = new SkippingClock();
  return { sent, clock, setup: new MachineSetup(clients, clock) };
};
const request = (action: string, input: object) => ({ action, input });
const xml = (path: string, content = ''): string =>
  path.split('/').reduceRight((inner, name) => `<${name}>${inner}</${name}>`, content);
const ok = xml('Response/requestId', 'r1');
const listAgents = (...InstanceInformationList: object[]) => ({ InstanceInformationList });
const queryAgent = (Key: string, value: string) =>
  request('DescribeInstanceInformation', { Filters: [{ Key, Values: [value] }] });
const managed = { ResourceType: 'ManagedInstance', ResourceId: cedar };
const batonTag = { Key: 'baton', Value: 'prod' };
const nameTag = { Key: 'Name', Value: 'node' };

describe('the version of an SSM agent', () => {
  test.each([
    ['known while it is online', listAgents({ PingStatus: 'Online', AgentVersion: '3.3' }), '3.3'],
    [
      'unknown while it is offline',
      listAgents({ PingStatus: 'ConnectionLost', AgentVersion: '3.3' }),
      undefined,
    ],
    ['unknown before it registers', listAgents(), undefined],
    ['unknown if SSM omits the list', {}, undefined],
  ])('is %s', async (_, response, version) => {
    const { sent, setup } = setupWith(response);
    expect(await setup.agentVersion(amber)).toBe(version);
    expect(sent).toEqual([queryAgent('InstanceIds', amber)]);
  });
});

describe('finding a hybrid machine', () => {
  test.each([
    [[nameTag, batonTag], 'prod'],
    [[nameTag], undefined],
    [undefined, undefined],
  ])('returns its role, and from the tags %j the stack %s', async (TagList, stack) => {
    const { sent, setup } = setupWith(listAgents({ IamRole: 'team/baton/node' }), { TagList });
    expect(await setup.find(cedar)).toEqual({ role: 'node', stack });
    expect(sent).toEqual([
      queryAgent('InstanceIds', cedar),
      request('ListTagsForResource', managed),
    ]);
  });
  test('returns nothing if it is not registered', async () => {
    expect(await setupWith(listAgents()).setup.find(cedar)).toBeUndefined();
  });
});

describe('finding an EC2 instance', () => {
  const instance = (content: string) =>
    xml('Response/reservationSet/item/instancesSet/item', xml('instanceId', amber) + content);
  const tagSet = (...tags: (typeof batonTag)[]) =>
    xml(
      'tagSet',
      tags.map(({ Key, Value }) => xml('item', xml('key', Key) + xml('value', Value))).join(''),
    );
  const profileArn = xml(
    'iamInstanceProfile/arn',
    'arn:aws:iam::123456789012:instance-profile/team/nodes',
  );

  test.each([
    ['a role', xml('InstanceProfile/Roles/member/RoleName', 'node'), 'node'],
    ['no role', xml('InstanceProfile/Roles'), undefined],
    ['no list of roles', xml('InstanceProfile/Path', '/team/'), undefined],
    ['no description', '', undefined],
  ])('reads its stack, and its profile with %s', async (_, profile, role) => {
    const { sent, setup } = setupWith(
      instance(xml('instanceState/name', 'stopped') + profileArn + tagSet(nameTag, batonTag)),
      xml('GetInstanceProfileResponse/GetInstanceProfileResult', profile),
    );
    expect(await setup.find(amber)).toEqual({ role, stack: 'prod' });
    expect(sent).toEqual([
      request('DescribeInstances', { 'InstanceId.1': amber }),
      request('GetInstanceProfile', { InstanceProfileName: 'nodes' }),
    ]);
  });
  test.each([
    ['no tags', ''],
    ['other tags', tagSet(nameTag)],
  ])('returns no role or stack if it has no profile and %s', async (_, tags) => {
    const { setup } = setupWith(instance(tags));
    expect(await setup.find(amber)).toEqual({ role: undefined, stack: undefined });
  });
  test.each([
    ['an unknown id', new Refusal('InvalidInstanceID.NotFound')],
    ['a malformed id', new Refusal('InvalidInstanceID.Malformed')],
    ['a terminated instance', instance(xml('instanceState/name', 'terminated'))],
    ['no reservations', xml('Response/reservationSet')],
    ['no list of reservations', ok],
    ['an empty reservation', xml('Response/reservationSet/item/reservationId', 'r-1')],
  ])('returns nothing for %s', async (_, response) => {
    expect(await setupWith(response).setup.find(amber)).toBeUndefined();
  });
  test('does not mistake a refusal for a missing instance', async () => {
    const { setup } = setupWith(new Refusal('UnauthorizedOperation'));
    await expect(setup.find(amber)).rejects.toMatchObject({ name: 'UnauthorizedOperation' });
  });
});

describe('the role of a machine', () => {
  test('is attached once EC2 knows the new profile', async () => {
    const { sent, setup } = setupWith(new Refusal('InvalidParameterValue'), ok);
    await setup.attachProfile(amber, 'nodes');
    const attach = request('AssociateIamInstanceProfile', {
      InstanceId: amber,
      'IamInstanceProfile.Name': 'nodes',
    });
    expect(sent).toEqual([attach, attach]);
  });
  test.each([
    ['InvalidParameterValue', 61, 120_000],
    ['IncorrectState', 1, 0],
  ])('fails to attach with %s at attempt %i', async (name, attempts, waitedMs) => {
    const { sent, clock, setup } = setupWith(...Array<Refusal>(70).fill(new Refusal(name)));
    await expect(setup.attachProfile(amber, 'nodes')).rejects.toMatchObject({ name });
    expect([sent.length, clock.monotonicMs()]).toEqual([attempts, waitedMs]);
  });
  test.each([
    [['iip-1'], xml('Response/iamInstanceProfileAssociationSet/item/associationId', 'iip-1')],
    [[], ok],
  ])('is removed from an instance by ending the associations %j', async (ids, response) => {
    const { sent, setup } = setupWith(response, ok);
    await setup.removeRole(amber);
    expect(sent).toEqual([
      request('DescribeIamInstanceProfileAssociations', {
        'Filter.1.Name': 'instance-id',
        'Filter.1.Value.1': amber,
        'Filter.2.Name': 'state',
        'Filter.2.Value.1': 'associated',
      }),
      ...ids.map((AssociationId) => request('DisassociateIamInstanceProfile', { AssociationId })),
    ]);
  });
});

describe('registering a hybrid machine', () => {
  const activation = (ActivationId?: string, DefaultInstanceName = 'cedar') => ({
    ActivationId,
    DefaultInstanceName,
  });
  const Filters = [{ FilterKey: 'DefaultInstanceName', FilterValues: ['cedar'] }];
  const list = request('DescribeActivations', { Filters });
  const create = request('CreateActivation', {
    DefaultInstanceName: 'cedar',
    IamRole: 'node',
    RegistrationLimit: 1,
  });
  const created = { ActivationId: 'new', ActivationCode: 'secret' };

  test('creates an activation once SSM knows the new role', async () => {
    const { sent, setup } = setupWith({}, new Refusal('ValidationException'), created);
    expect(await setup.activate('cedar', 'node')).toEqual({ id: 'new', code: 'secret' });
    expect(sent).toEqual([list, create, create]);
  });
  test('replaces the activations of exactly that name, from every page', async () => {
    const { sent, setup } = setupWith(
      { ActivationList: [activation('a1'), activation('other', 'cedar-2')], NextToken: 'next' },
      { ActivationList: [activation(), activation('a2')] },
      {},
      {},
      created,
    );
    expect(await setup.activate('cedar', 'node')).toEqual({ id: 'new', code: 'secret' });
    expect(sent).toEqual([
      list,
      request('DescribeActivations', { Filters, NextToken: 'next' }),
      request('DeleteActivation', { ActivationId: 'a1' }),
      request('DeleteActivation', { ActivationId: 'a2' }),
      create,
    ]);
  });
  test('returns the machine that used an earlier activation', async () => {
    const InstanceId = 'mi-0123456789abcdef0';
    const { sent, setup } = setupWith(
      { ActivationList: [activation('a1')] },
      listAgents({ InstanceId }),
    );
    expect(await setup.findRegistered('cedar')).toBe(InstanceId);
    expect(sent).toEqual([list, queryAgent('ActivationIds', 'a1')]);
  });
  test('fails at once without permission', async () => {
    const name = 'AccessDeniedException';
    const { setup } = setupWith({}, new Refusal(name), created);
    await expect(setup.activate('cedar', 'node')).rejects.toMatchObject({ name });
  });
});
