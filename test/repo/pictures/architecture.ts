import { colors, formatLabel } from './graph.ts';

/** The parts of Baton, numbered in the order of one failover. */
export const describeArchitecture = (): string => `
  rankdir=LR; nodesep=0.45; ranksep=0.35; newrank=true;
  chain [label=${formatLabel('The chain', 'seen through two or', 'more RPC endpoints')}];
  approver [label=${formatLabel('Approver', 'in Slack or a terminal')}];
  subgraph cluster_stack {
    label="Your AWS account"; style=rounded; color="${colors.muted}";
    node [fillcolor="${colors.blue}"];
    watch [label=${formatLabel('Watch', 'Lambda')}];
    workflow [label=${formatLabel('Failover workflow', 'Step Functions', 'lease in DynamoDB', 'key sealed by KMS')}];
  }
  subgraph cluster_machines {
    label="Your machines"; style=rounded; color="${colors.muted}";
    holder [label=${formatLabel('Holder', 'validator and guard', 'signs now')} fillcolor="${colors.amber}"];
    standby [label=${formatLabel('Standby', 'validator and guard', 'has no key')} fillcolor="${colors.green}"];
  }
  { rank=same; watch; workflow }
  chain -> watch [label="  1. signatures stop  "];
  watch -> workflow [label="2. start           "];
  approver -> workflow [label="  3. approve  "];
  workflow -> holder [label="  4. fence, and get proof  "];
  workflow -> standby [label="  5. release the key  "];
`;
