import type { ValidatorConfig } from '../../../core/config/config.ts';
import { endDryRunCommand } from '../../../core/problems/obstacles/kinds.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { joinInstruction, type Finding } from '../../operations/checks/finding.ts';

/** Decides which stage a validator is in, and its next command. Pure: read-stages.ts does the I/O. */

/** `none`: the stack does not know the validator. */
export const stageNames = ['none', 'watch', 'prepare', 'protect', 'retired'] as const;
export type StageName = (typeof stageNames)[number];

/** Where a validator stands within its stage. The text follows the stage's name. */
export const stepDescriptions = {
  'not-stored': 'It is in the file, but not yet stored in the stack.',
  watched: 'Baton monitors it and alerts. It has no nodes.',
  'nodes-not-added': 'The file has nodes without a guard.',
  'nodes-not-stored': 'Its nodes have guards, but not all of them are stored in the stack yet.',
  'check-failed': 'A check failed: see above.',
  'check-unknown': 'A check had no result: see above.',
  'fences-untested': 'Its fences have not passed a recent test.',
  'fences-failed': 'A fence failed its last test.',
  'ready-to-seal': 'It still signs with its own key. You can now seal that key.',
  'ready-to-enrol': 'Baton has its key, but nothing can move until it is enrolled.',
  'no-members': 'It is enrolled, but none of its nodes signs.',
  'dry-run': 'Baton holds its key, but nothing will move: the stack has DryRun=true.',
  paused: 'Baton holds its key, but nothing will move: it is paused.',
  'no-standby': 'Baton holds its key, but it has no second node to move to.',
  'not-drilled': 'Baton holds its key, but no recent drill shows that a move works.',
  'watch-mode': 'Baton holds its key, but starts no failover: its policy.mode is watch.',
  done: 'Nothing is left to set up.',
  retired: 'Baton neither watches nor moves it.',
} as const;
export type Step = keyof typeof stepDescriptions;
export const stepNames = Object.keys(stepDescriptions) as [Step, ...Step[]];

export interface Stage {
  readonly validator: ValidatorId;
  readonly stage: StageName;
  readonly step: Step;
  /** Null if nothing is left to do. */
  readonly next: string | null;
}

export interface StageFacts {
  readonly validator: ValidatorId;
  readonly stage: StageName;
  /** The stored configuration, if it has nodes. */
  readonly config: ValidatorConfig | undefined;
  /** The path of the local validators.yaml. */
  readonly file: string;
  /** Undefined unless that file gives the validator nodes. */
  readonly fileNodes:
    | {
        /** The arguments of `baton node add` for the nodes without a guard. */
        readonly toAdd: readonly string[];
        readonly areStored: boolean;
      }
    | undefined;
  readonly isSealed: boolean;
  /** A guard reports that it signs. */
  readonly hasSigner: boolean;
  /** Those of the validator, and of the stack. */
  readonly findings: readonly Finding[];
}

type Position = Pick<Stage, 'step' | 'next'>;

export const defaultFile = 'validators.yaml';

const fileOption = (file: string): string => (file === defaultFile ? '' : ` --file ${file}`);

const findProblem = ({ findings }: StageFacts, check: string): Finding | undefined =>
  findings.find((found) => found.check === check && ['warn', 'fail'].includes(found.state));

const findNodesStep = ({ fileNodes, file }: StageFacts): Position | undefined => {
  if (!fileNodes) return undefined;
  if (fileNodes.toAdd.length > 0) {
    const next = `baton node add ${fileNodes.toAdd.join(' ')}${fileOption(file)}`;
    return { step: 'nodes-not-added', next };
  }
  return fileNodes.areStored
    ? undefined
    : { step: 'nodes-not-stored', next: `baton apply ${file} --prepare` };
};

/** A failed check goes before the fences, whose test it would probably fail too. */
const findChecksStep = (facts: StageFacts): Position | undefined => {
  // A dry run has a step of its own.
  const others = facts.findings.filter(
    ({ check, next }) => check !== 'fences' && next !== endDryRunCommand,
  );
  const failed = others.find(({ state }) => state === 'fail');
  if (failed) return { step: 'check-failed', next: joinInstruction(failed) ?? failed.next };
  const unknown = facts.findings.find(({ state }) => state === 'unknown');
  return unknown && { step: 'check-unknown', next: unknown.next };
};

const findFencesStep = (facts: StageFacts): Position | undefined => {
  const fences = findProblem(facts, 'fences');
  if (!fences) return undefined;
  return { step: fences.state === 'fail' ? 'fences-failed' : 'fences-untested', next: fences.next };
};

const findKeyStep = ({ validator, config, file, isSealed }: StageFacts): Position => {
  if (config?.kmsKey !== undefined) {
    return { step: 'ready-to-enrol', next: `baton apply ${file} --wait   (as custodian)` };
  }
  return isSealed
    ? {
        step: 'ready-to-enrol',
        next: `baton apply ${file} --wait --identity FILE   (as custodian)`,
      }
    : {
        step: 'ready-to-seal',
        next: `baton seal ${validator} --key-file FILE --recovery age1…   (as custodian)`,
      };
};

const findDryRunStep = (facts: StageFacts): Position | undefined => {
  const dryRun = facts.config?.custody === 'release' ? findProblem(facts, 'dry-run') : undefined;
  return dryRun && { step: 'dry-run', next: dryRun.next };
};

const findProtectedStep = (facts: StageFacts): Position => {
  const { validator, config, file, hasSigner } = facts;
  const done: Position = { step: 'done', next: null };
  if (config?.custody === 'gate') {
    return hasSigner
      ? done
      : { step: 'no-members', next: `baton gate add ${validator} ${config.holder}` };
  }
  const pause = findProblem(facts, 'pause');
  if (pause) return { step: 'paused', next: pause.next };
  if (config?.nodes.length === 1) return { step: 'no-standby', next: 'baton init --add' };
  const drill = findProblem(facts, 'drill');
  if (drill) return { step: 'not-drilled', next: drill.next };
  return config?.policy.mode === 'watch'
    ? { step: 'watch-mode', next: `Set policy.mode to approve or auto, then: baton apply ${file}` }
    : done;
};

const findPosition = (facts: StageFacts): Position => {
  const { validator, file } = facts;
  switch (facts.stage) {
    case 'none':
      return findNodesStep(facts) ?? { step: 'not-stored', next: `baton apply ${file}` };
    case 'watch':
      return (
        findNodesStep(facts) ??
        findChecksStep(facts) ?? {
          step: 'watched',
          next: `baton protect ${validator}${fileOption(file)}`,
        }
      );
    case 'prepare':
      return (
        findNodesStep(facts) ?? findChecksStep(facts) ?? findFencesStep(facts) ?? findKeyStep(facts)
      );
    case 'protect':
      return (
        findChecksStep(facts) ??
        findDryRunStep(facts) ??
        findFencesStep(facts) ??
        findProtectedStep(facts)
      );
    case 'retired':
      return {
        step: 'retired',
        next: facts.fileNodes
          ? `baton node remove --all --validator ${validator}${fileOption(file)}   (or, to bring it back: baton undo ${validator})`
          : null,
      };
  }
};

export const decideStage = (facts: StageFacts): Stage => ({
  validator: facts.validator,
  stage: facts.stage,
  ...findPosition(facts),
});
