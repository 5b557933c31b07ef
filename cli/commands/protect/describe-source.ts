import type { Discovery } from '../../../core/guard/discovery.ts';
import type { InstallAnswers } from '../../operations/draft/answers.ts';
import type { GuardSubject } from '../../operations/init/guard-prompts.ts';
import type { ApprovalSource, Entry, Machines } from '../../operations/init/prompts.ts';

/** Where the description of the nodes comes from: the terminal, or an answers file. */
export interface DescribeSource extends ApprovalSource {
  /** On Ethereum, an answers file may override how the keys are held. */
  readonly withMode?: (entry: Entry) => Entry;
  readonly getMachines: (entry: Entry) => Promise<Machines>;
  /** Empty for the default, custody release. */
  readonly getCustody: (entry: Entry, machines: Machines) => Promise<Pick<Entry, 'custody'>>;
  readonly getInstall: (node: string, subject: GuardSubject) => Promise<InstallAnswers>;
  /** What each node has shown so far. */
  readonly findings: ReadonlyMap<string, Discovery>;
}
