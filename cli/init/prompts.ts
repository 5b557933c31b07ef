import { z } from 'zod';
import { registry } from '../../chains/registry.ts';
import { checkValidator } from '../../core/config/check.ts';
import { explainTiming } from '../../core/config/check-timing.ts';
import { node, policy, validatorConfig, vantage } from '../../core/config/config.ts';
import { fillPlaceholders } from '../../core/config/draft.ts';
import { accountId, type NamedSite, regionName } from '../../core/config/site.ts';
import { evidenceKinds } from '../../core/safety/evidence.ts';
import { nodeId, validatorId } from '../../core/safety/ids.ts';
import { shortLease } from '../../core/config/short-lease.ts';
import { timing } from '../../core/safety/timing.ts';
import { socket, unit, type InitAnswers, type draftNode } from './answers.ts';
import { proposeOutagePolicy } from './outage-policy.ts';
import { prompt, promptYesNo, splitList, promptUntilValid, type Terminal } from './terminal.ts';

/**
 * The prompts of `baton init`. Each answer is validated by the schema of validators.yaml, and each
 * group of answers by its cross-field checks.
 */

type Node = z.input<typeof draftNode>;
type ValidatorDraft = Omit<z.input<typeof validatorConfig>, 'nodes'> & { nodes: Node[] };
type PolicyDraft = z.input<typeof policy>;

const name = node.shape.name;
const maxNodes = 20;
const maxVantages = 10;

/** Validates one part in isolation, by filling in the rest of a valid validator. */
const validatePart = (part: Partial<ValidatorDraft>): void => {
  const filler = {
    id: 'filler',
    chain: { kind: 'cometbft', chainId: 'filler', publicKey: `${'A'.repeat(43)}=` },
    holder: 'filler',
    nodes: [
      { name: 'filler', id: 'i-00000000', principal: 'arn:aws:iam::000000000000:role/filler' },
    ],
    vantages: [
      { name: 'one', url: 'http://one' },
      { name: 'two', url: 'http://two' },
    ],
    policy: { mode: 'watch' },
  };
  checkValidator(validatorConfig.parse(fillPlaceholders({ ...filler, ...part })), registry);
};

const parsers: Readonly<Record<string, (text: string) => unknown>> = {
  array: splitList,
  number: Number,
};

/** Prompts for every field that has no default, with the description from the chain's schema. */
const promptChain = async (terminal: Terminal): Promise<ValidatorDraft['chain']> => {
  const kind = await prompt(terminal, {
    field: 'chain.kind',
    text: `Kind of chain: ${Object.keys(registry).join(', ')} (systemd is any daemon)`,
    schema: z.enum(Object.keys(registry)),
    fallback: 'cometbft',
  });
  const { kind: _, ...fields } = registry[kind]?.config.shape ?? {};
  const given: ValidatorDraft['chain'] = { kind };
  for (const [field, schema] of Object.entries<z.ZodType>(fields)) {
    if (schema.safeParse(undefined).success) continue;
    const parse = parsers[schema.type] ?? String;
    const pasted = registry[kind]?.pasted?.[field];
    const read = (line: string): unknown => (pasted ? pasted(parse(line)) : parse(line));
    given[field] = await prompt(terminal, {
      field: `chain.${field}`,
      text: schema.description ?? field,
      schema,
      read,
    });
  }
  return given;
};

type Custody = Pick<ValidatorDraft, 'custody' | 'kmsKey'>;

/** Prompts only for chains whose signer supports the arbiter. All others have custody `release`. */
const promptCustody = async (
  terminal: Terminal,
  chain: ValidatorDraft['chain'],
): Promise<Custody> => {
  const rules = registry[chain.kind];
  if (rules?.arbiter?.(chain) !== true) return {};
  const custody = await prompt(terminal, {
    field: 'custody',
    text: 'Custody: release (the key moves to one node at a time) or gate (several nodes sign, each signature decided by the arbiter); it never changes',
    schema: validatorConfig.shape.custody.unwrap(),
    fallback: 'release',
  });
  if (custody === 'release' || rules.keyInKms !== true) {
    return custody === 'release' ? {} : { custody };
  }
  const kmsKey = await prompt(terminal, {
    field: 'kmsKey',
    text: 'ARN of the KMS key that signs and never leaves KMS, or Enter for a key that is sealed',
    schema: validatorConfig.shape.kmsKey.unwrap().or(z.literal('')),
  });
  return kmsKey === '' ? { custody } : { custody, kmsKey };
};

