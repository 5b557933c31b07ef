import { exportState } from '../../../../../cli/commands/export-state/export-state.ts';
import { plan } from '../../../../../cli/commands/plan/plan.ts';
import { undo } from '../../../../../cli/commands/undo/undo.ts';
import { apply } from '../../../../../cli/operations/apply/apply.ts';
import type { Context } from '../../../../../cli/operations/context.ts';
import { BatonError } from '../../../../../core/errors.ts';
import { shortKeyLength } from '../../../../../core/format.ts';
import { eip3076 } from '../../../../../core/safety/watermark.ts';
import { requireConfig } from '../../../../../functions/queries/validator.ts';
import { validator } from '../../enrolment.ts';
import { advance } from '../../unattended.ts';
import type { ClientMachine } from '../client-machine.ts';
import { ChangingOperator } from '../changes.ts';
import type { Deployment } from '../deployment.ts';
import { listEvents, type ClientEvent } from '../events.ts';
import { awsFaults } from '../faults.ts';
import type { Finding } from '../simulate.ts';
import { followAdvice } from './advice.ts';

/** An operator who reads no plan and always adds `--yes`, but states only what is true. */

type Command = (context: Context, options: { yes: true; attest?: string }) => Promise<unknown>;

export interface Action {
  readonly weight: number;
  readonly act: () => Promise<unknown>;
}

/** A key that is silent for some epochs looks as if nobody had it. */
const ownerWaitsMs = [60_000, 3_600_000, 7_200_000];
/** docs/operations/keys.md: stop the other client two epochs ahead. */
const silentEpochs = 2;
/** A pipeline passes it with every command. It is true, and says nothing about older keys. */
const standingStatement = 'We seal a key only after its old client has been wiped.';

const shorten = (key: string): string => key.slice(0, shortKeyLength);

const listKeys = (chain: unknown): string[] =>
  (chain as { publicKeys?: string[] } | undefined)?.publicKeys ?? [];

export class CarelessOperator extends ChangingOperator {
  /** The machines whose client it has restarted on Baton's advice. */
  readonly restarted = new Set<ClientMachine>();
  readonly findings: Finding[] = [];
  /** Every version of validators.yaml. The last one is what the company wants. */
  readonly #versions: Deployment['file'][] = [];
  /** No key is sealed twice, because that would hide its loss. */
  readonly #sealed = new Set(listKeys(this.deployment.network.chain));
  /** Their owners have been told that they may start them. */
  readonly #gone = new Set<string>();
  readonly #waitingOwners = new Set<() => void>();

  override protect(): Promise<void> {
    this.commit();
    return super.protect();
  }

  protected override commit(): string {
    this.#versions.push(structuredClone(this.deployment.file));
    return super.commit();
  }

  /** What only this custody lets an operator do. */
  listActions(): Action[] {
    return [{ weight: 1, act: async () => this.deployment.requestMove() }];
  }

  /** What may happen to a machine meanwhile. */
  listEvents(): ClientEvent[] {
    return [...listEvents(this.deployment.model), ...awsFaults];
  }

  strike(event: ClientEvent, machine: ClientMachine): void {
    this.deployment.world.log(`EVENT ${event.id} on ${machine.name}.`);
    if (machine.up) event.begin(machine, this.deployment);
  }

  /** Applies the current file, and does what `baton status` says. */
  async followAdvice(): Promise<void> {
    if (!(await this.isApplied())) await this.applyCurrent();
    await followAdvice(this);
  }

  /** Null if every node that should be ready is. */
  async findProblem(): Promise<string | null> {
    const problem = this.deployment.findProblem();
    return problem && `${problem.code}: ${problem.detail}`;
  }

