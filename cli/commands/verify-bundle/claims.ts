import { z } from 'zod';
import { hashJson } from '../../../core/canonical.ts';
import { plan as planSchema, type Plan } from '../../../core/failover/plan.ts';
import { getPrincipalName, maySelfApprove } from '../../../core/safety/approval.ts';
import { checkBatchApproval, checkListed } from '../../../core/safety/batch-approval.ts';
import { findAssessment } from '../../operations/bundle/assessment.ts';
import type { BundleRecord } from '../../operations/bundle/format.ts';
import { listContent } from '../../operations/bundle/list.ts';

/**
 * Checks that the records of a bundle are consistent with each other. The hash chain (format.ts)
 * shows that they were not changed.
 */

export interface Claim {
  readonly claim: string;
  /** `unknown`: the bundle contains too little to decide. */
  readonly state: 'holds' | 'broken' | 'unknown';
  readonly sentence: string;
}

const holds = (claim: string, sentence: string): Claim => ({ claim, state: 'holds', sentence });
const broken = (claim: string, sentence: string): Claim => ({ claim, state: 'broken', sentence });
const unknown = (claim: string, sentence: string): Claim => ({ claim, state: 'unknown', sentence });

const findContents = (
  records: readonly BundleRecord[],
  kind: string,
): readonly Readonly<Record<string, unknown>>[] =>
  records.filter((record) => record.kind === kind).map(({ content }) => content);

const singletonKinds = [
  'execution',
  'input',
  'plan',
  'config',
  'list',
  'timings',
  'lease',
  'bundle',
] as const;

const checkRecordCounts = (records: readonly BundleRecord[]): Claim => {
  const duplicated = singletonKinds.find((kind) => findContents(records, kind).length > 1);
  if (duplicated !== undefined)
    return broken('records', `It has more than one ${duplicated} record.`);
  const missing = (['bundle', 'execution', 'timings'] as const).find(
    (kind) => findContents(records, kind).length === 0,
  );
  return missing === undefined
    ? holds('records', 'It holds one execution.')
    : broken('records', `It has no ${missing} record.`);
};

interface RecordedPlan {
  readonly plan: Plan;
  readonly planHash: unknown;
}

/** Releases before 0.4 left out a plan with a field that they did not know, but kept its event. */
const findDroppedPlan = (records: readonly BundleRecord[]): StateExit['output'] | undefined =>
  /^0\.[1-3]\./.test(String(findContents(records, 'bundle')[0]?.['version']))
    ? findAssessment(findStateExits(records, 'Assess', 'TakeTerm'))
    : undefined;

const findPlan = (records: readonly BundleRecord[]): RecordedPlan | undefined => {
  const content = findContents(records, 'plan')[0] ?? findDroppedPlan(records);
  const plan = planSchema.safeParse(content?.['plan']);
  return plan.success ? { plan: plan.data, planHash: content?.['planHash'] } : undefined;
};

const checkPlan = (records: readonly BundleRecord[], recorded: RecordedPlan | undefined): Claim => {
  const claim = 'plan';
  const [execution] = findContents(records, 'execution');
  if (!recorded) {
    return findContents(records, 'plan').length === 0
      ? unknown(claim, 'It holds no plan: the execution ended before one was made.')
      : broken(
          claim,
          'Its plan cannot be read. If a newer baton wrote it, verify it with that one.',
        );
  }
  if (hashJson(recorded.plan) !== recorded.planHash) {
    return broken(claim, 'The plan does not match its recorded hash.');
  }
  if (
    recorded.plan.execution !== execution?.['execution'] ||
    recorded.plan.validator !== execution['validator']
  ) {
    return broken(claim, 'The plan belongs to another execution.');
  }
  return holds(
    claim,
    `The plan has the hash ${String(recorded.planHash).slice(0, 12)}, which the approval request named.`,
  );
};

