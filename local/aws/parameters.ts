import { account, region, type Deployment } from '../deployment.ts';
import { requireString, requireTree } from '../template/read.ts';
import type { SecureParameter } from './ssm.ts';

/** Derives from the template who may read a parameter. */

const toList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [value]);

/**
 * The STS session ARNs of the functions whose role may perform `action` on exactly this resource.
 */
export const findAllowedPrincipals = (
  { resolved, functions }: Deployment,
  action: string,
  resource: string,
): readonly string[] => {
  const roles = Object.entries(resolved.resources).filter(
    ([, { Type, Properties: properties }]) =>
      Type === 'AWS::IAM::Role' &&
      toList(properties['Policies'] ?? [])
        .flatMap((policy) =>
          toList(
            requireTree('PolicyDocument', requireTree('Policies', policy)['PolicyDocument'])[
              'Statement'
            ],
          ),
        )
        .some((statement) => {
          const { Effect, Action, Resource: resources } = requireTree('Statement', statement);
          return (
            Effect === 'Allow' &&
            toList(Action).includes(action) &&
            toList(resources).includes(resource)
          );
        }),
  );
  const arns = roles.map(([id]) => resolved.attribute(id, 'Arn'));
  return functions
    .filter(({ logicalId }) =>
      arns.includes(
        requireString(`${logicalId}.Role`, resolved.resources[logicalId]?.Properties['Role']),
      ),
    )
    .map(({ principal }) => principal);
};

/** A parameter that only the principals allowed by the template can read. */
export const createSecureParameter = (
  deployment: Deployment,
  name: string,
  value: string,
): SecureParameter => ({
  name,
  value,
  key: deployment.resolved.ref('SecretsKeyAlias'),
  readers: findAllowedPrincipals(
    deployment,
    'ssm:GetParameter',
    `arn:${deployment.resolved.partition}:ssm:${region}:${account}:parameter${name}`,
  ),
});
