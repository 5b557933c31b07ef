import { createDraft } from '../../../cli/operations/draft/file.ts';
import { readFleet } from '../../../cli/commands/init/init.ts';
import { promptAnswers } from '../../../cli/commands/init/prompts.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { amber, birch } from '../../support/core.ts';
import { answeringTerminal, fakeLookup } from '../../support/cli/init.ts';
import { publicKey, validator } from './enrolment.ts';
import { chainId } from './node/guard-run.ts';

/**
 * The configuration that `baton init` writes for two EC2 nodes and two vantages, when the operator
 * accepts every default except the mode.
 */
export const buildInitConfig = async (mode: 'auto' | 'approve'): Promise<ValidatorConfig> => {
  const principal = (id: string): string => `arn:aws:sts::123456789012:assumed-role/node/${id}`;
  const { terminal, listUnused } = answeringTerminal({
    'Write this': [],
    Network: 'cometbft',
    'Chain id': chainId,
    'Public key': publicKey,
    'Id of the validator': validator,
    'First RPC': 'https://east.example https://west.example',
    'Names of the nodes': 'amber birch',
    'Instance id': [amber, birch],
    Unit: 'gaiad',
    'Change the custody': 'y',
    Mode: mode,
    'Who may approve': 'role/approver',
  });
  const given = await promptAnswers(terminal, {
    lookup: fakeLookup,
    stackName: 'baton',
    fleet: readFleet(undefined, 'validators.yaml'),
  });
  const [config] = createDraft(given, 'validators.yaml').file.validators;
  const unused = listUnused();
  if (!config || unused.length > 0) throw new Error(`baton init no longer asks ${unused.join()}`);
  // `baton node add` writes the principals.
  const nodes = config.nodes.map((node) => ({ ...node, principal: principal(node.id) }));
  const vantages = ['east', 'west'].map((name) => ({ name, url: `https://${name}.example` }));
  return { ...config, nodes, vantages };
};