const checkConfig = (
  records: readonly BundleRecord[],
  recorded: RecordedPlan | undefined,
): Claim => {
  const claim = 'configuration';
  const [stored] = findContents(records, 'config');
  if (!stored || !recorded) {
    return unknown(claim, 'Nothing to compare: it holds no configuration, or no plan.');
  }
  if (stored['hash'] !== recorded.plan.config) {
    return unknown(
      claim,
      'The configuration was changed after the plan was made: the bundle does not have the version that the plan used.',
    );
  }
  if (stored['redacted'] === true) {
    return unknown(
      claim,
      'Its recorded hash is the plan’s, but cannot be recomputed: parts of its URLs were removed, because they may hold credentials.',
    );
  }
  return hashJson(stored['config']) === stored['hash']
    ? holds(claim, 'The configuration is the one that the plan was made with.')
    : broken(claim, 'The configuration does not match its recorded hash.');
};

const stateExit = z.looseObject({
  id: z.number(),
  type: z.string(),
  name: z.string(),
  output: z.record(z.string(), z.unknown()),
});
type StateExit = z.infer<typeof stateExit>;

const findStateExits = (
  records: readonly BundleRecord[],
  ...states: string[]
): readonly StateExit[] =>
  findContents(records, 'event').flatMap((event) => {
    const parsed = stateExit.safeParse(event);
    return parsed.success &&
      parsed.data.type.endsWith('StateExited') &&
      states.includes(parsed.data.name)
      ? [parsed.data]
      : [];
  });

const findFences = (records: readonly BundleRecord[]): readonly StateExit[] =>
  findStateExits(records, 'Fence').filter(({ output }) => output['state'] === 'fenced');
const findReleases = (records: readonly BundleRecord[]): readonly StateExit[] =>
  findStateExits(records, 'ReleaseKey').filter(({ output }) => output['holder'] !== undefined);

const checkHistory = (records: readonly BundleRecord[]): Claim => {
  const ids = findContents(records, 'event').map(({ id }) => Number(id));
  if (ids.length === 0) return unknown('history', 'It holds no history.');
  return ids.every((id, index) => id === index + 1)
    ? holds('history', `The history is complete: ${ids.length} events in a row.`)
    : broken('history', 'History events are missing or out of order.');
};

const checkRelease = (records: readonly BundleRecord[]): Claim => {
  const claim = 'release';
  const ids = findReleases(records).map(({ id }) => id);
  if (ids.length === 0) return holds(claim, 'Nothing was released to another node.');
  const unproven = ids.find(
    (releaseId, index) =>
      !findFences(records).some(({ id }) => id < releaseId && id > (ids[index - 1] ?? 0)),
  );
  return unproven === undefined
    ? holds(claim, `The key was released (event ${ids.join(', ')}) after the fence was proven.`)
    : broken(claim, `The key was released (event ${unproven}) and no fence was proven before.`);
};

const checkEvidence = (
  records: readonly BundleRecord[],
  recorded: RecordedPlan | undefined,
): Claim => {
  const claim = 'evidence';
  const kinds = [
    ...findFences(records).map(({ output }) => output['kind']),
    ...findContents(records, 'evidence').map(({ kind }) => kind),
  ];
  if (kinds.length === 0) return holds(claim, 'No fence was proven in it.');
  if (!recorded) return broken(claim, 'It holds evidence of a fence, but no plan that accepts it.');
  const unaccepted = kinds.find(
    (kind) => !recorded.plan.accepts.some((accepted) => accepted === kind),
  );
  return unaccepted === undefined
    ? holds(claim, `The plan accepts what proved the fence: ${[...new Set(kinds)].join(', ')}.`)
    : broken(
        claim,
        `What proved the fence (${JSON.stringify(unaccepted)}) is not accepted by the plan.`,
      );
};

const approvalContent = z.looseObject({
  purpose: z.string(),
  planHash: z.string(),
  state: z.string(),
  quorum: z.number(),
  requester: z.string(),
  decisions: z.array(z.looseObject({ by: z.string(), answer: z.string() })),
});

const isSelfApprovalAllowed = (records: readonly BundleRecord[]): boolean =>
  findStateExits(records, 'TakeTerm').some(({ output }) => output['selfApproved'] === true);

