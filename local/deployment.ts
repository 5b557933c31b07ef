import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { loadDefinition, type Definition } from './asl/definition.ts';
import {
  loadTemplate,
  resolveTemplate,
  type Resolved,
  type Resource,
  type Template,
} from './template/index.ts';
import { isTree, requireString, requireTree, type Tree } from './template/read.ts';

/**
 * What template.yaml deploys in one account and Region: functions with their variables and
 * timeouts, the workflow with its substitutions, documents and schedules. The local cloud runs
 * exactly this.
 */

export const account = '123456789012';
export const region = 'us-east-1';
export const stack = 'baton';

export interface DeployedFunction {
  readonly logicalId: string;
  readonly name: string;
  readonly arn: string;
  /** SAM's build properties, including the entry point in CodeUri. */
  readonly build: Tree;
  /** File stem of the built module, and its exported function. */
  readonly handler: readonly [string, string];
  readonly codeUri: string;
  readonly timeoutMs: number;
  readonly variables: Readonly<Record<string, string>>;
  /** The STS ARN of the function's sessions. */
  readonly principal: string;
}

export interface Schedule {
  readonly everyMs: number;
  readonly target: string;
  readonly input: unknown;
}

export interface Deployment {
  readonly resolved: Resolved;
  readonly functions: readonly DeployedFunction[];
  readonly definition: Definition;
  readonly stateMachineArn: string;
  readonly table: string;
  readonly custodyKey: string;
  readonly topicArn: string;
  /** Each document's name in SSM, and its content. */
  readonly documents: readonly { readonly name: string; readonly content: unknown }[];
  readonly schedules: readonly Schedule[];
}

const rates: Readonly<Record<string, number>> = {
  minute: 60_000,
  minutes: 60_000,
  hour: 3_600_000,
  hours: 3_600_000,
  day: 86_400_000,
  days: 86_400_000,
};

const listResources = (resolved: Resolved, type: string): [string, Resource][] =>
  Object.entries(resolved.resources).filter(([, resource]) => resource.Type === type);

const roleSession = (resolved: Resolved, roleArn: string, session: string): string =>
  `arn:${resolved.partition}:sts::${resolved.account}:assumed-role/${basename(roleArn)}/${session}`;

const toFunction = (
  resolved: Resolved,
  template: Template,
  [logicalId, { Properties: properties, Metadata }]: [string, Resource],
): DeployedFunction => {
  const name = requireString(`${logicalId}.FunctionName`, properties['FunctionName']);
  const [file = '', exported = ''] = requireString(
    `${logicalId}.Handler`,
    properties['Handler'],
  ).split('.');
  const variables = {
    ...requireTree(
      `${logicalId}.Environment`,
      requireTree(logicalId, properties['Environment'])['Variables'],
    ),
    // Read by lambda/bootstrap.mjs, which decides what the function can reach.
    ...(isTree(properties['VpcConfig']) && { LOCAL_IN_VPC: 'true' }),
  };
  return {
    logicalId,
    name,
    arn: resolved.attribute(logicalId, 'Arn'),
    build: isTree(Metadata['BuildProperties']) ? Metadata['BuildProperties'] : {},
    handler: [file, exported],
    codeUri: join(template.folder, requireString(`${logicalId}.CodeUri`, properties['CodeUri'])),
    timeoutMs: Number(properties['Timeout']) * 1_000,
    variables: Object.fromEntries(
      Object.entries(variables).map(([key, value]) => [
        key,
        requireString(`${logicalId} ${key}`, value),
      ]),
    ),
    principal: roleSession(resolved, requireString(`${logicalId}.Role`, properties['Role']), name),
  };
};

const toSchedule = ([id, { Properties: properties }]: [string, Resource]): Schedule => {
  const expression = requireString(id, properties['ScheduleExpression']);
  const [, count = '', unit = ''] = /^rate\((\d+) (\w+)\)$/.exec(expression) ?? [];
  const unitMs = rates[unit];
  if (unitMs === undefined) throw new Error(`${id}: ${expression} is no rate that can be run here`);
  const target = requireTree(id, properties['Target']);
  return {
    everyMs: Number(count) * unitMs,
    target: requireString(id, target['Arn']),
    input: JSON.parse(requireString(id, target['Input'])) as unknown,
  };
};

const readDefinition = (template: Template, properties: Tree): Definition => {
  const substitutions = Object.entries(
    requireTree('DefinitionSubstitutions', properties['DefinitionSubstitutions']),
  );
  return loadDefinition(
    readFileSync(
      join(template.folder, requireString('DefinitionUri', properties['DefinitionUri'])),
      'utf8',
    ),
    Object.fromEntries(substitutions.map(([key, value]) => [key, requireString(key, value)])),
  );
};

/** @param file template.yaml, or the one that `sam build` wrote. */
export const loadDeployment = (
  file: string,
  parameters: Readonly<Record<string, string>>,
): Deployment => {
  const template = loadTemplate(file);
  const resolved = resolveTemplate(template, { region, account, stack, parameters });
  const [workflow] = listResources(resolved, 'AWS::Serverless::StateMachine');
  if (!workflow) throw new Error(`${file} holds no state machine`);
  return {
    resolved,
    functions: listResources(resolved, 'AWS::Serverless::Function').map((entry) =>
      toFunction(resolved, template, entry),
    ),
    definition: readDefinition(template, workflow[1].Properties),
    stateMachineArn: resolved.ref(workflow[0]),
    table: resolved.ref('LeaseTable'),
    custodyKey: resolved.attribute('CustodyKey', 'Arn'),
    topicArn: resolved.ref('Topic'),
    documents: listResources(resolved, 'AWS::SSM::Document').map(
      ([id, { Properties: properties }]) => ({
        name: requireString(id, properties['Name']),
        content: properties['Content'],
      }),
    ),
    schedules: listResources(resolved, 'AWS::Scheduler::Schedule').map(toSchedule),
  };
};

export interface Bundle {
  readonly name: string;
  readonly file: string;
  readonly bytes: number;
}

/** A deployment with the bundles of its functions. */
export interface Artifacts {
  readonly deployment: Deployment;
  readonly bundles: readonly Bundle[];
}
