import { z } from 'zod';
import { registry } from '../../../chains/registries/chains.ts';
import { explainTiming } from '../../../core/config/check-timing.ts';
import {
  policy,
  validatorConfig,
  type ChainConfig,
  type Policy,
  type ValidatorConfig,
} from '../../../core/config/config.ts';
import { shortLease } from '../../../core/config/short-lease.ts';
import { parseDraftFile } from '../../../core/config/validators-file.ts';
import { formatList } from '../../../core/format.ts';
import { timing } from '../../../core/safety/timing.ts';
import { listUnprovableNodes, withAttestation } from '../draft/attestation.ts';
import { activeActiveTradeOff, supportsActiveActive } from '../draft/custody.ts';
import { proposeOutagePolicy } from '../draft/outage-policy.ts';
import {
  prompt,
  promptUntilValid,
  promptYesNo,
  splitList,
  type Terminal,
} from '../../io/prompt.ts';

/** Asks who approves. The rest of the policy has safe defaults, and is asked only on request. */

type ValidatorDraft = z.input<typeof validatorConfig>;
type PolicyDraft = z.input<typeof policy>;
export type Choices = Pick<ValidatorDraft, 'custody' | 'kmsKey' | 'policy' | 'timing'>;

export const promptSingleOperator = async (
  terminal: Terminal,
  isSingleElsewhere: boolean,
): Promise<boolean> => {
  const words: Readonly<Record<string, string>> = { 1: 'one', 2: 'two' };
  const answer = await prompt(terminal, {
    field: 'approvers',
    help: [
      'two: one operator requests a move, and a second one approves it.',
      'one: you request and approve moves yourself. Nobody else checks your moves, and one stolen login can move the validator.',
    ].join('\n'),
    text: 'Who approves, two people or one alone',
    schema: z.enum(['two', 'one'], 'expected two or one'),
    fallback: isSingleElsewhere ? 'one' : 'two',
    read: (line) => words[line] ?? line.toLowerCase().split(' ')[0],
  });
  return answer === 'one';
};

/** Asks only if nothing else could prove the loss of a node, and somebody could attest. */
export const promptAttestation = async (
  terminal: Terminal,
  config: ValidatorConfig,
): Promise<boolean> => {
  const names = listUnprovableNodes(config);
  if (names.length === 0 || config.policy.approvers.length === 0) return false;
  terminal.print(
    [
      `\nNo proven power switch covers ${formatList(names)}. If such a machine is lost while it signs:`,
      'yes: Baton pages, an approver powers it off at the provider and attests that, and the key moves. A false attestation can get the validator slashed.',
      'no: the validator stays down until the machine is back.',
    ].join('\n'),
  );
  const accepting = { ...config, policy: withAttestation(config.policy, config.policy) };
  return promptUntilValid(
    terminal,
    () => promptYesNo(terminal, 'Accept attestation as proof?', true),
    (isAccepted) => {
      if (isAccepted) parseDraftFile({ version: 1, validators: [accepting] }, registry);
    },
  );
};

type Custody = Pick<ValidatorDraft, 'custody' | 'kmsKey'>;

/** Prompts only for chains whose signer supports the arbiter. All others have custody `release`. */
export const promptCustody = async (
  terminal: Terminal,
  chain: ChainConfig,
): Promise<Pick<Custody, 'custody'>> => {
  if (!supportsActiveActive(chain)) return {};
  const custody = await prompt(terminal, {
    field: 'custody',
    help: [
      'release: one node signs, and a failover moves the key to a standby.',
      'gate: active-active. All nodes sign, and a DynamoDB table decides each signature.',
      `${activeActiveTradeOff} A later change of custody needs a new id and a stop.`,
    ].join('\n'),
    text: 'Custody, release or gate',
    schema: validatorConfig.shape.custody.unwrap(),
    fallback: 'release',
  });
  return custody === 'release' ? {} : { custody };
};

const promptCustodyAndKey = async (terminal: Terminal, chain: ChainConfig): Promise<Custody> => {
  const { custody } = await promptCustody(terminal, chain);
  if (custody === undefined) return {};
  if (registry[chain.kind]?.keyInKms !== true) return { custody };
  const kmsKey = await prompt(terminal, {
    field: 'kmsKey',
    text: 'ARN of a signing key in KMS, or Enter to seal a key file instead',
    schema: validatorConfig.shape.kmsKey.unwrap().or(z.literal('')),
  });
  return kmsKey === '' ? { custody } : { custody, kmsKey };
};

const assumptionSchema = (kind: 'lapsed' | 'attested') =>
  policy.shape.assumptions.unwrap().shape[kind].unwrap();

const evidenceHelp = [
  'The key moves only after one of these proofs that the old node cannot sign:',
  '  relinquished  its guard reports that it has stopped the validator',
  '  stopped       a command through SSM has stopped it',
  '  powered-off   its power switch reports that it is off',
  '  lapsed        its lease has expired (trusts its clock; the node stops signing whenever AWS is unreachable)',
  '  attested      approvers state that it is off or fenced (trusts their statement)',
].join('\n');

