import { finding, isTree, treeAt, walk, type Finding, type Tree } from './finding.ts';

/**
 * Baton's own template rules, which no linter has. Each takes the unresolved template, with
 * intrinsic functions in long form.
 */

type Rule = (template: Tree) => Finding[];

const findResources = (template: Tree, ...types: readonly string[]): [string, Tree][] =>
  Object.entries(treeAt(template, 'Resources')).filter(
    (entry): entry is [string, Tree] =>
      isTree(entry[1]) && (types.length === 0 || types.includes(String(entry[1]['Type']))),
  );
const findProperties = (template: Tree, ...types: readonly string[]): [string, Tree][] =>
  findResources(template, ...types).map(([id, resource]) => [id, treeAt(resource, 'Properties')]);

/** A function URL would bypass the endpoint that identifies operators. */
const functionUrl: Rule = (template) => [
  ...findResources(template, 'AWS::Lambda::Url').map(([id]) =>
    finding('FunctionUrl', id, 'a function has no URL of its own'),
  ),
  ...findProperties(template, 'AWS::Serverless::Function')
    .filter(([, { FunctionUrlConfig: url }]) => url !== undefined)
    .map(([id]) => finding('FunctionUrl', id, 'a function has no URL of its own')),
];

const authNames = ['AuthType', 'AuthorizationType', 'Authorizer', 'DefaultAuthorizer'];
/**
 * Slack signs requests with its own secret and cannot use IAM. `functions/operators/slack.ts`
 * verifies that signature before it parses anything.
 */
const slackAuthorizerPath = 'SlackFunction.Events.Post.Auth.Authorizer';
const noAuth: Rule = (template) => {
  const found: Finding[] = [];
  walk(treeAt(template, 'Resources'), (value, path) => {
    const at = path.filter((step) => step !== 'Properties').join('.');
    if (
      authNames.includes(path.at(-1) ?? '') &&
      String(value).toUpperCase() === 'NONE' &&
      at !== slackAuthorizerPath
    ) {
      found.push(finding('AuthNone', at, 'every caller must be known'));
    }
  });
  for (const [id, properties] of findProperties(
    template,
    'AWS::Serverless::HttpApi',
    'AWS::Serverless::Api',
  )) {
    if (treeAt(properties, 'Auth')['DefaultAuthorizer'] !== 'AWS_IAM') {
      found.push(
        finding(
          'AuthNotIam',
          id,
          'DefaultAuthorizer must be AWS_IAM, so that IAM identifies the approver',
        ),
      );
    }
  }
  return found;
};

const openPermission: Rule = (template) =>
  findProperties(template, 'AWS::Lambda::Permission').flatMap(
    ([id, { Principal: principal, SourceArn: source }]) => [
      ...(principal === '*' ? [finding('PermissionOpen', id, 'name the principal')] : []),
      ...(source === undefined
        ? [
            finding(
              'PermissionWithoutSource',
              id,
              'give SourceArn: the service could be sent by any account',
            ),
          ]
        : []),
    ],
  );

const throttled: Rule = (template) =>
  findProperties(template, 'AWS::Serverless::HttpApi', 'AWS::ApiGatewayV2::Stage').flatMap(
    ([id, properties]) => {
      const { ThrottlingRateLimit: rate, ThrottlingBurstLimit: burst } = treeAt(
        properties,
        'DefaultRouteSettings',
      );
      return [
        ...(rate === undefined || burst === undefined
          ? [finding('ApiNotThrottled', id, 'give ThrottlingRateLimit and ThrottlingBurstLimit')]
          : []),
        ...(properties['AccessLogSettings'] === undefined
          ? [finding('ApiNotLogged', id, 'give AccessLogSettings')]
          : []),
      ];
    },
  );

const logs: Rule = (template) => [
  ...findProperties(template, 'AWS::Logs::LogGroup').flatMap(
    ([id, { RetentionInDays: days, KmsKeyId: key }]) => [
      ...(days === undefined ? [finding('LogsKeptForever', id, 'give RetentionInDays')] : []),
      ...(key === undefined ? [finding('LogsWithoutKey', id, 'give KmsKeyId')] : []),
    ],
  ),
  // Without a declared log group, a function creates one that never expires and outlives the stack.
  ...findProperties(template, 'AWS::Serverless::Function', 'AWS::Lambda::Function')
    .filter(([, properties]) => treeAt(properties, 'LoggingConfig')['LogGroup'] === undefined)
    .map(([id]) => finding('FunctionWithoutLogGroup', id, 'give LoggingConfig.LogGroup')),
];

