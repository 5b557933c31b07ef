import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { LocalKms } from '../../../local/aws/kms.ts';
import { startAwsServer, type AwsServer } from '../../../local/aws/server.ts';
import { nodePrincipal } from '../../../local/cloud.ts';
import { amber } from '../../support/core.ts';

export interface RefusingKms extends AwsServer {
  /** Amber's. */
  readonly accessKeyId: string;
}

/** A KMS with the custody key `k` and no grant: a hand-over finds its route open, and no key opens. */
export const startRefusingKms = async (): Promise<RefusingKms> => {
  const kms = new LocalKms({ clock, keyId: 'k', policy: {}, grantDelayMs: 0 });
  const server = await startAwsServer([kms]);
  return { ...server, accessKeyId: server.principal(nodePrincipal(amber)).accessKeyId };
};
