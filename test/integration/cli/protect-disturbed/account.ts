import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { root } from '../../../../adapters/os/installation.ts';
import type { Clock } from '../../../../core/safety/time.ts';
import { localEc2 } from '../../../../local/aws/ec2.ts';
import { startAwsServer } from '../../../../local/aws/server.ts';
import { homeSite } from '../../../../local/aws/sites.ts';
import { LocalSsm, readDocument } from '../../../../local/aws/ssm.ts';
import type { LocalMachine, Machines } from '../../../../local/machines.ts';
import { loadTemplate, resolveTemplate, type Resolved } from '../../../../local/template/index.ts';
import { siteName } from '../../../../core/config/site.ts';
import { stateMachine } from '../../../safety/sim/cloud/lambda.ts';
import { CloudFormation } from '../../accounts/cloudformation.ts';
import { Inventory } from '../../accounts/inventory.ts';
import { startS3 } from '../../accounts/s3.ts';

export const administrator = `arn:aws:iam::${homeSite.account}:user/robin`;

const template = loadTemplate(join(root, 'template.yaml'));
const documents = { 'baton-install': readDocument(join(root, 'infra/documents/install.yaml')) };
const homeKey = `${siteName(homeSite)}/baton`;

const resolveHome = (parameters: Record<string, string>): Resolved =>
  resolveTemplate(template, { ...homeSite, stack: 'baton', parameters });

/** What an administrator uses, on loopback: CloudFormation, IAM, EC2, SSM and S3. */
export class Account {
  readonly inventory: Inventory;
  /** The uploads to S3, by path. */
  objects = new Map<string, Buffer>();
  readonly #cloudFormation: CloudFormation;
  readonly #clock: Clock;

  /** It has a new stack of template.yaml, and no other. */
  constructor(clock: Clock) {
    this.#clock = clock;
    this.#cloudFormation = new CloudFormation(
      { uploaded: (_, parameters) => resolveHome(parameters), onDeployed: () => undefined },
      clock,
    );
    this.#cloudFormation.stacks.set(homeKey, {
      body: 'http://s3.invalid/template.yaml',
      resolved: resolveHome({ AlertEmail: 'ops@example.com' }),
      status: 'CREATE_COMPLETE',
      atMs: 0,
    });
    this.inventory = new Inventory(() => this.#cloudFormation.live(), clock);
  }

  isSet(parameter: 'DryRun' | 'SingleOperator'): boolean {
    return this.#cloudFormation.stacks.get(homeKey)?.resolved.parameters[parameter] === 'true';
  }

  /** Until the test ends, every SDK client of this process reaches these services. */
  async start(getMachine: (id: string) => LocalMachine | undefined): Promise<void> {
    const clock = this.#clock;
    const machines: Machines = {
      get: getMachine,
      getRecord: (id) => this.inventory.records.get(id),
    };
    const ec2 = localEc2({ machines, clock, settleMs: 0, lagMs: 0 });
    const ssm = new LocalSsm({ machines, clock, documents, visibleAfterMs: 3_000 });
    const aws = await startAwsServer([
      ...this.inventory.services([ec2, ssm]),
      this.#cloudFormation,
    ]);
    const s3 = await startS3(() => true);
    this.objects = s3.objects;
    const { accessKeyId, secretAccessKey } = aws.principal(administrator);
    const variables = {
      AWS_ENDPOINT_URL: aws.endpoint,
      AWS_ENDPOINT_URL_S3: s3.url,
      AWS_REGION: homeSite.region,
      AWS_PROFILE: undefined,
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
      BATON_STATE_MACHINE: stateMachine,
      BATON_KMS_KEY: 'alias/baton',
    };
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
    onTestFinished(async () => {
      vi.unstubAllEnvs();
      await aws.close();
      await s3.close();
    });
  }
}
