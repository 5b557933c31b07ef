import { dirname, join } from 'node:path';
import { getChain } from '../../chains/registry.ts';
import type { NodeConfig, ValidatorConfig } from '../../core/config/config.ts';
import { hasId, hasPrincipal } from '../../core/config/draft.ts';
import { version } from '../../adapters/os/installation.ts';

/** The steps that remain after `baton init` before this validator can be failed over. */

/** What a guard must know about the deployed stack. */
export interface GuardStack {
  readonly region: string;
  readonly table: string;
  readonly keyId: string;
}

/**
 * Each node's guard file is kept beside validators.yaml, under the name that it has on the node.
 */
export const guardFilePath = (out: string, validator: string, node: string): string =>
  join(dirname(out), 'guards', node, `${validator}.json`);

export interface Install {
  readonly stack?: GuardStack | undefined;
  readonly unit?: string | undefined;
  readonly socket?: string | undefined;
}

export interface NodeSteps {
  readonly node: string;
  /** The name of its IAM role or user. Empty until `baton node add` has created it. */
  readonly role: string;
  /** The role's tags, which determine the table items that this node may read and write. */
  readonly tags: Readonly<Record<string, string>>;
  /**
   * The leading keys that its policies then allow: the lease (read), or the arbiter (write) and its
   * membership (read), and its own report (write).
   */
  readonly keys: readonly string[];
  /** The stack outputs that name the policies to attach. */
  readonly policies: readonly string[];
  /** The guard’s configuration, /etc/baton/VALIDATOR.json. */
  readonly guard: Readonly<Record<string, unknown>>;
  /** The command line of guard/install.sh. */
  readonly install: string;
}

const parseRoleName = (principal: string): string => {
  const [, ...names] = principal.split('/');
  return (principal.includes(':assumed-role/') ? names[0] : names.at(-1)) ?? '';
};

/**
 * With the policy `ask`: this guard's listen address, and every other node. docs/active-active.md
 * shows how to create the keys.
 */
const buildPeersConfig = (
  { nodes, policy }: ValidatorConfig,
  id: string,
): Record<string, unknown> =>
  policy.onControlPlaneLoss === 'ask'
    ? {
        peers: {
          listen: '0.0.0.0:7946',
          keyFile: '/etc/baton/peer.pem',
          nodes: nodes
            .filter((other) => other.id !== id)
            .map(({ id: node, name }) => ({
              node: hasId({ id: node }) ? node : `ID-OF-${name}`,
              address: `ADDRESS-OF-${name}:7946`,
              publicKey: 'BASE64',
            })),
        },
      }
    : {};

/** The stack outputs that name the policies of this validator's nodes. */
export const listPolicyOutputs = ({ custody, kmsKey }: ValidatorConfig): string[] => [
  'NodePolicyArn',
  ...(custody === 'gate' ? ['GateNodePolicyArn'] : []),
  ...(kmsKey === undefined ? [] : ['SigningNodePolicyArn']),
];

export const buildNodeSteps = (
  config: ValidatorConfig,
  node: NodeConfig,
  install: Install,
): NodeSteps => {
  const id = hasId(node) ? node.id : '';
  const { unit = 'NAME.service' } = install;
  const { setup, getSocketPath } = getChain(config);
  const activeActive = config.custody === 'gate';
  const guardChain = setup.node(config.chain, install);
  const socket = getSocketPath ? ` --socket ${install.socket ?? '/run/NAME/privval.sock'}` : '';
  return {
    node: node.name,
    role: hasPrincipal(node) ? parseRoleName(node.principal) : '',
    tags: { 'baton-node': id, 'baton-validator': config.id },
    keys: [
      ...(activeActive
        ? [`arbiter#${config.id}`, `member#${config.id}#${id}`]
        : [`lease#${config.id}`]),
      `node#${config.id}#${id}`,
    ],
    policies: listPolicyOutputs(config),
    guard: {
      validator: config.id,
      node: id,
      table: 'LeaseTableArn, its last part',
      keyId: 'CustodyKeyArn',
      ...install.stack,
      ...(activeActive ? { custody: config.custody } : {}),
      chain: guardChain,
      unit,
      paths: { keyDir: `/run/baton/${config.id}`, stateDir: `/var/lib/baton/${config.id}` },
      timing: config.timing,
      onControlPlaneLoss: config.policy.onControlPlaneLoss,
      ...buildPeersConfig(config, node.id),
      build: version(),
    },
    install: `./install.sh --validator ${config.id} --config ${config.id}.json --unit ${unit}${socket}`,
  };
};

