/**
 * How many validators a node's role can name. NodePolicy lists the items of each, and more do not
 * fit into IAM's 6,144 characters. infra/templates/node.yaml has a tag for each.
 */
export const maxValidatorsPerMachine = 16;
