import { expect, test } from 'vitest';
import { amber, birch, makeConfig } from '../../../test/support/core.ts';
import { buildNodeSteps, listStages } from './next-steps.ts';

const buildGuardFile = (onControlPlaneLoss: string) => {
  const config = makeConfig({ policy: { approvers: ['role/approver'], onControlPlaneLoss } });
  const [node] = config.nodes;
  if (!node) throw new Error('no node');
  return buildNodeSteps(config, node, {}).guard;
};

test('with the policy ask, a guard’s file lists every other node as a peer', () => {
  expect(buildGuardFile('ask')).toMatchObject({
    node: amber,
    onControlPlaneLoss: 'ask',
    peers: {
      listen: '0.0.0.0:7946',
      keyFile: '/etc/baton/peer.pem',
      nodes: [{ node: birch, address: 'ADDRESS-OF-birch:7946', publicKey: 'BASE64' }],
    },
  });
  expect(buildGuardFile('stop')).not.toHaveProperty('peers');
});

test.for([
  ['insert-key', true],
  ['distinct-keys', false],
])('in mode %s, baton protect is advised only if it would work', ([mode, isAdvised]) => {
  const config = { ...makeConfig(), chain: { kind: 'polkadot', mode } };
  const path = { file: 'validators.yaml', stackName: 'baton', added: [amber, birch] };
  const stages = listStages(config, { ...path, isJoining: false, singleOperator: false });
  expect(JSON.stringify(stages).includes('baton protect')).toBe(isAdvised);
});