const modes = {
  approve: 'an approver must confirm each failover',
  auto: 'Baton fails over without approval',
  watch: 'Baton only alerts',
} as const;

const promptEvidence = async (
  terminal: Terminal,
  defaults: Policy,
): Promise<Pick<PolicyDraft, 'evidence' | 'assumptions'>> => {
  const evidence = await prompt(terminal, {
    field: 'policy.evidence',
    help: evidenceHelp,
    text: 'Accepted evidence',
    schema: policy.shape.evidence,
    fallback: defaults.evidence.join(', '),
    read: splitList,
  });
  const needed = (['lapsed', 'attested'] as const).filter((kind) => evidence?.includes(kind));
  const assumptions: Record<string, string> = {};
  for (const kind of needed) {
    assumptions[kind] = await prompt(terminal, {
      field: `policy.assumptions.${kind}`,
      text: `${kind} depends on an assumption. State it in your own words`,
      schema: assumptionSchema(kind),
      fallback: defaults.assumptions[kind],
    });
  }
  return { evidence, ...(needed.length === 0 ? {} : { assumptions }) };
};

const promptPolicy = async (
  terminal: Terminal,
  custody: Custody['custody'],
  defaults: Policy,
): Promise<PolicyDraft> => {
  const mode = await prompt(terminal, {
    field: 'policy.mode',
    help: `approve: ${modes.approve}. auto: ${modes.auto}, if the stack has ApprovalRequired=false. watch: ${modes.watch}.`,
    text: 'Mode, approve, auto or watch',
    schema: policy.shape.mode.unwrap(),
    fallback: defaults.mode,
  });
  const approvers = await prompt(terminal, {
    field: 'policy.approvers',
    text: 'Who may approve, comma-separated (role/NAME, user/NAME, an ARN or slack/TEAM/USER/NAME)',
    schema: policy.shape.approvers.unwrap(),
    fallback: defaults.approvers.join(', '),
    read: splitList,
  });
  const quorum = await prompt(terminal, {
    field: 'policy.quorum',
    text: 'How many of them must approve',
    schema: policy.shape.quorum,
    fallback: String(defaults.quorum),
    read: Number,
  });
  const evidence = await promptEvidence(terminal, defaults);
  // An active-active node cannot sign without the arbiter, so there is nothing to choose.
  if (custody === 'gate') return { mode, approvers, quorum, ...evidence };
  const onControlPlaneLoss = await prompt(terminal, {
    field: 'policy.onControlPlaneLoss',
    help: 'hold: the node keeps signing, which rules out the evidence lapsed.\nstop: the node misses duties until AWS is back.\nask: the node signs for as long as all other guards agree.',
    text: 'When the signing node cannot reach AWS: hold, stop or ask',
    schema: policy.shape.onControlPlaneLoss.unwrap(),
    fallback: proposeOutagePolicy(evidence),
  });
  return { mode, approvers, quorum, ...evidence, onControlPlaneLoss };
};

const promptTiming = async (
  terminal: Terminal,
  offered: ValidatorDraft['timing'],
): Promise<ValidatorDraft['timing']> => {
  const defaults = timing.parse(offered ?? {});
  if (!(await promptYesNo(terminal, 'Change the timing?', false))) return offered;
  const given: Record<string, number> = {};
  for (const field of ['pollMs', 'readTimeoutMs', 'stopMs', 'marginMs', 'leaseMs'] as const) {
    const schema = timing.shape[field];
    given[field] = Number(
      await prompt(terminal, {
        field: `timing.${field}`,
        text: field,
        schema,
        fallback: String(defaults[field]),
        read: Number,
      }),
    );
  }
  return { ...offered, ...given };
};

/**
 * @param proposed what is written unless the operator changes it.
 * @param check throws a BatonError if the choices do not fit the validator.
 */
export const promptChoices = async (
  terminal: Terminal,
  { chain, proposed }: { readonly chain: ChainConfig; readonly proposed: Choices },
  check: (choices: Choices) => void,
): Promise<Choices> => {
  const defaults = policy.parse({ ...registry[chain.kind]?.risk.policy, ...proposed.policy });
  terminal.print(
    `\nBy default one node has the key at a time, and ${modes[defaults.mode]}. The key moves only after proof that the old node has stopped.`,
  );
  if (!(await promptYesNo(terminal, 'Change the custody, policy or timing?', false))) {
    return proposed;
  }
  const chosen = await promptUntilValid(
    terminal,
    async (): Promise<Choices> => {
      const custody = await promptCustodyAndKey(terminal, chain);
      const given = await promptPolicy(terminal, custody.custody, defaults);
      return { ...proposed, ...custody, policy: { ...proposed.policy, ...given } };
    },
    check,
  );
  const offered = chosen.policy?.evidence?.includes('lapsed')
    ? { ...proposed.timing, ...shortLease }
    : proposed.timing;
  terminal.print(`\nTiming: ${explainTiming(timing.parse(offered ?? {})).sentence}.`);
  return promptUntilValid(
    terminal,
    async () => {
      const given = await promptTiming(terminal, offered);
      return { ...chosen, ...(given && { timing: given }) };
    },
    check,
  );
};
