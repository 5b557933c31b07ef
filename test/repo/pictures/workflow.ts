import type { Definition, State } from '../../../local/asl/definition.ts';
import { colors, formatLabel } from './graph.ts';

/**
 * The state machine, reduced to its tasks. Choices and waits become the arrows between them. Nearly
 * every task can end the execution early, so those arrows to Conclude are left out.
 */

const lastTask = 'Conclude';
/** The one choice that is drawn, because three tasks share it. */
const junction = 'Assessed';

/** A failover in which nothing goes wrong. */
export const usualPath: readonly string[] = [
  'Assess',
  junction,
  'CheckBeforeAsking',
  'RequestApproval',
  'CheckRelease',
  'TakeTerm',
  'Fence',
  'ReleaseKey',
  'Verify',
  'Settle',
  'Rejoin',
  lastTask,
];

const captions: Readonly<Record<string, string>> = {
  Assess: 'probe again, pick a standby',
  CheckBeforeAsking: 'rehearse the release',
  RequestApproval: 'wait for an approver',
  CheckRelease: 'rehearse it again',
  TakeTerm: 'raise the term',
  Fence: 'prove that the holder cannot sign',
  ReleaseKey: 'give the key to the standby',
  Verify: 'find its signature on the chain',
  Settle: 'return the lease to HELD',
  Rejoin: 'make the old holder a standby',
  Conclude: 'record the outcome',
  RestartHolder: 'start its guard again',
  RequestAttestation: 'ask an operator to stop it',
  RequestCutApproval: 'ask to cut a shared machine',
  Reinstate: 'the holder keeps the key',
  ReinstateIfAlive: 'the holder keeps it, after an error',
  Reassess: 'pick another standby',
  RejoinFirst: 'ready the first holder again',
  CallPerson: 'page an operator',
};

export interface TaskEdge {
  readonly from: string;
  readonly to: string;
  /** True if only an error of the task leads there. */
  readonly isError: boolean;
}

const isDrawn = (definition: Definition, name: string): boolean =>
  name === junction || definition.States[name]?.Type === 'Task';

const listTargets = (state: State | undefined): string[] => {
  if (state?.Type === 'Choice') {
    return [...state.Choices.map(({ Next }) => Next), ...(state.Default ? [state.Default] : [])];
  }
  return state && 'Next' in state && state.Next ? [state.Next] : [];
};

/** Follows choices and waits until each path reaches a state that is drawn. */
const findDrawn = (definition: Definition, starts: readonly string[]): string[] => {
  const reached = new Set(starts);
  for (const name of reached) {
    if (isDrawn(definition, name)) continue;
    for (const target of listTargets(definition.States[name])) reached.add(target);
  }
  return [...reached].filter((name) => isDrawn(definition, name));
};

export const listTaskEdges = (definition: Definition): TaskEdge[] =>
  Object.entries(definition.States).flatMap(([from, state]) => {
    if (!isDrawn(definition, from)) return [];
    const catchers = state.Type === 'Task' ? (state.Catch ?? []) : [];
    const onResult = findDrawn(definition, listTargets(state));
    const onError = findDrawn(
      definition,
      catchers.map(({ Next }) => Next),
    );
    return [...new Set([...onResult, ...onError])]
      .filter((to) => to !== from)
      .map((to) => ({ from, to, isError: !onResult.includes(to) }));
  });

const isUsual = ({ from, to }: TaskEdge): boolean =>
  usualPath.includes(from) && usualPath[usualPath.indexOf(from) + 1] === to;

const describeTask = (name: string): string => {
  if (name === junction) {
    return `${name} [label="" shape=diamond style=filled width=0.3 height=0.3 group=usual];`;
  }
  const caption = captions[name];
  if (caption === undefined) throw new Error(`The task ${name} needs a caption in workflow.ts.`);
  const style = usualPath.includes(name) ? `group=usual fillcolor="${colors.blue}"` : '';
  return `${name} [label=${formatLabel(name, caption)} ${style}];`;
};

const describeEdge = (edge: TaskEdge): string => {
  const arrow = `${edge.from} -> ${edge.to}`;
  if (isUsual(edge)) return `${arrow} [weight=100 penwidth=2.2 color="${colors.text}"];`;
  return edge.isError ? `${arrow} [style=dashed color="${colors.error}"];` : `${arrow};`;
};

export const describeWorkflow = (definition: Definition): string => {
  const others = Object.keys(definition.States).filter(
    (name) => definition.States[name]?.Type === 'Task' && !usualPath.includes(name),
  );
  const edges = listTaskEdges(definition).filter((edge) => edge.to !== lastTask || isUsual(edge));
  return [
    'nodesep=0.4; ranksep=0.32;',
    ...[...usualPath, ...others].map(describeTask),
    ...[...edges.filter(isUsual), ...edges.filter((edge) => !isUsual(edge))].map(describeEdge),
  ].join('\n');
};
