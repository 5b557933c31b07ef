import { edit, sim, test, type Bug } from '../bug.ts';

/** The Lambda functions, and the commands that rely on them. */
export const functionBugs: readonly Bug[] = [
  {
    name: 'throwaway-names-any-machine',
    story:
      "The steps trust the self-test's configuration, so its role could have any machine fenced.",
    edits: [
      edit('functions/failover/throwaway.ts', 'records: requireFixedConfig(records),', 'records,'),
    ],
    catchers: [test('functions/failover/throwaway.test.ts')],
  },
  {
    name: 'real-validator-gets-throwaway-exceptions',
    story:
      'A plan for a throwaway validator lifts the dry run of the real one that the step acts on.',
    edits: [
      edit(
        'functions/failover/throwaway.ts',
        "validator ?? (plan ?? check)?.validator ?? ''",
        "(plan ?? check)?.validator ?? validator ?? ''",
      ),
    ],
    catchers: [test('functions/failover/throwaway.test.ts')],
  },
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
    catchers: [sim('--seed', '1', '--scenario', 'twice'), test('functions/failover/fence.test.ts')],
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
    catchers: [sim('--seeds', '20'), test('functions/failover/fence.test.ts')],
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
    catchers: [sim('--seeds', '20'), test('functions/failover/fence.test.ts')],
  },
  {
    name: 'release-without-checking-the-proof',
    story: 'ReleaseKey does not check the node and term of the evidence.',
    edits: [
      edit(
        'functions/failover/release-key.ts',
        "if (\n    lease.phase !== 'FENCED' ||\n    !evidence ||\n    evidence.term !== lease.term ||\n    evidence.node !== lease.holder\n  ) {",
        'if (!evidence) {',
      ),
    ],
    catchers: [test('functions/failover/release-key.test.ts')],
  },
  {
    name: 'release-to-any-candidate',
    story: 'ReleaseKey takes the candidate from its input, without comparing it with the lease.',
    edits: [
      edit(
        'functions/failover/release-key.ts',
        'lease.candidate !== input.candidate || !candidate',
        '!candidate',
      ),
    ],
    catchers: [test('functions/failover/release-key.test.ts')],
  },
  {
    name: 'head-from-the-candidate',
    story:
      "The candidate's own height is used as the head, although it may lag by more than the margin.",
    edits: [
      edit(
        'functions/failover/release-key.ts',
        'const head = await deps.chains.getHead(config, signal);',
        'const head = report?.height ?? null;',
      ),
    ],
    catchers: [test('functions/failover/release-key.test.ts')],
  },
  {
    name: 'head-cached-from-before-the-proof',
    story: 'A warm container caches the head, although the old holder has signed since.',
    edits: [
      edit(
        'functions/failover/release-key.ts',
        'export const releaseKey',
        'const heads = new Map<string, number | null>();\n\nexport const releaseKey',
      ),
      edit(
        'functions/failover/release-key.ts',
        'const head = await deps.chains.getHead(config, signal);',
        'const head = heads.get(config.id) ?? (await deps.chains.getHead(config, signal));\n  heads.set(config.id, head);',
      ),
    ],
    catchers: [test('functions/failover/release-key.test.ts')],
  },
  {
    name: 'grant-to-the-wrong-principal',
    story: "The grant goes to the configured holder's role instead of the candidate's.",
    edits: [
      edit(
        'functions/failover/release-key.ts',
        'principal: candidate.principal',
        'principal: (config.nodes.find(({ name }) => name === config.holder) ?? candidate).principal',
      ),
    ],
    catchers: [test('functions/failover/release-key.test.ts')],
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
    catchers: [sim('--seeds', '150'), test('functions/failover/take-term.test.ts')],
  },
  {
    name: 'approval-is-not-matched-to-the-plan',
    story: 'TakeTerm accepts any approved record, even one for another plan.',
    edits: [
      edit(
        'functions/failover/take-term.ts',
        'const verdict = checkApproval(',
        "const verdict = record?.state === 'approved' ? ({ ok: true } as const) : checkApproval(",
      ),
    ],
    catchers: [test('functions/failover/take-term.test.ts')],
  },
  {
    name: 'plan-decides-on-approval',
    story: 'TakeTerm trusts the plan on whether approval is required, and ignores the policy.',
    edits: [edit('functions/failover/take-term.ts', " || config.policy.mode !== 'auto'", '')],
    catchers: [test('functions/failover/take-term.test.ts')],
  },
  {
    name: 'resumed-move-goes-anywhere',
    story: 'TakeTerm waives the approval of every plan that claims to resume a move.',
    edits: [
      edit('functions/failover/take-term.ts', 'isAlreadyApproved(lease, plan.candidate)', 'true'),
    ],
    catchers: [test('functions/failover/resume.test.ts')],
  },
  {
    name: 'restored-term-is-kept',
    story: 'A term from a backup is taken over, although a node has already signed in it.',
    edits: [edit('core/safety/resumption.ts', '?? 0) < lease.term', '?? 0) <= lease.term')],
    catchers: [test('core/safety/resumption.test.ts')],
  },
  {
    name: 'stack-approval-setting-is-ignored',
    story: 'TakeTerm ignores the parameter ApprovalRequired.',
    edits: [edit('functions/failover/take-term.ts', 'deps.settings.approvalRequired || ', '')],
    catchers: [test('functions/failover/take-term.test.ts')],
  },
  {
    name: 'dry-run-only-at-the-start',
    story:
      'Only Assess checks for a dry run, so an execution that was approved earlier still takes a term.',
    edits: [
      edit('functions/failover/take-term.ts', 'if (deps.settings.dryRun)', 'if (false as boolean)'),
    ],
    catchers: [test('functions/failover/take-term.test.ts')],
  },
  {
    name: 'plan-of-an-older-configuration',
    story: 'The configuration hash is not compared, so a removed node can become the holder.',
    edits: [
      edit(
        'functions/failover/take-term.ts',
        'if (hash !== plan.config)',
        "if (plan.config === '')",
      ),
    ],
    catchers: [test('functions/failover/take-term.test.ts')],
  },
  {
    name: 'reinstate-any-node',
    story: 'Reinstate takes the holder from its input instead of the lease.',
    edits: [
      edit(
        'functions/failover/reinstate.ts',
        'if (lease.holder !== input.holder || !node)',
        'if (!node)',
      ),
      edit(
        'functions/failover/reinstate.ts',
        '{\n      holder: lease.holder,\n      sealed',
        '{ holder: input.holder, sealed',
      ),
    ],
    catchers: [test('functions/failover/release-key.test.ts')],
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
    catchers: [sim('--seeds', '20'), test('functions/failover/verify.test.ts')],
  },
  {
    name: 'settled-while-it-was-read',
    story: 'A lease that was settled between two reads is reported as stuck.',
    edits: [
      edit(
        'functions/queries/validator.ts',
        '(await deps.lease.read(lease.validator, signal))?.version !== lease.version',
        '(false as boolean)',
      ),
    ],
    catchers: [test('functions/watch/survey.test.ts')],
  },
  {
    name: 'alarm-start-not-idempotent',
    story:
      'An execution started by an alarm gets a random name, although EventBridge may deliver the event twice.',
    edits: [
      edit('functions/watch/start-on-alarm.ts', 'import { createHash }', 'import { randomUUID }'),
      edit(
        'functions/watch/start-on-alarm.ts',
        "createHash('sha256').update(input.id).digest('hex').slice(0, 12)",
        'randomUUID().slice(24)',
      ),
    ],
    catchers: [test('functions/watch/start-on-alarm.test.ts')],
  },
  {
    name: 'alarm-starts-again-in-its-own-term',
    story:
      'A second delivery of an alarm starts another execution once the first has taken a term.',
    edits: [
      edit(
        'functions/watch/start-on-alarm.ts',
        'if (lease.claim.endsWith(`.${episode}`))',
        "if (lease.claim === '')",
      ),
    ],
    catchers: [test('functions/watch/start-on-alarm.test.ts')],
  },
  {
    name: 'enrol-into-an-unverified-table',
    story: "Enrolment continues when the table's settings cannot be read.",
    edits: [
      edit(
        'cli/shared/admission/table.ts',
        "if (state === 'unknown')",
        "if (state === ('never' as string))",
      ),
    ],
    catchers: [test('test/integration/cli/apply.test.ts')],
  },
  {
    name: 'breaker-not-read-before-the-release',
    story: 'ReleaseKey does not read the breaker, because Assess and TakeTerm did.',
    edits: [
      edit(
        'functions/failover/release-key.ts',
        'await requireClosedBreaker(deps, {}, signal);',
        '',
      ),
    ],
    catchers: [test('functions/failover/breaker.test.ts')],
  },
  {
    name: 'breaker-not-read-before-a-reinstatement',
    story: 'Reinstate does not read the breaker, although it also releases a key.',
    edits: [
      edit('functions/failover/reinstate.ts', 'await requireClosedBreaker(deps, {}, signal);', ''),
    ],
    catchers: [test('functions/failover/breaker.test.ts')],
  },
  {
    name: 'breaker-not-read-before-a-term',
    story:
      'TakeTerm ignores the breaker, although it may have tripped while the plan waited for approval.',
    edits: [
      edit(
        'functions/failover/take-term.ts',
        'allow: (frozen) => mayFenceWhileFrozen(frozen, {',
        'allow: (frozen) => frozen.last !== 0 || mayFenceWhileFrozen(frozen, {',
      ),
    ],
    catchers: [test('functions/failover/breaker.test.ts')],
  },
  {
    name: 'unreachable-breaker-is-closed',
    story: 'A failed read of the breaker counts as closed.',
    edits: [edit('functions/queries/breaker.ts', 'throw error;', 'return null;')],
    catchers: [test('functions/failover/breaker.test.ts')],
  },
  {
    name: 'corrupt-breaker-is-closed',
    story: 'A corrupt breaker item counts as closed.',
    edits: [
      edit(
        'functions/queries/breaker.ts',
        'return freezeAsUnreadable(error.message);',
        'return null;',
      ),
    ],
    catchers: [test('functions/failover/breaker.test.ts')],
  },
  {
    name: 'breaker-is-cleared-by-time',
    story: 'A tripped breaker clears itself after a day.',
    edits: [
      edit(
        'functions/failover/assess.ts',
        'readFreeze(deps, signal),',
        'readFreeze(deps, signal).then((one) => (one?.open.every(({ atMs }) => deps.clock.epochMs() - atMs > 86_400_000) ? null : one)),',
      ),
    ],
    catchers: [test('functions/failover/breaker.test.ts')],
  },
  {
    name: 'old-offence-excuses-a-new-one',
    story: 'A cleared slashing keeps the slashing of another key from freezing the fleet.',
    edits: [edit('core/failover/breaker.ts', 'digests.every(', 'digests.some(')],
    catchers: [test('core/failover/breaker.test.ts')],
  },
  {
    name: 'failed-quarantine-is-ignored',
    story: "The key is released even if the old holder's quarantine could not be written.",
    edits: [
      edit(
        'functions/failover/release-key.ts',
        'atMs: deps.clock.epochMs() },\n      signal,\n    ),\n  ]);',
        'atMs: deps.clock.epochMs() }, signal).catch(() => false),\n  ]);',
      ),
    ],
    catchers: [test('functions/failover/quarantine.test.ts')],
  },
  {
    name: 'release-check-is-no-dry-run',
    story: 'The check before the fence creates a real grant for the candidate.',
    edits: [edit('adapters/aws/keys.ts', '{ ...createGrant, DryRun: true }', 'createGrant')],
    catchers: [test('adapters/aws/keys.test.ts')],
  },
  {
    name: 'sweep-rejoins-the-holder',
    story: "Rejoin's schedule unmasks a holder that the fence has just stopped.",
    edits: [
      edit(
        'functions/failover/rejoin-sweep.ts',
        'if (lease?.holder === node) return onlyRestorePower();',
        '',
      ),
    ],
    catchers: [test('functions/failover/rejoin.test.ts')],
  },
  {
    name: 'key-sealed-without-the-term',
    story: 'The encryption context omits the term, so a grant of an earlier term opens the key.',
    edits: [
      edit(
        'adapters/aws/keys.ts',
        '({\n  validator,\n  node,\n  term: String(term),\n})',
        '({ validator, node, ...(term > 0 ? {} : { term: String(term) }) })',
      ),
    ],
    catchers: [sim('--seeds', '20'), test('adapters/aws/keys.test.ts')],
  },
  {
    name: 'one-command-in-a-term',
    story: 'A fence command is never sent again, even after SSM gave up on it.',
    edits: [
      edit(
        'functions/failover/fence-command.ts',
        'sent.length < maxFenceCommands && waitedMs >= dueMs',
        'sent.length === 0 && waitedMs >= dueMs',
      ),
    ],
    catchers: [test('functions/failover/fence-command.test.ts')],
  },
  {
    name: 'command-on-every-poll',
    story: 'A failed fence command is sent again on every poll, without back-off.',
    edits: [edit('functions/failover/fence-command.ts', 'retryDelayMs * 2 ** last', '0')],
    catchers: [test('functions/failover/fence-command.test.ts')],
  },
  {
    name: 'late-success-is-ignored',
    story:
      'Only the last fence command counts, although an earlier one has since stopped the node.',
    edits: [
      edit(
        'functions/failover/fence-command.ts',
        "proofs.find(({ outcome }) => outcome === 'proof')",
        "proofs.slice(-1).find(({ outcome }) => outcome === 'proof')",
      ),
    ],
    catchers: [test('functions/failover/fence-command.test.ts')],
  },
  {
    name: 'old-binary-counts-as-upgraded',
    story:
      'A standby that looks synced at an upgrade height gets the key, whatever its guard checks.',
    edits: [edit('core/watch/cross-check.ts', ' && checksAppliedBlock(report.build)', '')],
    catchers: [test('core/watch/cross-check.test.ts')],
  },
  {
    name: 'one-vantage-confirms-any-record',
    story:
      "With one vantage left, the fenced node's record is used although the chain is above it.",
    edits: [
      edit(
        'core/safety/watermark.ts',
        'return estimate && maxWatermark(lastDuty, estimate);',
        'return lastDuty;',
      ),
    ],
    catchers: [test('functions/failover/starting-watermark.test.ts')],
  },
  {
    name: 'limit-is-not-enforced',
    story: 'Watch starts a failover although the hourly limit is reached.',
    edits: [
      edit(
        'functions/watch/hourly-limit.ts',
        "if ('by' in slot) return slot;",
        "if ('by' in slot) return start();",
      ),
    ],
    catchers: [test('functions/watch/hourly-limit.integration.test.ts')],
  },
  {
    name: 'unreadable-limit-is-not-reached',
    story: 'An hourly limit that cannot be read counts as not reached.',
    edits: [
      edit(
        'functions/watch/hourly-limit.ts',
        'await takeSlots(deps, { chain, execution }, signal);',
        "await takeSlots(deps, { chain, execution }, signal).catch(() => 'lifted' as const);",
        [1, 2],
      ),
    ],
    catchers: [test('functions/watch/hourly-limit.integration.test.ts')],
  },
  {
    name: 'limit-binds-only-new-watchers',
    story: 'Assess does not check the hourly limit, so watchers of an older release bypass it.',
    edits: [
      edit(
        'functions/failover/assess.ts',
        'const limitReason = await checkHourlyLimit(deps, { ...startRequest, incident }, signal);',
        'const limitReason = null as string | null;',
      ),
    ],
    catchers: [test('functions/watch/hourly-limit.integration.test.ts')],
  },
  {
    name: 'limit-blocks-an-operator',
    story: 'The hourly limit also blocks failovers that an operator requests.',
    edits: [
      edit(
        'functions/watch/hourly-limit.ts',
        "cause.kind !== 'operator' && cause.kind !== 'drill'",
        "cause.kind !== 'drill'",
      ),
    ],
    catchers: [test('functions/watch/hourly-limit.integration.test.ts')],
  },
  {
    name: 'refused-failovers-count-to-the-limit',
    story: 'A refused failover keeps its slot, so a few false alarms block a real failover.',
    edits: [
      edit(
        'functions/failover/assess.ts',
        'await releaseLimitSlot(deps, startRequest, assessment.code, signal);',
        '',
      ),
    ],
    catchers: [test('functions/watch/hourly-limit.integration.test.ts')],
  },
  {
    name: 'watch-starts-while-frozen',
    story: 'Watch starts failovers while the fleet is frozen, and every refusal pages an operator.',
    edits: [
      edit(
        'functions/watch/hourly-limit.ts',
        "if (frozen) return { by: 'freeze', sentence: frozen.sentence };",
        '',
      ),
    ],
    catchers: [test('functions/watch/hourly-limit.integration.test.ts')],
  },
  {
    name: 'cut-off-vantage-blames-the-validator',
    story:
      'A missing vote counts against the validator, even if the vantage sees no other votes either.',
    edits: [edit('chains/cometbft/probe.ts', '!round.othersVote ||', '')],
    catchers: [test('chains/cometbft/stalled-head.test.ts')],
  },
  {
    name: 'unread-evidence-is-forgotten',
    story: 'One failed read of a block loses its evidence, and the fleet is never frozen.',
    edits: [edit('chains/cometbft/evidence.ts', 'offenders || failures >= maxFailures', 'true')],
    catchers: [test('chains/cometbft/evidence.test.ts')],
  },
  {
    name: 'remembered-set-proves-silence',
    story:
      'Every probe trusts an earlier validator set, so a key that has only lost its seat counts as stopped.',
    edits: [edit('chains/cometbft/membership.ts', 'endpoint.cache !== noCache', 'true')],
    catchers: [test('chains/cometbft/membership.test.ts')],
  },
  {
    name: 'halt-forgotten-with-its-watcher',
    story:
      'A new watcher forgets the previous heads, so it never sees a halt that takes over a minute to show.',
    edits: [
      edit(
        'functions/watch/watch-round.ts',
        'before.probedMs === null\n      ? deps.lastHeads.restore(headsKey, result.memories, probedMs)\n      : result.memories',
        'result.memories',
      ),
    ],
    catchers: [test('functions/watch/standstill.test.ts')],
  },
  {
    name: 'watch-retries-after-a-denial',
    story: 'Watch treats a denial like any other failure, and asks the approvers again.',
    edits: [
      edit('core/failover/retry.ts', "if (isDenied(after)) return { state: 'denied', after };", ''),
    ],
    catchers: [test('core/reconcile/decide.test.ts')],
  },
  {
    name: 'watch-withdraws-an-operators-request',
    story: "Watch withdraws an operator's planned move, because the validator is healthy.",
    edits: [edit('core/reconcile/withdrawal.ts', 'isByWatch(attempt) && ', '')],
    catchers: [test('core/reconcile/decide.test.ts')],
  },
  {
    name: 'watermark-lowered-after-the-chain-resumed',
    story: 'An approved lower watermark is applied, even if the chain has moved on since.',
    edits: [
      edit(
        'functions/failover/lower-floor.ts',
        "'lower' in current && hashJson(current.lower) === hashJson(plan.lower)\n    ? current.lower\n    : null",
        'current && plan.lower',
      ),
    ],
    catchers: [test('functions/failover/lower-floor.test.ts')],
  },
  {
    name: 'last-place-is-reserved-twice',
    story: 'The condition of a reservation allows one more than the places that were free.',
    edits: [edit('adapters/aws/reservations.ts', '#count < :limit', '#count <= :limit')],
    catchers: [test('test/integration/cli/placement.test.ts')],
  },
  {
    name: 'take-term-trusts-assess-about-the-machine',
    story: 'TakeTerm does not check again whether the machine is drained or full.',
    edits: [
      edit(
        'functions/failover/take-term.ts',
        'await reservePlace(deps, { config, plan, lease }, signal);',
        '',
      ),
    ],
    catchers: [test('test/safety/sim/placement.test.ts')],
  },
  {
    name: 'recover-takes-an-old-report',
    story: 'recover accepts a synced report from a guard that has since gone silent.',
    edits: [edit('cli/recover/read.ts', 'silent: silent.includes(to.id),', 'silent: false,')],
    catchers: [test('test/integration/cli/recover-steps.slow.test.ts')],
  },
];
