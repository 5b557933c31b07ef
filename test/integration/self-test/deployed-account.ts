import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { parseDocument, stringify, type Document } from 'yaml';
import { root } from '../../../adapters/os/installation.ts';
import { doctorJson } from '../../../cli/commands/doctor/json.ts';
import { account, region } from '../../../local/deployment.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { samBucket } from '../accounts/cloudformation.ts';
import { startEmptyAccount } from '../accounts/empty-account.ts';

/** Deploys an ejected folder to an empty account, and runs the real command line against it. */

export interface CommandOutcome {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

const originals = new Map<string, string>();

/** @param editTemplate plants a fault in the template before it is deployed. */
export const deployAccount = async (
  ejected: string,
  editTemplate?: (template: Document) => void,
) => {
  const dir = tempDirForTest('baton-self-test-');
  const file = join(ejected, 'template.yaml');
  const original = originals.get(file) ?? readFileSync(file, 'utf8');
  originals.set(file, original);
  const template = parseDocument(original, { logLevel: 'error' });
  editTemplate?.(template);
  writeFileSync(file, template.toString({ lineWidth: 0 }));

  const aws = await startEmptyAccount(dir, ejected, () => undefined);
  onTestFinished(() => aws.close());
  aws.s3.objects.set(`/${samBucket}/template`, Buffer.from(original));
  await aws.cloudFormation.handle(
    'CreateStack',
    {
      StackName: 'baton',
      TemplateURL: `${aws.s3.url}/${samBucket}/template`,
      'Capabilities.member.1': 'CAPABILITY_NAMED_IAM',
    },
    { arn: `arn:aws:sts::${account}:assumed-role/administrator/dana`, region },
  );

  const baton = (...args: string[]): Promise<CommandOutcome> =>
    new Promise((resolve) => {
      const options = { cwd: dir, env: { ...aws.env, HOME: dir } };
      execFile(
        process.execPath,
        [join(root, 'cli/baton.ts'), ...args],
        options,
        (error, stdout, stderr) => {
          resolve({ exitCode: Number(error?.code ?? 0), stdout, stderr });
        },
      );
    });
  const selfTest = async (...args: string[]) => {
    const { exitCode, stdout } = await baton('doctor', '--self-test', '--json', ...args);
    const { findings } = doctorJson.parse(JSON.parse(stdout));
    const problems = findings.filter(({ state }) => state !== 'ok');
    return {
      exitCode,
      findings,
      problems: Object.fromEntries(problems.map((item) => [item.check, item])),
    };
  };
  const apply = (...validators: object[]): Promise<CommandOutcome> => {
    writeFileSync(
      join(dir, 'validators.yaml'),
      stringify({ version: 1, validators }, { aliasDuplicateObjects: false }),
    );
    return baton('apply', 'validators.yaml', '--yes');
  };
  return { ...aws, baton, selfTest, apply };
};
