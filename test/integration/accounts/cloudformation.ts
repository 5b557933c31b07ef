import { isDeepStrictEqual } from 'node:util';
import { systemClock } from '../../../adapters/os/clock.ts';
import type { Clock } from '../../../core/safety/time.ts';
import { type Site, siteName } from '../../../core/config/site.ts';
import { type Caller, type Service, ServiceError, getText } from '../../../local/aws/server.ts';
import { getCallSite } from '../../../local/aws/sites.ts';
import type { Resolved } from '../../../local/template/index.ts';
import { resolveText } from '../../infra/iam/other-stacks.ts';
import { xml } from './xml.ts';

/**
 * A fake CloudFormation for every site, used by Baton and the SAM CLI. An update takes a moment,
 * during which the stack refuses other updates.
 */

type Input = Record<string, unknown>;

interface Version {
  readonly body: string;
  readonly resolved: Resolved;
}

/** The fields of the event of a resource that could not be created. */
export interface Failure {
  readonly LogicalResourceId: string;
  readonly ResourceType: string;
  readonly ResourceStatusReason: string;
}

interface Deployed extends Version {
  readonly failure?: Failure | undefined;
  readonly status: string;
  readonly atMs: number;
}

interface Hooks {
  /** Resolves a template that the SAM CLI has uploaded to this URL. */
  readonly uploaded: (url: string, parameters: Record<string, string>) => Resolved;
  /** The text of that template. */
  readonly readUploaded?: (url: string) => string | undefined;
  /** Finds a resource of a new stack that AWS would refuse to create. */
  readonly findFailure?: (resolved: Resolved) => Promise<Failure | undefined>;
  readonly onDeployed: (resolved: Resolved) => void;
}

export const samBucket = 'aws-sam-cli-managed-default-samclisourcebucket-1';
const samStack = {
  StackName: 'aws-sam-cli-managed-default',
  StackStatus: 'CREATE_COMPLETE',
  Tags: [{ Key: 'ManagedStackSource', Value: 'AwsSamCli' }],
  Outputs: [{ OutputKey: 'SourceBucket', OutputValue: samBucket }],
};
const quotaFailure: Failure = {
  LogicalResourceId: 'NodeRole',
  ResourceType: 'AWS::IAM::Role',
  ResourceStatusReason: 'Cannot exceed quota for RolesPerAccount: 1000',
};
const busyMs = 300;
const invalid = (message: string) => new ServiceError('ValidationError', message);
const listParameters = ({ resolved }: Version) =>
  Object.entries(resolved.parameters).map(([ParameterKey, value]) => ({
    ParameterKey,
    ParameterValue: String(value),
  }));

export class CloudFormation implements Service {
  readonly target = '2010-05-15';
  readonly stacks = new Map<string, Deployed>();
  /** The next stack whose name contains this text is rolled back. */
  failing: string | null = null;
  readonly #hooks: Hooks | undefined;
  #changeSet: Version | null = null;

  readonly #clock: Clock;

  constructor(hooks?: Hooks, clock: Clock = systemClock) {
    this.#hooks = hooks;
    this.#clock = clock;
  }

