import { definition } from '../../infra/asl/harness.ts';
import { describeArchitecture } from './architecture.ts';
import { renderGraph } from './graph.ts';
import { describeLease } from './lease.ts';
import { describeWorkflow } from './workflow.ts';

/** The SVG text of each diagram, by its file name in docs/img. */
export const renderDiagrams = async (): Promise<Record<string, string>> => ({
  'architecture.svg': await renderGraph(describeArchitecture()),
  'workflow.svg': await renderGraph(describeWorkflow(definition)),
  'lease.svg': await renderGraph(describeLease()),
});
