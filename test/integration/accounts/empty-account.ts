import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSessionRole } from '../../../core/config/roles.ts';
import { loadSamBuild } from '../../../infra/build/artifacts.ts';
import { type Caller, type Service, ServiceError, getText } from '../../../local/aws/server.ts';
import { findResourcesByType } from '../../../local/aws/sites.ts';
import { executionPolls, stackPolls, throttlePolls } from '../../../local/aws/throttle.ts';
import { type Cloud, operatorArns, startCloud } from '../../../local/cloud.ts';
import { account, loadDeployment, region } from '../../../local/deployment.ts';
import type { LocalMachine } from '../../../local/machines.ts';
import { runSchedules } from '../../../local/schedules.ts';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { People } from '../../infra/iam/people.ts';
import { PolicyEnforcer } from '../../infra/iam/policy-enforcer.ts';
import { collectPolicies } from '../../infra/iam/stack.ts';
import { CloudFormation, samBucket } from './cloudformation.ts';
import { administratorSet, findPermissionSet } from './identity-center.ts';
import { Inventory } from './inventory.ts';
import { findLogGroupFailure } from './log-groups.ts';
import { createMfaService, setUpProfiles, signInAs } from './profiles.ts';
import { startS3 } from './s3.ts';

/**
 * The local cloud, plus every service that an administrator's commands call. CloudFormation has no
 * stack until `sam deploy` runs. The functions come from the ejected folder. A deployment
 * updates their settings DryRun and SingleOperator, the roles, the workflow and the schedules.
 */

export const otherAccount = '022222222222';
const administrator = (accountId: string): string =>
  `arn:aws:sts::${accountId}:assumed-role/administrator/dana`;

const createAliasService = (cloud: () => Cloud, aliases: Set<string>): Service => ({
  target: 'LambdaAliases',
  actionAt: (path) =>
    /^\/2015-03-31\/functions\/[\w-]+\/(versions|aliases(\/stable)?)$/.exec(path)?.[1],
  handle: async (action, input) => {
    const name = getText(input, 'path').split('/')[3] ?? '';
    if (action === 'versions') return { body: { Version: '1' } };
    if (action !== 'aliases' && !aliases.has(name)) {
      throw new ServiceError('ResourceNotFoundException', 'Alias not found');
    }
    cloud().lambda.alias(name, 'stable');
    aliases.add(name);
    return { body: {} };
  },
});

export const credentialsFile = (cloud: Cloud, profiles: Record<string, string>): string =>
  Object.entries(profiles)
    .map(
      ([name, arn]) =>
        `[${name}]\naws_access_key_id=${cloud.credentials(arn).accessKeyId}\naws_secret_access_key=local\n`,
    )
    .join('');

export interface AccountOptions {
  readonly singleOperator?: boolean;
  /** Runs every schedule at its own rate. By default only Watch runs, and more often. */
  readonly allSchedules?: boolean;
}