const promptSite = async (terminal: Terminal): Promise<NamedSite> => {
  const account = await prompt(terminal, {
    field: 'account',
    text: 'Its AWS account, or Enter for the stack’s',
    schema: accountId.or(z.literal('')),
  });
  const region = await prompt(terminal, {
    field: 'region',
    text: 'Its AWS Region, or Enter for the stack’s',
    schema: regionName.or(z.literal('')),
  });
  return { ...(account === '' ? {} : { account }), ...(region === '' ? {} : { region }) };
};

export const promptNode = async (terminal: Terminal): Promise<Node> => {
  const { principal, url } = node.shape;
  const nodeName = await prompt(terminal, {
    field: 'name',
    text: 'Name of the node',
    schema: name,
  });
  const id = await prompt(terminal, {
    field: 'id',
    text: 'Its instance id (i-…) or SSM managed node id (mi-…), or Enter for a machine that is not registered with AWS yet',
    schema: z.literal('').or(nodeId),
  });
  const role =
    id === ''
      ? ''
      : await prompt(terminal, {
          field: 'principal',
          text: 'Enter lets Baton make its role. For a role of your own: arn:aws:sts::ACCOUNT:assumed-role/ROLE/SESSION',
          schema: z.literal('').or(principal),
        });
  const site = role === '' ? await promptSite(terminal) : {};
  const power =
    id.startsWith('i-') &&
    (await promptYesNo(
      terminal,
      'May EC2 switch it off when nothing else proves that it stopped?',
      true,
    ));
  const endpoint = await prompt(terminal, {
    field: 'url',
    text: 'Its own chain endpoint, or Enter for none',
    schema: url.or(z.literal('')),
  });
  return {
    name: nodeName,
    ...(id === '' ? {} : { id }),
    ...(role === '' ? {} : { principal: role }),
    ...site,
    ...(power ? { power } : {}),
    ...(endpoint === '' || endpoint === undefined ? {} : { url: endpoint }),
  };
};

const promptNodes = async (
  terminal: Terminal,
): Promise<Pick<ValidatorDraft, 'nodes' | 'holder'>> => {
  const nodes = [await promptNode(terminal)];
  while (
    nodes.length < maxNodes &&
    (await promptYesNo(terminal, 'Another node?', nodes.length < 2))
  ) {
    nodes.push(await promptNode(terminal));
  }
  const names = nodes.map((entry) => entry.name);
  const holder = await prompt(terminal, {
    field: 'holder',
    text: 'Which node signs today?',
    schema: z.enum(names),
    fallback: names[0] ?? '',
  });
  return { holder, nodes };
};

const promptVantages = async (terminal: Terminal): Promise<ValidatorDraft['vantages']> => {
  terminal.print(
    'Vantages are endpoints that observe the chain. Name at least two that are not among the nodes.',
  );
  const vantages: ValidatorDraft['vantages'] = [];
  while (
    vantages.length < 2 ||
    (vantages.length < maxVantages && (await promptYesNo(terminal, 'Another vantage?', false)))
  ) {
    const vantageName = await prompt(terminal, {
      field: 'name',
      text: `Name of vantage ${vantages.length + 1}`,
      schema: vantage.shape.name,
    });
    vantages.push({
      name: vantageName,
      url: await prompt(terminal, {
        field: 'url',
        text: 'Its endpoint, http:// or https://',
        schema: vantage.shape.url,
      }),
    });
  }
  return vantages;
};

const assumptionSchema = (kind: 'lapsed' | 'attested') =>
  policy.shape.assumptions.unwrap().shape[kind].unwrap();

const promptEvidence = async (
  terminal: Terminal,
): Promise<Pick<PolicyDraft, 'evidence' | 'assumptions'>> => {
  const evidence = await prompt(terminal, {
    field: 'policy.evidence',
    text: `What may prove that a node cannot sign (${evidenceKinds.join(', ')})`,
    schema: policy.shape.evidence,
    fallback: 'relinquished, stopped, powered-off',
    read: splitList,
  });
  const needed = (['lapsed', 'attested'] as const).filter((kind) => evidence?.includes(kind));
  const assumptions: Record<string, string> = {};
  for (const kind of needed) {
    assumptions[kind] = await prompt(terminal, {
      field: `policy.assumptions.${kind}`,
      text: `${kind} depends on an assumption. State it in your own words`,
      schema: assumptionSchema(kind),
    });
  }
  return { evidence, ...(needed.length === 0 ? {} : { assumptions }) };
};

