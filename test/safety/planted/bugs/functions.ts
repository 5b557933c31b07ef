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
    name: 'timed-out-command-is-proof',
    story: 'A fence command that SSM gave up on counts as proof.',
    edits: [
      edit(
        'functions/failover/fence-command.ts',
        'const proof =',
        "if (result.outcome === 'unknown') {\n    const how = 'SSM cannot reach the node any more: it is down.';\n    const at = { term: lease.term, atMs: deps.clock.epochMs(), how };\n    return { outcome: 'proof', evidence: { kind: 'stopped', node: lease.holder, by: `SSM command ${commandId}`, ...at } };\n  }\n  const proof =",
        [1, 2],
      ),
    ],
    catchers: [sim('--seeds', '20')],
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
    name: 'take-term-from-the-current-lease',
    story:
      'TakeTerm expects the lease that it has just read, instead of the one that was approved.',
    edits: [
      edit(
        'functions/failover/take-term.ts',
        '{ ...lease, term: plan.term, phase: plan.phase }',
        'lease',
      ),
    ],
    catchers: [sim('--seeds', '150')],
  },
  {
    name: 'late-signature-of-the-old-holder',
    story:
      "A signature that lands after the release counts as the new holder's, although the old holder's may have been in flight.",
    edits: [
      edit(
        'functions/failover/verify.ts',
        'head === null ? null : Math.max(head, watermarkHeight)',
        'head',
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