  /** @returns the error with which Baton has refused, if any. */
  async #run(command: Command, keys: readonly string[]): Promise<BatonError | undefined> {
    const { world, network } = this.deployment;
    const attempt = async (statement: { attest?: string }) => {
      const result = await this.tryOnce((context) =>
        this.interrupt(context, () => command(context, { yes: true, ...statement })),
      );
      return result instanceof BatonError ? result : undefined;
    };
    const error = await attempt(world.random.chance(0.3) ? { attest: standingStatement } : {});
    if (error?.field !== '--attest' || keys.some((key) => this.#gone.has(key))) return error;
    const names = (network.customers?.keys ?? [])
      .filter(({ publicKey }) => keys.includes(publicKey))
      .map(({ publicKey }) => shorten(publicKey));
    return attempt({ attest: `No client outside Baton has these keys: ${names.join(' ')}` });
  }

  async applyVersion(index: number): Promise<BatonError | undefined> {
    const version = this.#versions[index];
    this.deployment.world.log(`EVENT apply of version ${index + 1} of ${this.#versions.length}.`);
    const file = this.environment.write('checkout.yaml', JSON.stringify(version));
    const keys = listKeys(version?.validators[0]['chain']);
    return this.#run((context, options) => apply(context, file, options), keys);
  }

  async applyCurrent(): Promise<void> {
    const error = await this.applyVersion(this.#versions.length - 1);
    if (error?.code === 'KeyInvalid')
      this.findings.push({ code: 'KeyLost', detail: error.message });
  }

  async applyEarlier(): Promise<void> {
    await this.applyVersion(this.deployment.world.random.int(this.#versions.length - 1 || 1));
  }

  async undo(): Promise<BatonError | undefined> {
    this.deployment.world.log('EVENT undo.');
    const earlier = await this.tryOnce(async (context) => {
      const { hash } = await requireConfig(context, validator);
      return context.records.past.readPrevious(validator, hash);
    });
    if (earlier instanceof Error) return undefined;
    const keys = listKeys(earlier?.chain);
    return this.#run((context, options) => undo(context, validator, options), keys);
  }

  /** Commits a routine change, and applies it. */
  async change(): Promise<void> {
    const { world, network } = this.deployment;
    const { random } = world;
    const customers = network.customers?.keys.filter(({ publicKey }) => !this.#gone.has(publicKey));
    if (network.setChainId && random.chance(0.5)) return this.changeChainId();
    if (customers?.length && random.chance(0.85)) await this.toggleCustomer(random.pick(customers));
    else this.edit('policy', { maxLag: 200 + this.#versions.length });
    await this.applyCurrent();
  }

  async toggleCustomer({
    secret,
    publicKey,
  }: {
    secret: string;
    publicKey: string;
  }): Promise<void> {
    const file = this.editKeys(publicKey);
    if (this.#sealed.has(publicKey)) return;
    await this.sealAdded(secret, file);
    this.#sealed.add(publicKey);
  }

  /** Its owner stops a key that has left, and it is sealed again with the history from there. */
  async takeKeyBack(publicKey: string, history: string | undefined): Promise<void> {
    const { world, model, network } = this.deployment;
    const { secret } = network.customers?.keys.find((key) => key.publicKey === publicKey) ?? {};
    world.log(`EVENT ${shorten(publicKey)} comes back from its owner.`);
    await advance(world, silentEpochs * (model.keyDutyMs ?? 0));
    this.#gone.delete(publicKey);
    await this.sealAdded(secret ?? '', this.editKeys(publicKey), history);
    await this.applyCurrent();
  }

  get goneKeys(): string[] {
    return [...this.#gone];
  }

  /** Whether Baton says that the signers follow the current file. */
  async isApplied(): Promise<boolean> {
    const file = this.writeFile();
    const result = await this.tryOnce(
      async (context) =>
        (!this.deployment.hasLease || (await context.lease.read(validator))?.phase === 'HELD') &&
        (await plan(context, file, {})).json.counts.change === 0,
    );
    return result === true;
  }

  /**
   * A removed key is free once `export-state` gives its history.
   * @returns whether a key has gone to its owner.
   */
  async releaseRemovedKeys(): Promise<boolean> {
    const { size } = this.#gone;
    for (const key of this.#sealed) {
      if (this.publicKeys.includes(key) || this.#gone.has(key)) continue;
      const result = await this.tryOnce((context) =>
        exportState(context, validator, { format: 'eip3076', key: [key] }),
      );
      if (!(result instanceof Error)) this.#giveAway(key, eip3076.parse(result.json.watermark));
    }
    return this.#gone.size > size;
  }

  #giveAway(key: string, history: { target: number }): void {
    const { world, network } = this.deployment;
    const start = (): void => {
      if (!this.#waitingOwners.delete(start)) return;
      world.log(`EVENT ${shorten(key)} starts elsewhere.`);
      network.customers?.signElsewhere(key, history.target);
    };
    world.log(`EVENT ${shorten(key)} goes to its owner.`);
    this.#gone.add(key);
    this.#waitingOwners.add(start);
    world.scheduler.after(world.random.between(0, world.random.pick(ownerWaitsMs)), 'event', start);
  }

  get hasRevivedKey(): boolean {
    const { chain } = this.deployment.world.validators[0].config;
    return listKeys(chain).some((key) => this.#gone.has(key));
  }

  endOwnersWait(): void {
    for (const start of this.#waitingOwners) start();
  }
}