/** Null unless the bundle holds the approval of a list of moves that the plan names. */
const checkListApproval = (records: readonly BundleRecord[], plan: Plan): Claim | null => {
  const list = listContent.safeParse(findContents(records, 'list')[0]).data;
  if (!plan.batch || !list?.record) return null;
  const { batch, record } = list;
  // The list may have ended or expired since the move began.
  const stored = { batch, hash: hashJson(batch), hasEnded: false, record };
  const failed = [
    checkListed(stored, plan, batch.createdAtMs),
    checkBatchApproval(stored, {
      policy: plan.approval.required ? plan.approval : null,
      singleOperator: isSelfApprovalAllowed(records),
    }),
  ].find((verdict) => !verdict.ok);
  if (failed)
    return broken('approval', `The list ${batch.id} does not cover it: ${failed.reason}.`);
  const names = record.decisions.map(({ by }) => getPrincipalName(by)).join(', ');
  const requester = getPrincipalName(batch.requester);
  return holds(
    'approval',
    `The move is on the list ${batch.id}, which ${requester} requested and ${names} approved.`,
  );
};

const checkApproval = (
  records: readonly BundleRecord[],
  recorded: RecordedPlan | undefined,
): Claim => {
  const claim = 'approval';
  if (findReleases(records).length === 0) {
    return holds(claim, 'Nothing was released, so nothing had to be approved.');
  }
  if (!recorded) return broken(claim, 'The key was released and there is no plan.');
  const listed = checkListApproval(records, recorded.plan);
  if (listed) return listed;
  const { approval, resumes, undoes } = recorded.plan;
  if (undoes && !approval.required) {
    return holds(claim, `It took the way back that the approved plan of ${undoes} names.`);
  }
  if (resumes && !approval.required) {
    return holds(
      claim,
      `It finished the move of ${resumes.claim}; any approval is recorded there.`,
    );
  }
  if (!approval.required) return holds(claim, 'The policy required no approval.');
  const approvals = findContents(records, 'people').flatMap(
    (content) => approvalContent.safeParse(content).data ?? [],
  );
  const record = approvals.find(
    ({ purpose, planHash }) => purpose === 'approval' && planHash === recorded.planHash,
  );
  if (!record) return unknown(claim, 'The record of the approval is not in it.');
  const approvers = new Set(
    record.decisions
      .filter(({ answer }) => answer === 'approve')
      .map(({ by }) => getPrincipalName(by)),
  );
  const independent = [...approvers].filter(
    (approver) => approver !== getPrincipalName(record.requester),
  );
  if (
    record.state === 'approved' &&
    independent.length < approvers.size &&
    maySelfApprove(isSelfApprovalAllowed(records), approval.quorum)
  ) {
    return holds(
      claim,
      `The plan was self-approved by ${getPrincipalName(record.requester)}, as SingleOperator=true allows.`,
    );
  }
  return record.state === 'approved' &&
    independent.length >= recorded.plan.approval.quorum &&
    independent.length === approvers.size
    ? holds(
        claim,
        `The plan was approved by ${independent.join(', ')}, none of whom had requested it.`,
      )
    : broken(claim, 'The key was released and the plan lacks the required approvals.');
};

/**
 * If a new holder did not sign, the next release has its own plan, which needs its own approval.
 */
const checkLaterApprovals = (records: readonly BundleRecord[]): Claim[] =>
  findReleases(records)
    .slice(1)
    .map((release) => {
      const reassessment = findStateExits(records, 'Reassess').findLast(
        ({ id }) => id < release.id,
      );
      const plan = planSchema.safeParse(reassessment?.output['plan']).data;
      return checkApproval(records, plan && { plan, planHash: reassessment?.output['planHash'] });
    });

/** @returns the result of each check. The bundle is sound if none is broken. */
export const checkClaims = (records: readonly BundleRecord[]): Claim[] => {
  const recorded = findPlan(records);
  return [
    checkRecordCounts(records),
    checkPlan(records, recorded),
    checkConfig(records, recorded),
    checkHistory(records),
    checkApproval(records, recorded),
    ...checkLaterApprovals(records),
    checkRelease(records),
    checkEvidence(records, recorded),
  ];
};
