import { edit, sim, type Bug } from '../bug.ts';

/** The Lambda functions. */
export const functionBugs: readonly Bug[] = [
  {
    name: 'fence-the-configured-holder',
    story: 'Fence targets the holder in validators.yaml, which is wrong after the first failover.',
    edits: [
      edit(
        'functions/failover/fence-command.ts',
        'const noProof = (reason: string)',
        'const activeOf = ({ config, lease }: FenceCommandContext) => config.nodes.find(({ name }) => name === config.holder)?.id ?? lease.holder;\nconst noProof = (reason: string)',
      ),
      edit(
        'functions/failover/fence-command.ts',
        'sendOnce(\n    {\n      node: lease.holder,\n      site',
        'sendOnce({ node: activeOf(context), site',
      ),
      edit(
        'functions/failover/fence-command.ts',
        'result(\n    { commandId, node: lease.holder, site',
        'result({ commandId, node: activeOf(context), site',
      ),
    ],
    catchers: [sim('--seed', '1', '--scenario', 'twice')],
  },
  {
    name: 'any-kind-of-evidence-is-sought',
    story: 'Fence seeks every kind of evidence, including those that the policy does not accept.',
    edits: [
      edit(
        'functions/failover/seek-proof.ts',
        'kinds.filter((kind) => acceptsEvidence(search.config.policy, kind))',
        '(Object.keys(seekers) as EvidenceKind[])',
      ),
    ],
    catchers: [sim('--seeds', '20')],
  },
  {
    name: 'key-sealed-without-the-term',
    story: 'The encryption context omits the term, so a grant of an earlier term opens the key.',
    edits: [
      edit(
        'adapters/aws/kms/keys.ts',
        '({\n  validator,\n  node,\n  term: String(term),\n})',
        '({ validator, node, ...(term > 0 ? {} : { term: String(term) }) })',
      ),
    ],
    catchers: [sim('--seeds', '20')],
  },
];