const explicit: Rule = (template) => {
  const globals = treeAt(template, 'Globals', 'Function');
  return findProperties(template, 'AWS::Serverless::Function', 'AWS::Lambda::Function').flatMap(
    ([id, own]) =>
      ['Timeout', 'MemorySize', 'Role']
        .filter((key) => (own[key] ?? globals[key]) === undefined)
        .map((key) =>
          finding(`FunctionWithout${key}`, id, `give ${key}: the default fits nothing here`),
        ),
  );
};

const secretText =
  /AKIA[0-9A-Z]{16}|-----BEGIN [A-Z ]*PRIVATE KEY|xox[abprs]-|hooks\.slack\.com\/services\/T|gh[pousr]_[A-Za-z0-9]{36}/;
const secretName = /(password|passwd|secret|apikey|api_key|privatekey|private_key|mnemonic)$/i;
const secrets: Rule = (template) => {
  const found: Finding[] = [];
  walk(template, (value, path) => {
    if (typeof value !== 'string' && typeof value !== 'number') return;
    const named = secretName.test(path.at(-1) ?? '') && !String(value).startsWith('{{resolve:');
    if (named || secretText.test(String(value))) {
      found.push(
        finding('SecretInline', path.join('.'), 'keep it in Secrets Manager and resolve it'),
      );
    }
  });
  for (const [name, parameter] of Object.entries(treeAt(template, 'Parameters'))) {
    if (treeAt(parameter)['NoEcho'] !== undefined && treeAt(parameter)['Default'] !== undefined) {
      found.push(
        finding('SecretInline', `Parameters.${name}`, 'a hidden parameter has no default'),
      );
    }
  }
  return found;
};

const retainedTypes = ['AWS::DynamoDB::GlobalTable', 'AWS::DynamoDB::Table', 'AWS::KMS::Key'];
const retained: Rule = (template) => {
  const found = findResources(template, ...retainedTypes).flatMap(([id, resource]) =>
    Object.entries({
      DeletionPolicy: ['Retain', 'RetainExceptOnCreate'],
      UpdateReplacePolicy: ['Retain'],
    })
      .filter(([key, wanted]) => !wanted.includes(String(resource[key])))
      .map(([key]) =>
        finding(
          'NotRetained',
          `${id}.${key}`,
          'Retain: with it go the leases, or the only way to open the sealed keys',
        ),
      ),
  );
  // Without this check, the rule would pass for a template that has no such resources.
  const ids = findResources(template, ...retainedTypes).map(([id]) => id);
  return [
    ...found,
    ...['LeaseTable', 'TableKey', 'CustodyKey']
      .filter((id) => !ids.includes(id))
      .map((id) => finding('Absent', id, 'the stack must have it')),
  ];
};

/**
 * The rollback of a failed first deployment deletes every resource that is not `Retain`. It cannot
 * delete a protected one, and must leave that resource's key too.
 */
const rollsBack: Rule = (template) => {
  const keys = findResources(template, 'AWS::KMS::Key').map(([id]) => id);
  return findResources(template)
    .map(([id, resource]) => ({ id, text: JSON.stringify(resource) }))
    .filter(({ text }) => /"DeletionProtection(Enabled)?":(?!false)/.test(text))
    .flatMap(({ id, text }) => [id, ...keys.filter((key) => text.includes(`"${key}`))])
    .filter((id) => treeAt(template, 'Resources', id)['DeletionPolicy'] === 'RetainExceptOnCreate')
    .map((id) =>
      finding(
        'RollbackFails',
        id,
        'use Retain for a resource with deletion protection and its key',
      ),
    );
};

/**
 * Table settings under which a conditional write could be evaluated differently in different
 * Regions, which would break the lease.
 */
