import { nodeName, type ValidatorConfig, type NodeConfig } from './config.ts';

export interface Named {
  readonly config:
    | { readonly nodes: readonly Pick<ValidatorConfig['nodes'][number], 'id' | 'name'>[] }
    | undefined;
}

export const getNodeName = ({ config }: Named, node: string): string =>
  config ? nodeName(config, node) : node;

/** The node that signed with its own key. A move does not change `holder` in the configuration. */
export const getFirstHolder = ({
  nodes,
  holder,
}: Pick<ValidatorConfig, 'nodes' | 'holder'>): NodeConfig =>
  nodes.find(({ name }) => name === holder) as NodeConfig;
