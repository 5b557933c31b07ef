import { createDraft } from '../../../cli/init/file.ts';
import { promptValidator } from '../../../cli/init/prompts.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { amber, birch } from '../../support/core.ts';
import { publicKey, validator } from './enrolment.ts';
import { chainId } from './guard-run.ts';

/**
 * The configuration that `baton init` writes for two EC2 nodes and two vantages, when the operator
 * accepts every default except the mode.
 */
export const buildInitConfig = async (mode: 'auto' | 'approve'): Promise<ValidatorConfig> => {
  const principal = (id: string): string => `arn:aws:sts::123456789012:assumed-role/node/${id}`;
  const answers: readonly (readonly [RegExp, string[]])[] = [
    [/^Id of the validator/, [validator]],
    [/chain.?id/i, [chainId]],
    [/public.?key|pub_key/i, [publicKey]],
    [/^Name of the node/, ['amber', 'birch']],
    [/^Its instance id/, [amber, birch]],
    [/role of your own/, [principal(amber), principal(birch)]],
    [/^Name of vantage/, ['east', 'west']],
    [/^Its endpoint/, ['https://east.example', 'https://west.example']],
    [/^Mode/, [mode]],
    [/^Who may approve/, ['role/approver']],
  ];
  const given = await promptValidator(
    {
      ask: async (question) =>
        answers.find(([pattern]) => pattern.test(question))?.[1].shift() ?? '',
      print: () => undefined,
      close: () => undefined,
    },
    [],
  );
  const [config] = createDraft(given, 'validators.yaml').file.validators;
  const unused = answers.find(([, left]) => left.length > 0);
  if (!config || unused) throw new Error(`baton init no longer asks ${String(unused?.[0])}`);
  return config;
};