const promptPolicy = async (
  terminal: Terminal,
  custody: Custody['custody'],
): Promise<PolicyDraft> => {
  const mode = await prompt(terminal, {
    field: 'policy.mode',
    text: 'Mode: watch (only tell), approve (ask people) or auto (act alone)',
    schema: policy.shape.mode.unwrap(),
    fallback: 'approve',
  });
  const approvers = await prompt(terminal, {
    field: 'policy.approvers',
    text: 'Who may approve, comma-separated (role/NAME, user/NAME, an ARN or slack/TEAM/USER/NAME)',
    schema: policy.shape.approvers.unwrap(),
    fallback: 'role/baton-approver',
    read: splitList,
  });
  const quorum = await prompt(terminal, {
    field: 'policy.quorum',
    text: 'How many of them must approve',
    schema: policy.shape.quorum,
    fallback: '1',
    read: Number,
  });
  const evidence = await promptEvidence(terminal);
  // An active-active node cannot sign without the arbiter, so there is nothing to choose.
  if (custody === 'gate') return { mode, approvers, quorum, ...evidence };
  const onControlPlaneLoss = await prompt(terminal, {
    field: 'policy.onControlPlaneLoss',
    text: 'When the holder cannot reach AWS: hold (keeps signing; rules out lapsed), stop (misses duties until AWS is back), or ask (keeps signing while all other guards agree)',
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
  terminal.print(`Timing: ${explainTiming(defaults).sentence}.`);
  if (!(await promptYesNo(terminal, 'Change it?', false))) return offered;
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
  return given;
};

/** These answers are used only in the next steps that `init` prints. */
const promptInstall = async (
  terminal: Terminal,
  kind: string,
): Promise<Pick<InitAnswers, 'unit' | 'socket'>> => {
  const unitName = await prompt(terminal, {
    field: 'unit',
    text: 'systemd unit of the validator on its nodes, or Enter',
    schema: unit.or(z.literal('')),
  });
  const socketPath = registry[kind]?.getSocketPath
    ? await prompt(terminal, {
        field: 'socket',
        text: 'Path of its priv_validator_laddr socket, or Enter',
        schema: socket.or(z.literal('')),
      })
    : '';
  return {
    ...(unitName === '' ? {} : { unit: unitName }),
    ...(socketPath === '' ? {} : { socket: socketPath }),
  };
};

/** @throws BatonError InputInvalid after twenty invalid answers to one prompt. */
export const promptValidator = async (
  terminal: Terminal,
  known: readonly string[],
): Promise<InitAnswers> => {
  const unusedId = validatorId.refine((id) => !known.includes(id), 'it is already in the file');
  const id = await prompt(terminal, {
    field: 'id',
    text: 'Id of the validator, 1–40 of a–z, 0–9 and -',
    schema: unusedId,
  });
  const chain = await promptChain(terminal);
  const custody = await promptCustody(terminal, chain);
  const nodes = await promptUntilValid(
    terminal,
    () => promptNodes(terminal),
    (given) => {
      validatePart({ ...given, ...custody, chain });
    },
  );
  const vantages = await promptUntilValid(
    terminal,
    () => promptVantages(terminal),
    (given) => {
      validatePart({ vantages: given });
    },
  );
  const chosenPolicy = await promptUntilValid(
    terminal,
    () => promptPolicy(terminal, custody.custody),
    (given) => {
      validatePart({ ...nodes, policy: given, chain });
    },
  );
  const chosenTiming = await promptUntilValid(
    terminal,
    () =>
      promptTiming(terminal, chosenPolicy?.evidence?.includes('lapsed') ? shortLease : undefined),
    (given) => {
      validatePart(given === undefined ? {} : { timing: given });
    },
  );
  const validator: ValidatorDraft = {
    id,
    chain,
    ...custody,
    ...nodes,
    vantages,
    policy: chosenPolicy,
    ...(chosenTiming === undefined ? {} : { timing: chosenTiming }),
  };
  return { validator, ...(await promptInstall(terminal, chain.kind)) };
};
