import { edit, full, quick, test, type Bug } from '../bug.ts';

/** Approvals and attestations, at the endpoint, in Slack and on the command line. */
export const approvalBugs: readonly Bug[] = [
  {
    name: 'approval-of-another-plan',
    story:
      'An approval is not bound to the plan, so a second Assess can run a plan that was never shown.',
    edits: [
      edit(
        'core/safety/approval.ts',
        "if (record.planHash !== planHash) return reject('it was given to another plan');",
        '',
      ),
    ],
    catchers: [full('approval', 200_000)],
  },
  {
    name: 'approval-reusable',
    story: "An approval also counts for the validator's next failover.",
    edits: [
      edit(
        'core/safety/approval.ts',
        "if (record.planHash !== planHash) return reject('it was given to another plan');",
        '',
      ),
      edit(
        'core/safety/approval.ts',
        "if (record.validator !== plan.validator || record.execution !== plan.execution) {\n    return reject('it was given to another execution');\n  }",
        '',
      ),
    ],
    catchers: [full('approval', 200_000)],
  },
  {
    name: 'expired-approval-counts',
    story: "The record relies on the state machine's timeout, and accepts a late approval.",
    edits: [
      edit(
        'core/approvals/count-decision.ts',
        "if (decision.atMs >= record.expiresAtMs) {\n    return refuse('ApprovalExpired', 'the time to answer has passed');\n  }",
        '',
      ),
    ],
    catchers: [quick('approval')],
  },
  {
    name: 'requester-approves-in-another-role',
    story:
      'Approver and requester are compared by ARN, and the approver role gives the requester another one.',
    edits: [
      edit(
        'core/safety/approval.ts',
        'getPrincipalName(by) === getPrincipalName(requester)',
        'by === requester',
      ),
      edit(
        'core/safety/approval.ts',
        'getPrincipalName(by) !== getPrincipalName(requester)',
        'by !== requester',
      ),
    ],
    catchers: [quick('approval')],
  },
  {
    name: 'self-approval-without-the-parameter',
    story: 'A quorum of one lets the requester approve, whatever SingleOperator is.',
    edits: [
      edit('core/safety/approval.ts', 'singleOperator === true && quorum === 1', 'quorum === 1'),
    ],
    catchers: [quick('approval')],
  },
  {
    name: 'self-approval-lowers-a-quorum',
    story: 'With SingleOperator, the requester also counts towards a quorum of two.',
    edits: [
      edit(
        'core/safety/approval.ts',
        'singleOperator === true && quorum === 1',
        'singleOperator === true',
      ),
    ],
    catchers: [full('approval-alone-of-two', 30_000)],
  },
  {
    name: 'self-approval-outlives-the-parameter',
    story: 'TakeTerm trusts a stored self-approval, although SingleOperator has been switched off.',
    edits: [
      edit('core/safety/approval.ts', 'maySelfApprove(singleOperator,', 'maySelfApprove(true,'),
    ],
    catchers: [quick('approval-alone')],
  },
  {
    name: 'one-person-approves-as-two',
    story: 'The quorum counts ARNs, so one operator with two roles counts twice.',
    edits: [
      edit(
        'core/approvals/count-decision.ts',
        'record.decisions.some(({ by }) => getPrincipalName(by) === getPrincipalName(decision.by))',
        'record.decisions.some(({ by }) => by === decision.by)',
      ),
      edit(
        'core/safety/approval.ts',
        '.map(({ by }) => getPrincipalName(by));',
        '.map(({ by }) => by);',
      ),
    ],
    catchers: [full('approval-of-two', 30_000)],
  },
  {
    name: 'denial-is-outvoted',
    story: 'A denial does not end the request, so other approvers can outvote it.',
    edits: [
      edit(
        'core/approvals/count-decision.ts',
        "decision.answer === 'deny' ? 'denied' : byQuorum",
        'byQuorum',
      ),
    ],
    catchers: [quick('approval')],
  },
  {
    name: 'body-names-the-approver',
    story: "The approver's name is taken from the request body.",
    edits: [
      edit(
        'functions/operators/answer.ts',
        '({\n  by: getCaller(event),\n  request: parseBody(event, decisionRequest),\n});',
        '{\n  const { by = getCaller(event), ...request } = parseBody(event, decisionRequest.extend({ by: decisionRequest.shape.statement }));\n  return { by, request };\n};',
      ),
    ],
    catchers: [test('functions/operators/answer.test.ts')],
  },
  {
    name: 'header-names-the-approver',
    story: "The approver's name is taken from a header that any caller can set.",
    edits: [
      edit(
        'functions/operators/answer.ts',
        'by: getCaller(event)',
        "by: (event as any)?.headers?.['x-user-arn'] ?? getCaller(event)",
      ),
    ],
    catchers: [test('functions/operators/answer.test.ts')],
  },
  {
    name: 'decision-for-any-plan',
    story:
      "The plan hash in a decision is not compared, so a decision on yesterday's plan approves today's.",
    edits: [
      edit(
        'functions/operators/record-decision.ts',
        'if (!record.planHash.startsWith(request.plan)) {',
        'if (request.plan.length < 8) {',
      ),
    ],
    catchers: [test('functions/operators/record-decision.test.ts')],
  },
  {
    name: 'execution-resumed-before-the-write',
    story:
      'The execution is resumed before the decision is stored, and continues even if the write is refused.',
    edits: [
      edit(
        'functions/operators/record-decision.ts',
        'const duplicate =\n    findClosingDuplicate',
        "const eager = { ...record, state: decision.answer === 'deny' ? 'denied' : 'approved', decisions: [...record.decisions, decision] } as const;\n  await resumeExecution(deps, eager, signal);\n  const duplicate = findClosingDuplicate",
      ),
    ],
    catchers: [test('functions/operators/record-decision.test.ts')],
  },
  {
    name: 'token-in-the-response',
    story: 'The response contains the whole record, including the task token.',
    edits: [
      edit(
        'core/approvals/decision.ts',
        'decisionResponse = z.strictObject({',
        'decisionResponse = z.looseObject({',
      ),
      edit(
        'functions/operators/record-decision.ts',
        'state: stored.state,\n    counted,',
        '...stored,\n    counted,',
      ),
    ],
    catchers: [test('functions/operators/answer.test.ts')],
  },
  {
    name: 'repeated-decision-is-refused',
    story:
      'A repeated decision is refused, so an execution that missed the first one waits until it expires.',
    edits: [
      edit(
        'functions/operators/record-decision.ts',
        'findClosingDuplicate(record, decision) ?? findPendingDuplicate(record, decision)',
        'findPendingDuplicate(record, decision)',
      ),
    ],
    catchers: [test('functions/operators/record-decision.test.ts')],
  },
  {
    name: 'slack-parsed-before-its-signature',
    story: 'A Slack request is parsed before its signature is verified.',
    edits: [
      edit(
        'functions/operators/slack.ts',
        'const settings = await deps.slackSettings.read(signal);',
        'const request = parseSlackRequest(input.body);\n  const settings = await deps.slackSettings.read(signal);',
      ),
      edit(
        'functions/operators/slack.ts',
        'const request = parseSlackRequest(input.body);',
        '',
        [2, 2],
      ),
    ],
    catchers: [test('functions/operators/slack.test.ts')],
  },
  {
    name: 'slack-old-button-approves-a-new-plan',
    story:
      'A button press applies to whichever plan is waiting, so an old button approves a new plan.',
    edits: [
      edit('functions/operators/slack-click.ts', ',\n      id: click.approvalId,\n    }', '}'),
    ],
    catchers: [test('functions/operators/slack.test.ts')],
  },
  {
    name: 'slack-approve-attests',
    story: 'The Approve button also answers an attestation request, without a statement.',
    edits: [
      edit(
        'functions/operators/slack-click.ts',
        "answer === 'deny' ? record.purpose : 'approval'",
        'record.purpose',
      ),
      edit(
        'functions/operators/slack-click.ts',
        'purpose, answer, plan: click.plan }',
        "purpose, answer, plan: click.plan, statement: 'Pressed in Slack.' }",
      ),
    ],
    catchers: [test('functions/operators/slack-form.test.ts')],
  },
  {
    name: 'slack-dialog-without-its-plan',
    story: 'A Slack dialog is bound to the approval but not to its plan, which may have changed.',
    edits: [edit('functions/operators/slack-form.ts', 'plan: form.plan', 'plan: record.planHash')],
    catchers: [test('functions/operators/slack-form.test.ts')],
  },
  {
    name: 'slack-guest-attests',
    story: 'A submitted dialog is not checked for guest accounts.',
    edits: [
      edit(
        'functions/operators/slack-approver.ts',
        'request.guest || request.team !== settings.team\n      ?',
        'request.team !== settings.team ?',
      ),
    ],
    catchers: [test('functions/operators/slack-form.test.ts')],
  },
  {
    name: 'slack-posts-without-a-claim',
    story:
      'A message is posted without claiming it first, so two concurrent deliveries both post it.',
    edits: [
      edit(
        'functions/operators/announce-thread.ts',
        "if (!(await slackThreads.claim(post.execution, post.dedupeKey, signal))) return 'duplicate';",
        '',
      ),
    ],
    catchers: [test('functions/operators/announce.test.ts')],
  },
  {
    name: 'slack-older-edit-stays',
    story:
      'The message is edited only once, so after two concurrent presses it may show the older state.',
    edits: [
      edit('functions/operators/slack-update.ts', 'const maxRounds = 4;', 'const maxRounds = 1;'),
    ],
    catchers: [test('functions/operators/slack-form.test.ts')],
  },
  {
    name: 'attested-while-signing',
    story: 'An attestation is accepted without checking that the validator is silent on the chain.',
    edits: [
      edit(
        'functions/operators/record-decision.ts',
        'await validateAttestation(',
        'if (duplicate !== null) await validateAttestation(',
      ),
    ],
    catchers: [test('functions/operators/record-decision.test.ts')],
  },
  {
    name: 'attested-without-a-vantage',
    story:
      'An attestation is accepted while no vantage can see the chain, without warning the attester.',
    edits: [
      edit(
        'functions/operators/require-stopped.ts',
        'acknowledgesChainNotSeen(options.statement) && !ranOutOfTime',
        '!ranOutOfTime',
      ),
    ],
    catchers: [test('functions/operators/record-decision.test.ts')],
  },
  {
    name: 'enrolled-beside-the-old-signer',
    story:
      "Enrolment trusts the custodian's statement, and does not check that the key is silent on the chain.",
    edits: [
      edit(
        'cli/apply/apply.ts',
        '(await requireSilentKeys(context, admissions))',
        '(admissions.length >= 0)',
      ),
    ],
    catchers: [test('test/integration/cli/enrolment-checks.test.ts')],
  },
  {
    name: 'enrolled-at-a-stale-head',
    story:
      'The starting watermark is read before the old signer has stopped, so its last blocks are signed again.',
    edits: [
      edit(
        'cli/apply/apply.ts',
        'const watermarks = await readStartingWatermarks(context, newKeys);',
        '',
      ),
      edit(
        'cli/apply/apply.ts',
        'const silence = await (',
        'const watermarks = await readStartingWatermarks(context, newKeys);\n  const silence = await (',
      ),
    ],
    catchers: [test('test/integration/cli/enrolment-checks.test.ts')],
  },
  {
    name: 'recovered-while-signing',
    story: 'recover does not check that the validator is silent, and takes a healthy one down.',
    edits: [
      edit(
        'cli/recover/recover.ts',
        "if (next.step === 'start') {\n    await requireSilentHolder(",
        'if (false as boolean) {\n    await requireSilentHolder(',
      ),
    ],
    catchers: [test('test/integration/cli/enrolment-checks.test.ts')],
  },
  {
    name: 'watermark-of-another-chain',
    story:
      'An imported sign state is accepted at any height, so one from another chain keeps the validator silent for years.',
    edits: [
      edit(
        'cli/plan/watermarks.ts',
        'if (height <= head + maxLeadOverHead) return null;',
        'if (height >= 0) return null;',
      ),
    ],
    catchers: [test('test/integration/cli/enrolment-checks.test.ts')],
  },
  {
    name: 'relaunch-keeps-the-old-watermark',
    story:
      "A changed chain id is applied like any other change, and keeps the old chain's watermark.",
    edits: [edit('cli/plan/watermarks.ts', '(await checkChainChange(context, change)) ??', '')],
    catchers: [test('test/integration/cli/enrolment-checks.test.ts')],
  },
];
