import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import type { Table } from '../../../adapters/aws/stores/items.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import type { Clock } from '../../../core/safety/time.ts';
import { selfTestResponse, type SelfTestCheck } from '../../../core/self-test/check.ts';
import { templateFile, findBundles } from '../../../infra/build/built.ts';
import type { Call, Service } from '../../../local/aws/server.ts';
import { startCloud, type Cloud } from '../../../local/cloud.ts';
import { account, loadDeployment, region, type Artifacts } from '../../../local/deployment.ts';
import { PolicyEnforcer } from '../../infra/iam/policy-enforcer.ts';
import { collectPolicies, type Policy } from '../../infra/iam/stack.ts';
import { hangMs } from '../../support/wait.ts';
import { builtStack, patientTimers } from '../../support/built-stack.ts';
import { ManualTimeouts } from '../../support/patient-clock.ts';

/** A new stack with the template's defaults and no validator, whose policies are enforced. */

type Serve = Service['handle'];

export interface Faults {
  /** Edits every policy. */
  readonly changePolicy?: (policy: Policy) => Policy;
  /** Sees every authorized call before it is served. */
  readonly onCall?: (call: Call) => void | Promise<void>;
  /** Replaces KMS. */
  readonly kms?: (real: Serve) => Serve;
}

export interface ExerciseCloud {
  readonly cloud: Cloud;
  /** With an administrator's rights. */
  readonly table: Table;
  /** The calls since the last `plant`. */
  readonly calls: readonly Call[];
  /** The calls that the policies denied since the last `plant`. */
  denied(): string[];
  /** A task of the workflow times out only when the test calls this. */
  expireTasks(): void;
  /** Replaces all faults. */
  plant(faults: Faults): void;
  /** Invokes the function, and returns its checks by name. */
  run(event?: unknown): Promise<Record<string, SelfTestCheck>>;
  close(): Promise<void>;
}

/** Every run has a new id. With a fixed one, the enforcer can reuse its slow evaluations. */
const withFixedId = (call: Call): Call =>
  JSON.parse(
    JSON.stringify(call)
      .replaceAll(/(?<=baton-self-test-)\d+-[a-f0-9]{12}\b/g, '1-a')
      .replaceAll(/(?<=approval#0{20})[a-f0-9]{12}/g, 'a'),
  ) as Call;

/** The built functions, with time limits that a busy machine does not reach. */
const loadPatientArtifacts = (dir: string): Artifacts => {
  const deployment = loadDeployment(templateFile, {});
  const functions = deployment.functions.map((deployed) => ({ ...deployed, timeoutMs: hangMs }));
  const bundles = findBundles(functions, join(builtStack, 'functions')).map((bundle) => {
    const file = join(dir, `${bundle.name}.mjs`);
    const [timers, handler] = [patientTimers, bundle.file].map((path) => JSON.stringify(path));
    writeFileSync(file, `import ${timers};\nexport * from ${handler};\n`);
    return { ...bundle, file };
  });
  return { deployment: { ...deployment, functions }, bundles };
};

/** The cloud's shorter sleeps are delays and retries. */
const minTaskTimeoutMs = 10_000;

export const startExerciseCloud = async (): Promise<ExerciseCloud> => {
  const dir = mkdtempSync(join(tmpdir(), 'baton-exercise-'));
  const { deployment, bundles } = loadPatientArtifacts(dir);
  const timeouts = new ManualTimeouts();
  const clock: Clock = {
    ...systemClock,
    sleep: async (length, signal) => {
      const isTaskTimeout = length >= minTaskTimeoutMs && length < hangMs;
      if (isTaskTimeout) await once(timeouts.timeout(length), 'abort', { signal });
      else await systemClock.sleep(length, signal);
    },
  };
  const calls: Call[] = [];
  let faults: Faults = {};
  const intact = new PolicyEnforcer(collectPolicies(deployment.resolved), deployment);
  let enforcer = intact;
  const withKmsFault = (service: Service): Service => {
    if (service.target !== 'TrentService') return service;
    const real: Serve = (...args) => service.handle(...args);
    return { target: service.target, handle: (...args) => (faults.kms?.(real) ?? real)(...args) };
  };
  const cloud = await startCloud({
    dir,
    clock,
    machines: { get: () => undefined },
    artifacts: { deployment, bundles },
    extend: (services) => services.map(withKmsFault),
    mayPost: (arn, path) => enforcer.mayPost(arn, path),
    onCall: async (call) => {
      calls.push(call);
      await enforcer.authorize(withFixedId(call));
      await faults.onCall?.(call);
    },
  });
  const client = new DynamoDBClient({
    region,
    endpoint: cloud.endpoints['AWS_ENDPOINT_URL_DYNAMODB'] ?? '',
    credentials: cloud.credentials(`arn:aws:sts::${account}:assumed-role/administrator/test`),
  });
  return {
    cloud,
    table: { client, table: deployment.table },
    calls,
    denied: () => [...enforcer.refused],
    expireTasks: () => timeouts.expire(),
    plant: (next) => {
      faults = next;
      calls.length = 0;
      intact.refused.clear();
      enforcer = next.changePolicy
        ? new PolicyEnforcer(collectPolicies(deployment.resolved, next.changePolicy), deployment)
        : intact;
    },
    run: async (event = {}) => {
      const result = await cloud.lambda.invoke('baton-self-test', event);
      if (!result.ok) throw new Error(`${result.errorType}: ${result.errorMessage}`);
      const { checks } = selfTestResponse.parse(result.payload);
      return Object.fromEntries(checks.map((check) => [check.name, check]));
    },
    close: async () => {
      client.destroy();
      await cloud.close();
      rmSync(dir, { recursive: true, force: true });
    },
  };
};
