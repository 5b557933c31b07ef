import { KMSClient } from '@aws-sdk/client-kms';
import { onTestFinished } from 'vitest';
import { Keys } from '../../adapters/aws/kms/keys.ts';
import { buildProgram } from '../../cli/baton.ts';
import type { Context } from '../../cli/operations/context.ts';
import { createOutput } from '../../cli/io/output.ts';
import { LocalKms } from '../../local/aws/kms.ts';
import { rootArn, startAwsServer, type AwsServer } from '../../local/aws/server.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { createTestContext } from '../support/cli/cli-harness.ts';

/** The current command line, on the table of `useCli` and with a custody key from the samples. */

interface CustodyKey {
  readonly keyId: string;
  readonly master: string;
}

/** keys.json */
export interface StoredKeys extends CustodyKey {
  /** In base64, by validator, as the guard gets them. */
  readonly plain: Readonly<Record<string, string>>;
  /** Where exported-key.json went. */
  readonly otherStack?: CustodyKey;
}

interface Stack {
  readonly aws: AwsServer;
  readonly context: Context;
  readonly baton: (...args: string[]) => Promise<{ exitCode: number; text: string }>;
}

export const startStack = async ({ keyId, master }: CustodyKey): Promise<Stack> => {
  const kms = new LocalKms({
    clock: systemClock,
    keyId,
    policy: {},
    grantDelayMs: 0,
    master: Buffer.from(master, 'base64'),
  });
  const aws = await startAwsServer([kms]);
  onTestFinished(() => aws.close());
  const client = new KMSClient({
    region: 'us-east-1',
    endpoint: aws.endpoint,
    credentials: aws.principal(rootArn),
  });
  let result = { exitCode: 0, text: '' };
  const print = (text: string): void => {
    result.text += text;
  };
  const setExitCode = (code: number): void => {
    result.exitCode = code;
  };
  const output = createOutput(
    { json: false, verbose: false },
    { out: print, err: print, setExitCode, terminal: false },
  );
  const context = { ...createTestContext(output), keys: new Keys({ keyId, client }) };
  const baton: Stack['baton'] = async (...args) => {
    result = { exitCode: 0, text: '' };
    await buildProgram(
      () => context,
      () => output,
    ).parseAsync(args, { from: 'user' });
    return result;
  };
  return { aws, context, baton };
};