export const startEmptyAccount = async (
  dir: string,
  ejected: string,
  getMachine: (id: string) => LocalMachine | undefined,
  options: AccountOptions = {},
) => {
  const template = join(ejected, 'template.yaml');
  const artifacts = loadSamBuild(template, options);
  let schedules = new AbortController();
  let allStarted: Promise<void> | undefined;
  const cloudFormation: CloudFormation = new CloudFormation({
    uploaded: (url, parameters) => {
      if (!s3.objects.has(new URL(url).pathname)) {
        throw new ServiceError('ValidationError', 'S3 error: no such key');
      }
      const { resolved } = loadDeployment(template, parameters);
      return {
        ...resolved,
        outputs: { ...resolved.outputs, ApprovalsUrl: { Value: cloud.approvalsUrl } },
      };
    },
    readUploaded: (url) => s3.objects.get(new URL(url).pathname)?.toString(),
    findFailure: findLogGroupFailure,
    onDeployed: ({ stack, parameters: { CanaryValidators, DryRun, SingleOperator } }) => {
      if (stack !== 'baton') return;
      const next = loadDeployment(template, { CanaryValidators: String(CanaryValidators) });
      Object.assign(artifacts.deployment.definition, next.definition);
      const isAlone = options.singleOperator === true || SingleOperator === 'true';
      if (isAlone !== artifacts.deployment.resolved.conditions['OnePerson']) {
        const { resolved } = loadSamBuild(template, { singleOperator: isAlone }).deployment;
        Object.assign(artifacts.deployment, { resolved });
        for (const judge of [court, people]) judge.redeploy(collectPolicies(resolved));
      }
      for (const { name } of artifacts.deployment.functions) {
        cloud.lambda.setVariables(name, {
          BATON_DRY_RUN: String(DryRun),
          BATON_SINGLE_OPERATOR: String(isAlone),
        });
      }
      if (options.allSchedules) {
        allStarted ??= cloud.startSchedules();
        return;
      }
      schedules.abort();
      schedules = new AbortController();
      const watchers = next.schedules
        .filter(({ target }) => target.includes('-watch'))
        .map((schedule) => ({ ...schedule, everyMs: 20_000 }));
      void runSchedules({ ...next, schedules: watchers }, cloud.lambda, clock, schedules.signal);
    },
  });
  const stacks = () => cloudFormation.live().filter(({ stack }) => stack !== 'baton');
  const s3 = await startS3(
    (name) =>
      name === samBucket || findResourcesByType(cloudFormation.live(), 'AWS::S3::Bucket').has(name),
  );
  const inventory = new Inventory(stacks);
  const getRecord = (id: string) => inventory.records.get(id);
  const court = new PolicyEnforcer(
    collectPolicies(artifacts.deployment.resolved),
    artifacts.deployment,
    {
      stacks,
      getRecord,
      attached: (role) => inventory.attached.get(role) ?? [],
      findOther: (arn) => findPermissionSet(people, arn),
    },
  );
  const people = new People(collectPolicies(artifacts.deployment.resolved));
  /** Every administrator has the rights of the administrator's role. */
  const toJudgedArn = (arn: string): string =>
    people.find(arn)?.isAdministrator || parseSessionRole(arn) === administratorSet
      ? administrator(account)
      : arn;
  const aliases = new Set<string>();
  const isOperator = ({ arn }: Caller): boolean =>
    !artifacts.deployment.functions.some(({ principal }) => principal === arn);
  const cloud: Cloud = await startCloud({
    dir,
    clock,
    artifacts,
    stacks,
    machines: { get: (id) => getRecord(id) && getMachine(id), getRecord },
    onCall: (call) => {
      const isSts = call.target === '2011-06-15';
      const judged = { ...call, caller: { ...call.caller, arn: toJudgedArn(call.caller.arn) } };
      if (people.handles(isSts ? call : judged)) return people.authorize(call);
      return court.authorize(judged);
    },
    mayPost: async (arn, path) => {
      const judged = toJudgedArn(arn);
      return !judged.includes(':user/') && court.mayPost(judged, path);
    },
    extend: (own) => [
      ...own.map((service) => throttlePolls(service, executionPolls, isOperator)),
      ...inventory.services([createMfaService(people, own), ...own]),
      // The SAM CLI deploys the home stack, and its retries are not Baton's to test.
      throttlePolls(cloudFormation, stackPolls, (_, { StackName }) => StackName !== 'baton'),
      createAliasService(() => cloud, aliases),
    ],
  });
  const administrators = { default: administrator(account), other: administrator(otherAccount) };
  writeFileSync(
    join(dir, 'credentials'),
    credentialsFile(cloud, { ...operatorArns, ...administrators }),
  );
  const endpoints = {
    ...cloud.endpoints,
    AWS_ENDPOINT_URL: cloud.endpoints['AWS_ENDPOINT_URL_STS'] ?? '',
    AWS_ENDPOINT_URL_S3: s3.url,
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  return {
    cloud,
    cloudFormation,
    inventory,
    s3,
    court,
    people,
    /** Creates the users and profiles of docs/guides/people.md, for two people or for one alone. */
    setUpProfiles: () =>
      setUpProfiles(people, options.singleOperator ? 'alone' : 'two', {
        dir,
        issueKey: (arn) => cloud.credentials(arn),
        administrator: credentialsFile(cloud, administrators),
      }),
    /**
     * Gives an IAM user an MFA device and a default access key. Anyone but an administrator joins
     * the stack's groups, as in docs/guides/people.md, and has no other right.
     */
    signInAs: (user: string, { administrator: isAdministrator = false } = {}) =>
      signInAs(people, user, {
        dir,
        issueKey: (arn) => cloud.credentials(arn),
        isAdministrator,
        others: isAdministrator ? credentialsFile(cloud, { other: administrators.other }) : '',
      }),
    aliases,
    endpoints,
    env: {
      ...endpoints,
      AWS_DEFAULT_REGION: region,
      AWS_SHARED_CREDENTIALS_FILE: join(dir, 'credentials'),
      AWS_CONFIG_FILE: join(dir, 'config'),
    },
    close: async () => {
      schedules.abort();
      await Promise.all([cloud.close(), s3.close()]);
    },
  };
};
