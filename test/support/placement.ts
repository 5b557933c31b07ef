import type { ValidatorConfig } from '../../core/config/config.ts';
import type { MoveSubject } from '../../core/failover/assess/plan-moves.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import { amber, birch, cedar, makeConfig, makeLease, makeReport } from './core.ts';

/** Validators on the machines amber, birch, cedar and daisy. */

export const daisy = 'i-0da15000000000004' as NodeId;
export const machineIds = { amber, birch, cedar, daisy };

/** Each machine's fields in validators.yaml. The first machine is the holder. */
export type Nodes = Partial<Record<keyof typeof machineIds, Record<string, unknown>>>;

export const formatNodes = (nodes: Nodes): Record<string, unknown>[] =>
  Object.entries(nodes).map(([name, fields]) => {
    const id = (fields['id'] ?? machineIds[name as keyof Nodes]) as string;
    return { name, id, principal: `arn:aws:sts::123456789012:assumed-role/node/${id}`, ...fields };
  });

export const makePlaced = (id: string, nodes: Nodes): ValidatorConfig =>
  makeConfig({ id, holder: Object.keys(nodes)[0], nodes: formatNodes(nodes) });

/** Its first node is the holder, and every node is ready. */
export const makeSubject = (
  id: string,
  nodes: Nodes,
  options: Partial<MoveSubject> = {},
): MoveSubject => {
  const config = makePlaced(id, nodes);
  const holder = config.nodes[0]?.id as NodeId;
  const reports = config.nodes.map((node) => [node.id, makeReport({ node: node.id })] as const);
  return {
    config,
    lease: makeLease({ validator: config.id, holder, candidate: holder }),
    reports: Object.fromEntries(reports),
    head: 100,
    ...options,
  };
};