const lockable: Rule = (template) =>
  findProperties(template, 'AWS::DynamoDB::GlobalTable', 'AWS::DynamoDB::Table').flatMap(
    ([id, properties]) => [
      ...['TimeToLiveSpecification', 'LocalSecondaryIndexes']
        .filter((key) => properties[key] !== undefined)
        .map((key) =>
          finding(
            'TableNotLockable',
            `${id}.${key}`,
            'a strongly consistent table over three Regions has none',
          ),
        ),
      ...(Array.isArray(properties['Replicas']) &&
      properties['Replicas'].length > 1 &&
      properties['MultiRegionConsistency'] === undefined
        ? [
            finding(
              'TableNotLockable',
              `${id}.MultiRegionConsistency`,
              'last-writer-wins replicas are no lock',
            ),
          ]
        : []),
    ],
  );

const safeDefaults: Rule = (template) => [
  ...['DryRun', 'ApprovalRequired']
    .filter((name) => treeAt(template, 'Parameters', name)['Default'] !== 'true')
    .map((name) =>
      finding(
        'UnsafeDefault',
        `Parameters.${name}`,
        "its default is 'true': a new stack moves nothing and requires approval",
      ),
    ),
  ...(treeAt(template, 'Parameters', 'SlackEnabled')['Default'] === 'false'
    ? []
    : [
        finding(
          'UnsafeDefault',
          'Parameters.SlackEnabled',
          "its default is 'false': a fresh stack has no route that IAM does not guard",
        ),
      ]),
  ...(treeAt(template, 'Parameters', 'RelayEnabled')['Default'] === 'false'
    ? []
    : [
        finding(
          'UnsafeDefault',
          'Parameters.RelayEnabled',
          "its default is 'false': a new stack sends nothing outside the account except through the topic",
        ),
      ]),
  ...(treeAt(template, 'Parameters', 'DrillsEnabled')['Default'] === 'false'
    ? []
    : [
        finding(
          'UnsafeDefault',
          'Parameters.DrillsEnabled',
          "its default is 'false': a fresh stack starts nothing by a schedule",
        ),
      ]),
];

const bounds = ['AllowedPattern', 'AllowedValues', 'MinValue', 'MinLength'];
const described: Rule = (template) => [
  ...Object.entries(treeAt(template, 'Parameters')).flatMap(([name, parameter]) => {
    const declared = treeAt(parameter);
    const limited =
      bounds.some((key) => declared[key] !== undefined) &&
      !(declared['MinValue'] !== undefined && declared['MaxValue'] === undefined);
    return [
      ...(typeof declared['Description'] === 'string'
        ? []
        : [finding('ParameterUndescribed', `Parameters.${name}`, 'give a Description')]),
      ...(limited
        ? []
        : [
            finding(
              'ParameterUnbounded',
              `Parameters.${name}`,
              'give AllowedPattern, AllowedValues, or MinValue and MaxValue',
            ),
          ]),
    ];
  }),
  ...Object.entries(treeAt(template, 'Outputs'))
    .filter(([, output]) => typeof treeAt(output)['Description'] !== 'string')
    .map(([name]) => finding('OutputUndescribed', `Outputs.${name}`, 'give a Description')),
];

const maxEntries = { Parameters: 200, Mappings: 200, Resources: 500, Outputs: 200 };
const maxDescriptionBytes = { Template: 1_024, Parameters: 4_000, Outputs: 1_024 };

/** CloudFormation's quotas for a template. */
const withinQuotas: Rule = (template) => {
  const checkDescription = (at: string, owner: unknown, maxBytes: number): Finding[] =>
    Buffer.byteLength(String(treeAt(owner)['Description'])) > maxBytes
      ? [finding('DescriptionTooLong', at, `CloudFormation allows ${maxBytes} bytes`)]
      : [];
  return [
    ...Object.entries(maxEntries)
      .filter(([section, max]) => Object.keys(treeAt(template, section)).length > max)
      .map(([section, max]) => finding('TooMany', section, `CloudFormation allows ${max}`)),
    ...checkDescription('Template', template, maxDescriptionBytes.Template),
    ...(['Parameters', 'Outputs'] as const).flatMap((section) =>
      Object.entries(treeAt(template, section)).flatMap(([name, entry]) =>
        checkDescription(`${section}.${name}`, entry, maxDescriptionBytes[section]),
      ),
    ),
  ];
};

const rules: readonly Rule[] = [
  functionUrl,
  noAuth,
  openPermission,
  throttled,
  logs,
  explicit,
  secrets,
  retained,
  rollsBack,
  lockable,
  safeDefaults,
  described,
  withinQuotas,
];

export const ruleFindings = (template: Tree): Finding[] => rules.flatMap((rule) => rule(template));
