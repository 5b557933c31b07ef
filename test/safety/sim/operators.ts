import type { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda';
import { FenceTester } from '../../../adapters/aws/fencing/fence-tester.ts';
import { KmsKeys } from '../../../adapters/aws/kms/kms-key.ts';
import { StackSecrets } from '../../../adapters/aws/secrets/secrets.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { submitDecision } from '../../../cli/operations/move/decision.ts';
import { readmit } from '../../../cli/commands/readmit/readmit.ts';
import { AlertTests } from '../../../adapters/aws/stores/alert-test.ts';
import { FenceTests } from '../../../adapters/aws/stores/fence-tests.ts';
import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import { Keys } from '../../../adapters/aws/kms/keys.ts';
import { ArbiterStore } from '../../../adapters/aws/stores/arbiter.ts';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import { MemberStore } from '../../../adapters/aws/stores/members.ts';
import { Notify } from '../../../adapters/aws/messaging/notify.ts';
import { LimitRecords } from '../../../adapters/aws/stores/hourly-limit.ts';
import { TableCheck } from '../../../adapters/aws/stores/table.ts';
import { Workflow } from '../../../adapters/aws/workflow/workflow.ts';
import type { Context } from '../../../cli/operations/context.ts';
import {
  decisionResponse,
  type DecisionResponse,
  type DecisionRequest,
} from '../../../core/approvals/decision.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { formatFact, type AttestedFact } from '../../../core/approvals/attestation.ts';
import type { ApprovalRecord, WaitingRecord } from '../../../core/safety/approval.ts';
import { BatonError, errorCodes } from '../../../core/errors.ts';
import { chainNotSeenPhrase } from '../../../core/approvals/statement.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { followRequest, type Attester } from './attester.ts';
import { createClients, type Services } from './cloud/clients.ts';
import { validator } from './enrolment.ts';
import { tableName } from './node/guard-run.ts';
import { stateMachine, topic } from './cloud/lambda.ts';
import { createSimStackReader, type StackState } from './cloud/stack-reader.ts';
import type { Table } from './cloud/table.ts';
import { Proc } from './node/proc.ts';
import type { ApproverKind, Setup } from './setup.ts';
import { namedError, connected, type Caller, type Wire } from './cloud/network.ts';
import { failoverName } from '../../../core/failover/execution-names.ts';
import type { Cause } from '../../../core/failover/plan.ts';
import type { Chain } from './chain.ts';
import type { Faults } from './faults/faults.ts';
import type { InvariantChecker } from './checks/checker.ts';
import type { Machine } from './node/machine.ts';
import type { Prng } from './prng.ts';
import { createRequestClient } from '../../support/cli/request-client.ts';
import { listLines } from '../../../cli/io/output.ts';

/** The operators who request failovers, approve and attest, each with the real commands. */

const arn = (role: string, session: string): string =>
  `arn:aws:sts::123456789012:assumed-role/${role}/${session}`;
export const robin = arn('requester', 'robin');
export const jo = arn('custodian', 'jo');

export const toCaller = (by: string, proc: Proc): Caller => ({
  proc,
  actor: 'person',
  arn: by,
  timeoutMs: 4_000,
  line: () => connected,
});

export const approverArns: Readonly<Record<ApproverKind, string>> = {
  honest: arn('approver', 'alex'),
  late: arn('approver', 'lou'),
  double: arn('approver', 'dana'),
  stranger: arn('visitor', 'max'),
  // The requester in another role.
  self: arn('approver', 'robin'),
  denier: arn('approver', 'nick'),
};

const parseResponse = (result: unknown): DecisionResponse => {
  const { sentence: _sentence, ...response } = (result as { Payload: Record<string, unknown> })
    .Payload;
  return decisionResponse.parse(response);
};

/** Converts a failure as the endpoint's client does. */
const toFailure = ({ error, cause }: { error: string; cause: string }): BatonError => {
  const code = errorCodes.find((known) => known === error) ?? 'LeaseUnreachable';
  const { errorMessage } = JSON.parse(cause) as { errorMessage: string };
  return new BatonError(code, errorMessage, { fix: 'Answer again.' });
};

/** @param clients the clients of the function TakeRequest. */
export const createRequestsAs = (
  clients: ReturnType<typeof createClients>,
  by: string,
  clock: Context['clock'],
): Context['requests'] => {
  const table = { client: clients.dynamo, table: tableName };
  return createRequestClient(
    async () => by,
    () => ({
      clock,
      records: createRecords(table),
      lease: new LeaseStore(table),
      alertTests: new AlertTests(table),
      workflow: new Workflow({ client: clients.sfn, stateMachine }),
      notify: new Notify({ client: clients.sns, topic }),
    }),
  );
};

/** The part of the world that operators see and act on. */
interface OperatorWorld extends StackState {
  readonly random: Prng;
  readonly wire: Wire;
  readonly services: Services;
  readonly table: Pick<Table, 'items'>;
  readonly chain: Chain;
  readonly otherChain?: Pick<Chain, 'getProbes'> | undefined;
  readonly faults: Faults;
  readonly checker: Pick<InvariantChecker, 'onOutput'>;
  readonly machines: ReadonlyMap<string, Machine>;
  /** Set if there may be several. `machines` are then only the first one's. */
  readonly validators?: readonly (Pick<OperatorWorld, 'machines'> & { readonly id: string })[];
  readonly scenario: Pick<Setup, 'attests' | 'answerers' | 'approveAfterMs'>;
  readonly switches: { readonly falseAttestation: boolean };
  readonly healing: boolean;
  readonly repairing: boolean;
  log(message: string): void;
}

export class Operators {
  attester: Attester = followRequest;
  readonly #world: OperatorWorld;

  constructor(world: OperatorWorld) {
    this.#world = world;
  }

  /** The process of one command. */
  newProcess(): Proc {
    const { scheduler, random } = this.#world;
    return new Proc(scheduler, 'person', { rate: 1, aheadMs: random.between(-2_000, 2_000) });
  }

  createContext(by: string, proc: Proc = this.newProcess()): Context {
    const { wire, services, chain, otherChain, keyId } = this.#world;
    const caller = toCaller(by, proc);
    const clients = createClients(wire, services, caller);
    const starter = createClients(wire, services, { ...caller, actor: 'TakeRequest' });
    const table = { client: clients.dynamo, table: tableName };
    const stackReader = createSimStackReader(this.#world, clients, proc);
    const { clock } = proc;
    return {
      table,
      lease: new LeaseStore(table),
      stackReader,
      records: createRecords(table),
      limits: new LimitRecords(table),
      arbiter: new ArbiterStore(table),
      members: new MemberStore(table),
      approvals: new Approvals(table),
      answers: { submit: (request) => this.#submit(proc, by, request) },
      alertTests: new AlertTests(table),
      fenceTests: new FenceTests(table),
      fenceTester: new FenceTester({
        client: this.#createInvoker(proc, 'FenceTest'),
        clock,
        name: `${stackReader.stack}-fence-test`,
      }),
      tableCheck: new TableCheck(table),
      requests: createRequestsAs(starter, by, clock),
      secrets: new StackSecrets({
        ssm: clients.ssm,
        kms: clients.kms,
        stack: stackReader.stack,
        clock,
      }),
      chains: (otherChain ?? chain).getProbes(caller),
      keys: new Keys({ client: clients.kms, keyId }),
      kmsKeys: new KmsKeys({ clientFor: () => clients.kms }),
      // Scenarios also start executions under names and causes that no request may have.
      workflow: Object.assign(new Workflow({ client: clients.sfn, stateMachine }), {
        start: ((...args) =>
          new Workflow({ client: starter.sfn, stateMachine }).start(
            ...args,
          )) satisfies Workflow['start'],
      }),
      clock,
      output: { progress: () => undefined } as unknown as Context['output'],
      whoAmI: async () => by,
      confirm: async () => true,
      ask: async () => null,
      async asRole() {
        return this;
      },
      interrupted: () => new AbortController().signal,
    };
  }

  /** Lambda's Invoke. The response is delivered to the operator's own process. */
  #createInvoker(proc: Proc, name: string): LambdaClient {
    const send = async ({ input }: InvokeCommand): Promise<object> => {
      const payload: unknown = JSON.parse((input.Payload as Buffer).toString());
      const reply = await this.#world.lambda.invoke(name, payload, undefined);
      await new Promise<void>((resolve) => proc.deliver(resolve));
      return reply.ok ? {} : { FunctionError: 'Unhandled', Payload: Buffer.from(reply.cause) };
    };
    return { send } as unknown as LambdaClient;
  }

  /**
   * API Gateway, which identifies the caller by the signature, and the function behind it. The
   * response is delivered to the operator's own process.
   */
  #submit(proc: Proc, by: string, request: DecisionRequest): Promise<DecisionResponse> {
    const { lambda, faults } = this.#world;
    const fault = faults.draw('task Answer', 'task')[0];
    return new Promise((resolve, reject) => {
      void lambda.invoke('Answer', { by, request }, fault).then((reply) => {
        proc.deliver(() => {
          if (reply.ok) resolve(parseResponse(reply.result));
          else reject(toFailure(reply));
        });
      });
    });
  }

  /** Each approver of the scenario decides a new pending request, after their own delay. */
  onPendingRequest(record: ApprovalRecord): void {
    const { random, scenario, healing, repairing, scheduler } = this.#world;
    if (record.purpose === 'attestation') {
      if (repairing || (scenario.attests && !healing)) this.attest(record);
      return;
    }
    for (const kind of healing ? (['honest'] as const) : scenario.answerers) {
      const waitMs = kind === 'late' ? random.between(19_000, 24_000) : random.between(200, 2_000);
      const times = kind === 'double' ? 2 : 1;
      for (let time = 0; time < times; time += 1) {
        scheduler.after(
          (scenario.approveAfterMs ?? 0) + waitMs + time * random.between(0, 400),
          'person',
          () => {
            void this.#decide(record, kind, kind === 'denier' ? 'deny' : 'approve');
          },
        );
      }
    }
  }

  async #decide(
    record: WaitingRecord,
    kind: ApproverKind,
    decision: 'approve' | 'deny',
    statement?: string,
  ): Promise<void> {
    const context = this.createContext(approverArns[kind]);
    const options: {
      answer: typeof decision;
      purpose: ApprovalRecord['purpose'];
      plan: string;
      statement?: string;
    } = {
      answer: decision,
      purpose: record.purpose,
      plan: record.planHash.slice(0, 12),
      ...(statement === undefined ? {} : { statement }),
    };
    // Like a real operator, retry a failed command a few times, and give the chain time to advance
    // without the node.
    for (let tries = 0, waits = 0; tries < 3 && waits < 6; tries += 1) {
      try {
        const lines = listLines(await submitDecision(context, record.validator, options));
        this.#world.log(`${kind} answers ${decision}: ${lines[0] ?? ''}`);
        for (const line of lines) this.#world.checker.onOutput(line);
        return;
      } catch (error) {
        const { name, message } = error as Error;
        this.#world.checker.onOutput(message);
        this.#world.log(`${kind} answers ${decision} and is refused: ${name}.`);
        if (name === 'HolderSigns') {
          [tries, waits] = [tries - 1, waits + 1];
          await context.clock.sleep(durationMs(2_000));
          continue;
        }
        // This approver sees a request when it is stored, which can be before Baton has opened it.
        const stored = this.#world.table.items.get(itemKeys.approval(record.id));
        const metFormerRequest = name === 'ApprovalInvalid' && stored?.['state']?.S === 'pending';
        const isEarly =
          (name === 'ApprovalUnknown' || name === 'PlanChanged' || metFormerRequest) && waits === 0;
        const isOutage = name === 'LeaseUnreachable' || name === 'WorkflowFailed';
        if (kind === 'honest' && (isEarly || (isOutage && tries === 2))) {
          [tries, waits] = [tries - 1, waits + 1];
          await context.clock.sleep(durationMs(15_000));
          continue;
        }
        if (name === 'ProbeFailed' && options.statement?.endsWith(chainNotSeenPhrase) === false) {
          // No vantage sees the chain, but the operator knows that the node is stopped.
          options.statement = `${options.statement}; ${chainNotSeenPhrase}`;
          continue;
        }
        if (!isOutage) return;
      }
    }
  }

  attest(record: WaitingRecord): void {
    const { random, scheduler, switches, validators } = this.#world;
    const { machines } = validators?.find(({ id }) => id === record.validator) ?? this.#world;
    const machine = record.node === undefined ? undefined : machines.get(record.node);
    if (!machine) return;
    const state = (fact: AttestedFact): void => {
      const statement = formatFact(fact, machine.name);
      scheduler.after(500, 'person', () => {
        void this.#decide(record, 'honest', 'approve', statement);
      });
    };
    scheduler.after(random.between(500, 3_000), 'person', () => {
      if (switches.falseAttestation) state('off');
      else this.attester(machine, record, state);
    });
  }

  /** Ends the quarantine of every machine. A failure is left to the next try. */
  async readmitAll(by: string, { id, nodes }: ValidatorConfig): Promise<void> {
    const context = this.createContext(by);
    for (const { id: node } of nodes) {
      await readmit(context, id, node, { reason: 'It is well again.' }).catch((error: unknown) => {
        this.#world.log(`${node} stays in quarantine: ${(error as Error).name}.`);
      });
    }
  }

  /** The runbook's command, under a name that can be replayed. */
  async failover(
    kind: 'failover' | 'switchover',
    by: string,
    episode: string,
    id = validator,
  ): Promise<void> {
    const context = this.createContext(by);
    const cause: Cause =
      by === 'watch'
        ? { kind: 'verdict', by, reason: 'Failing.' }
        : { kind: 'operator', by, reason: 'By hand.' };
    const lease = await context.lease.read(id);
    if (!lease) throw namedError('LeaseMissing');
    await context.workflow.start({
      name: failoverName({ validator: id, term: lease.term, episode }),
      input: { validator: id, kind, cause },
    });
  }
}
