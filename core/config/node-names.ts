import { nodeName, type ValidatorConfig } from './config.ts';

export interface Named {
  readonly config:
    | { readonly nodes: readonly Pick<ValidatorConfig['nodes'][number], 'id' | 'name'>[] }
    | undefined;
}

export const getNodeName = ({ config }: Named, node: string): string =>
  config ? nodeName(config, node) : node;