  #getStatus({ status, atMs }: Deployed): string {
    const isBusy = this.#clock.epochMs() < atMs + busyMs;
    return isBusy ? status.replace('COMPLETE', 'IN_PROGRESS') : status;
  }

  live(): Resolved[] {
    return [...this.stacks.values()]
      .filter(({ status }) => status !== 'ROLLBACK_COMPLETE')
      .map(({ resolved }) => resolved);
  }

  /** Null when nothing would change. */
  #next(site: Site, input: Input, before: Deployed | undefined): Version | null {
    if (before && !/^(CREATE|UPDATE)_COMPLETE/.test(this.#getStatus(before))) {
      throw invalid(`Stack is in ${this.#getStatus(before)} state and can not be updated.`);
    }
    if (!Object.values(input).includes('CAPABILITY_NAMED_IAM')) {
      throw new ServiceError('InsufficientCapabilitiesException', 'CAPABILITY_NAMED_IAM');
    }
    const parameters: Record<string, string> = {};
    for (const field of Object.keys(input).filter((key) => key.endsWith('.ParameterKey'))) {
      const key = getText(input, field);
      const beside = (name: string) =>
        input[field.replace('ParameterKey', name)] as string | undefined;
      const value =
        beside('UsePreviousValue') === 'true'
          ? before?.resolved.parameters[key]
          : beside('ParameterValue');
      if (value === undefined) throw invalid(`ParameterValue for ParameterKey ${key} is required`);
      parameters[key] = String(value);
    }
    const body =
      getText(input, 'TemplateBody') || getText(input, 'TemplateURL') || (before?.body ?? '');
    if (Buffer.byteLength(body) > 51_200) {
      throw invalid('templateBody must have length less than or equal to 51200');
    }
    const resolved =
      body.startsWith('http') && this.#hooks
        ? this.#hooks.uploaded(body, parameters)
        : resolveText(body, site, getText(input, 'StackName'), parameters);
    return body === before?.body &&
      isDeepStrictEqual(resolved.parameters, before.resolved.parameters)
      ? null
      : { body, resolved };
  }

  async #deploy(key: string, version: Version | null): Promise<object> {
    if (!version) throw invalid('No updates are to be performed.');
    const isNew = !this.stacks.has(key);
    let failure = isNew ? await this.#hooks?.findFailure?.(version.resolved) : undefined;
    if (this.failing !== null && key.includes(this.failing)) {
      failure = quotaFailure;
      this.failing = null;
    }
    const completed = isNew ? 'CREATE_COMPLETE' : 'UPDATE_COMPLETE';
    const status = failure ? 'ROLLBACK_COMPLETE' : completed;
    this.stacks.set(key, { ...version, status, failure, atMs: this.#clock.epochMs() });
    this.#hooks?.onDeployed(version.resolved);
    return { StackId: key };
  }

  #describeStack(action: string, key: string, found: Deployed): object {
    const { stack: StackName, outputs } = found.resolved;
    if (action === 'GetTemplateSummary') return { Parameters: listParameters(found) };
    if (action === 'GetTemplate') {
      const { body } = found;
      return { TemplateBody: body.startsWith('http') ? this.#hooks?.readUploaded?.(body) : body };
    }
    if (action === 'DescribeStacks') {
      const Outputs = Object.entries(found.failure ? {} : outputs).map(
        ([OutputKey, { Value }]) => ({
          OutputKey,
          OutputValue: Value,
        }),
      );
      return {
        Stacks: [
          {
            StackName,
            StackStatus: this.#getStatus(found),
            EnableTerminationProtection: 'false',
            Parameters: listParameters(found),
            Outputs,
          },
        ],
      };
    }
    if (action !== 'DescribeStackEvents') {
      throw new ServiceError('InvalidAction', `${action} is not served here`);
    }
    const event = {
      EventId: String(found.atMs),
      StackId: key,
      StackName,
      PhysicalResourceId: key,
      Timestamp: new Date(found.atMs).toISOString(),
    };
    const failures = (
      found.failure
        ? [{ ...found.failure, ResourceStatusReason: 'Resource creation cancelled' }, found.failure]
        : []
    ).map((failure) => ({ ...event, ...failure, ResourceStatus: 'CREATE_FAILED' }));
    const end = {
      ...event,
      LogicalResourceId: StackName,
      ResourceType: 'AWS::CloudFormation::Stack',
      ResourceStatus: found.status,
    };
    return { StackEvents: [end, ...failures] };
  }

  async handle(action: string, input: Input, caller: Caller): Promise<string> {
    const site = getCallSite(caller);
    const name = getText(input, 'StackName');
    const key = `${siteName(site)}/${name}`;
    const found = this.stacks.get(key);
    if (name === samStack.StackName) return xml({ Stacks: [samStack] });
    if (action === 'CreateChangeSet') {
      this.#changeSet = this.#next(site, input, found);
      return xml({ Id: 'change-set', StackId: key });
    }
    if (action === 'DescribeChangeSet') {
      return xml(
        this.#changeSet
          ? { Status: 'CREATE_COMPLETE', Changes: [] }
          : { Status: 'FAILED', StatusReason: 'No updates are to be performed.' },
      );
    }
    if (action === 'ExecuteChangeSet') return xml(await this.#deploy(key, this.#changeSet));
    if (action === 'CreateStack') {
      if (found) throw new ServiceError('AlreadyExistsException', `Stack [${name}] already exists`);
      return xml(await this.#deploy(key, this.#next(site, input, undefined)));
    }
    if (!found) {
      if (action === 'DescribeStackEvents' && this.#changeSet) {
        return xml({ StackEvents: [{ Timestamp: new Date(0).toISOString() }] });
      }
      throw invalid(`Stack with id ${name} does not exist`);
    }
    if (action === 'UpdateStack')
      return xml(await this.#deploy(key, this.#next(site, input, found)));
    if (action !== 'DeleteStack') return xml(this.#describeStack(action, key, found));
    this.stacks.delete(key);
    return '';
  }
}