const tagCommand = (id: string): string =>
  id.startsWith('mi-')
    ? `aws ssm add-tags-to-resource --resource-type ManagedInstance --resource-id ${id} --tags Key=baton,Value=STACK`
    : `aws ec2 create-tags --resources ${id} --tags Key=baton,Value=STACK`;

const formatNodeSteps = (config: ValidatorConfig, steps: NodeSteps, out: string): string[] => {
  if (steps.role === '') {
    return [
      `${guardFilePath(out, config.id, steps.node)} configures the guard of ${steps.node}. Fill in any word in CAPITALS.`,
    ];
  }
  const missingFields = 'region' in steps.guard ? '' : 'region, table, keyId and ';
  const id = steps.tags['baton-node'] ?? '';
  return [
    `On ${steps.node} (${id}):`,
    `  role ${steps.role}: attach ${steps.policies.join(', ')} of the outputs and AmazonSSMManagedInstanceCore.`,
    `    By its tags it reads and writes ${steps.keys.join(' and ')}, and nothing else:`,
    `    aws iam tag-role --role-name ${steps.role} --tags ${Object.entries(steps.tags)
      .map(([key, value]) => `Key=${key},Value=${value}`)
      .join(' ')}`,
    `    ${tagCommand(id)}   (STACK is the name of the stack; without it no fence reaches the machine)`,
    `  ${guardFilePath(out, config.id, steps.node)} is its guard’s configuration. Fill in ${missingFields}any word in CAPITALS.`,
    '  Copy it to the node with the folder guard/ of `baton eject`. Then, as root:',
    `    ${steps.install}`,
    `    It makes baton-guard@${config.id}.service, and a drop-in baton.conf that binds ${String(steps.guard['unit'])} to it.`,
  ];
};

const nodeAddCommands = ({ id, nodes }: ValidatorConfig, file: string): string[] => {
  const names = nodes.filter((node) => !hasPrincipal(node)).map(({ name }) => name);
  return names.length === 0
    ? []
    : [
        `baton node add ${names.join(' ')} --validator ${id}${file === 'validators.yaml' ? '' : ` --file ${file}`}`,
      ];
};

const sealCommand = (config: ValidatorConfig): string =>
  `baton seal ${config.id} --key-file ${getChain(config).setup.seal}`;

/**
 * The commands to run next, in order.
 * @param enrolled true if a node joins an existing validator, whose key is already sealed.
 */
export const listCommands = (
  config: ValidatorConfig,
  file: string,
  enrolled: boolean,
): string[] => [
  ...nodeAddCommands(config, file),
  ...(enrolled || config.kmsKey !== undefined ? [] : [sealCommand(config)]),
  `baton plan ${file}`,
  `baton apply ${file} --plan ID`,
  ...(config.custody === 'gate'
    ? config.nodes.map(({ name }) => `baton gate add ${config.id} ${name}`)
    : []),
  `baton doctor ${config.id} --vault`,
];

export const formatNextSteps = (
  config: ValidatorConfig,
  nodes: readonly NodeSteps[],
  commands: readonly string[],
  out: string,
): string[] => [
  ...nodes.flatMap((steps) => formatNodeSteps(config, steps, out)),
  'Then run these commands, each with a role that allows it:',
  ...commands.map((command) => `  ${command}`),
];
