import { lookup } from 'node:dns/promises';
import { CloudFormationClient, DescribeStacksCommand } from '@aws-sdk/client-cloudformation';
import { requestLimits } from '../../../adapters/aws/clients.ts';
import type { StackNetwork } from './vantage-reach.ts';

const readHasSubnets = async (stack: string): Promise<boolean> => {
  const client = new CloudFormationClient(requestLimits(5_000));
  const { Stacks = [] } = await client.send(new DescribeStacksCommand({ StackName: stack }));
  const subnets = Stacks[0]?.Parameters?.find((item) => item.ParameterKey === 'VantageSubnetIds');
  return Boolean(subnets?.ParameterValue);
};

export const resolveHost = async (host: string): Promise<string[]> =>
  (await lookup(host, { all: true })).map(({ address }) => address);

/** Makes each query once, because the validators of a fleet share their vantages. */
export const createStackNetwork = (stack: string): StackNetwork => {
  let hasSubnets: Promise<boolean> | undefined;
  const addresses = new Map<string, Promise<string[]>>();
  return {
    hasSubnets: () => (hasSubnets ??= readHasSubnets(stack)),
    resolve: (host) => {
      const found = addresses.get(host) ?? resolveHost(host);
      addresses.set(host, found);
      return found;
    },
  };
};
