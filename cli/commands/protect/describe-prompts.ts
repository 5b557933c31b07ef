import type { ChainConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Discovery } from '../../../core/guard/discovery.ts';
import { prompt, withBackNavigation, withHeading, type Terminal } from '../../io/prompt.ts';
import type { Context } from '../../operations/context.ts';
import { promptGuards, promptUnit } from '../../operations/init/guard-prompts.ts';
import { promptCustody } from '../../operations/init/policy-prompts.ts';
import { promptApproval, promptMachines, type PromptDeps } from '../../operations/init/prompts.ts';
import { sshDestination } from '../../operations/ssh/host.ts';
import type { DescribeSource } from './describe-source.ts';
import {
  describeInspection,
  findOnlyUnit,
  inspectHost,
  noFindings,
  toKnownAnswers,
  type Findings,
  type Inspection,
  type OpenHost,
} from './describe-survey.ts';

/** Describes the nodes at a terminal. It asks the questions of `baton init` that they leave open. */

type Inspect = (node: string, chain: ChainConfig, destination?: string) => Promise<Inspection>;

const toTerminal = ({ ask, output }: Context): Terminal => ({
  ask: async (question) => {
    const line = await ask(question.trimEnd());
    if (line !== null) return line;
    throw new BatonError('InputInvalid', 'baton protect needs a terminal to ask its questions', {
      field: '--answers',
      fix: 'Give the answers with --answers FILE.json (docs/reference/init.md#answers-for-baton-protect).',
    });
  },
  print: (text) => {
    for (const line of text.split('\n')) output.progress(line);
  },
  close: () => undefined,
});

/** Going back one question replays the others, which must not connect to each node again. */
const createInspect = (context: Context, openHost: OpenHost): Inspect => {
  const results = new Map<string, Inspection>();
  return async (node, chain, destination) => {
    const key = JSON.stringify([node, destination]);
    const host = openHost(node, destination);
    const found = results.get(key) ?? (await inspectHost(context, host, chain));
    // The operator may fix the cause of a failure, and type the same destination again.
    if (destination === undefined || !(found instanceof BatonError)) results.set(key, found);
    return found;
  };
};

const promptFindings = async (
  terminal: Terminal,
  node: string,
  inspect: (destination?: string) => Promise<Inspection>,
): Promise<Findings> => {
  let destination: string | undefined;
  do {
    const found = await inspect(destination);
    terminal.print(`\n${describeInspection(node, found).join('\n')}`);
    if (!(found instanceof BatonError)) return found;
    destination = await prompt(terminal, {
      field: 'ssh',
      text: `SSH destination of ${node}, such as ubuntu@203.0.113.7, or Enter to describe it yourself`,
      schema: sshDestination.optional(),
      read: (line) => line || undefined,
    });
  } while (destination !== undefined);
  return noFindings;
};

const createSource = (terminal: Terminal, deps: PromptDeps, inspect: Inspect): DescribeSource => {
  const findings = new Map<string, Discovery>();
  const survey = async (node: string, chain: ChainConfig): Promise<Findings> => {
    const found = await promptFindings(terminal, node, (given) => inspect(node, chain, given));
    findings.set(node, found);
    return found;
  };
  return {
    ...promptApproval(terminal),
    getMachines: (entry) =>
      promptMachines(terminal, deps, entry, (node) => survey(node, entry.chain)),
    getCustody: async ({ chain }, { nodes }) =>
      nodes.length > 1 ? promptCustody(terminal, chain) : {},
    getInstall: async (node, subject) => {
      const found = findings.get(node) ?? (await survey(node, subject.chain));
      const headed = withHeading(terminal, `\nAbout the software on ${node}:`);
      const unit =
        findOnlyUnit(found, subject.chain) ?? (await promptUnit(headed, { ...subject, known: {} }));
      const known = toKnownAnswers(subject, found, unit);
      return promptGuards(headed, deps.lookup, { ...subject, known });
    },
    findings,
  };
};

/** @param describe runs again whenever the operator goes back one question. */
export const describeAtTerminal = <T>(
  context: Context,
  { openHost, ...deps }: PromptDeps & { readonly openHost: OpenHost },
  describe: (source: DescribeSource) => Promise<T>,
): Promise<T> => {
  const inspect = createInspect(context, openHost);
  return withBackNavigation(toTerminal(context), (terminal) =>
    describe(createSource(terminal, deps, inspect)),
  );
};
