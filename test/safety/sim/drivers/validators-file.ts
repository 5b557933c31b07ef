import { registry } from '../../../../chains/registries/chains.ts';
import type { NodeConfig, ValidatorConfig } from '../../../../core/config/config.ts';
import { parseValidatorsFile } from '../../../../core/config/validators-file.ts';
import { nodeId } from '../../../../core/safety/ids.ts';
import { withCedar, yaml } from '../../../support/core.ts';
import { makeProviderPower } from '../../../support/power/providers.ts';
import type { Network } from './network.ts';
import type { Plan } from './plan.ts';

/** The validators.yaml of a plan, which is the one source of a run's configuration. */

export interface ValidatorsFile {
  readonly validators: [{ nodes: NodeConfig[] } & Record<string, unknown>];
}

export type FileSettings = Omit<Plan, 'seed' | 'attester' | 'pace' | 'steps'>;

const assumptions: Readonly<Record<string, string>> = {
  attested: 'whoever attests has stopped the server',
  lapsed: 'the clocks of the machines keep their rate',
};

const cedarId = nodeId.parse('i-0c0c0c0c0c0c0c0c3');
const cedarOnEc2 = {
  id: cedarId,
  principal: `arn:aws:sts::123456789012:assumed-role/node/${cedarId}`,
  power: true,
};

const countNodes = ({ nodes, arrangement }: FileSettings): number => {
  if (nodes !== undefined) return nodes;
  if (arrangement === 'one-node' || arrangement === 'refused') return 1;
  return arrangement === 'active-active' ? 3 : 2;
};

/** The entries of amber, birch and cedar, whether or not the file lists them. */
const listEntries = ({ hosting, arrangement }: FileSettings): NodeConfig[] =>
  (yaml(withCedar) as ValidatorsFile).validators[0].nodes.map((node, index) => {
    if (hosting === 'unswitched') return { ...node, power: false };
    if (hosting !== 'ec2') return { ...node, power: makeProviderPower(hosting, index + 1) };
    if (node.power) return node;
    // An active-active validator keeps its third member outside EC2.
    return arrangement === 'active-active' ? node : { ...node, ...cedarOnEc2 };
  });

/** The entry of the machine that the file does not list, if the plan has one. */
export const findSpareEntry = (plan: FileSettings): NodeConfig | undefined =>
  plan.hasSpare ? listEntries(plan)[countNodes(plan)] : undefined;

/** Outside EC2 the policy accepts an attestation, with or without a switch. */
const listEvidence = (
  { evidence, hosting }: FileSettings,
  chain: Network['chain'],
): readonly string[] | undefined => {
  if (evidence || hosting === 'ec2') return evidence;
  const byPower = hosting === 'unswitched' ? [] : ['powered-off'];
  const byGuard = chain['mode'] === 'insert-key' ? [] : ['relinquished'];
  return [...byGuard, 'stopped', ...byPower, 'attested'];
};

const buildEvidenceFields = (plan: FileSettings, chain: Network['chain']): object => {
  const evidence = listEvidence(plan, chain);
  if (!evidence) return {};
  const stated = Object.entries(assumptions).filter(([kind]) => evidence.includes(kind));
  return { evidence, assumptions: Object.fromEntries(stated) };
};

export const buildFile = (plan: FileSettings, chain: Network['chain']): ValidatorsFile => {
  const { setup, policy, model, arrangement, approvalMs, timing } = plan;
  return yaml({
    ...(arrangement === 'active-active' && { custody: 'gate' }),
    chain,
    nodes: listEntries(plan).slice(0, countNodes(plan)),
    policy: {
      ...model.policy,
      ...buildEvidenceFields(plan, chain),
      mode: setup === 'auto' ? 'auto' : 'approve',
      approvers: ['role/approver'],
      ...(approvalMs && { approvalMs }),
      onControlPlaneLoss: policy,
      powerOn: true,
    },
    timing: { ...model.timing, quietWaitMs: 0, ...timing },
  }) as ValidatorsFile;
};

/** @throws BatonError if Baton refuses the file. */
export const parseFile = (file: ValidatorsFile): ValidatorConfig => {
  const [config] = parseValidatorsFile(file, registry).validators;
  if (!config) throw new TypeError('the file has no validator');
  return config;
};
