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
import type { ClientMachine } from '../client-machine.ts';
import { ChangingOperator } from '../changes.ts';
import type { Finding } from '../simulate.ts';

/** An operator who reads no plan and always adds `--yes`, but states only what is true. */

type Command = (context: Context, options: { yes: true; attest?: string }) => Promise<unknown>;

/** A key that is silent for some epochs looks as if nobody had it. */
const ownerWaitsMs = [60_000, 3_600_000, 7_200_000];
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
  readonly #versions = [structuredClone(this.deployment.file)];
  /** No key is sealed twice, because that would hide its loss. */
  readonly #sealed = new Set(listKeys(this.deployment.network.chain));
  /** Their owners have been told that they may start them. */
  readonly #gone = new Set<string>();
  readonly #waitingOwners = new Set<() => void>();

  protected override edit(section: string, fields: object): string {
    const file = super.edit(section, fields);
    this.#versions.push(structuredClone(this.deployment.file));
    return file;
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

  async #applyVersion(index: number): Promise<BatonError | undefined> {
    const version = this.#versions[index];
    this.deployment.world.log(`EVENT apply of version ${index + 1} of ${this.#versions.length}.`);
    const file = this.environment.write('checkout.yaml', JSON.stringify(version));
    const keys = listKeys(version?.validators[0]['chain']);
    return this.#run((context, options) => apply(context, file, options), keys);
  }

  async applyCurrent(): Promise<void> {
    const error = await this.#applyVersion(this.#versions.length - 1);
    if (error?.code === 'KeyInvalid')
      this.findings.push({ code: 'KeyLost', detail: error.message });
  }

  async applyEarlier(): Promise<void> {
    await this.#applyVersion(this.deployment.world.random.int(this.#versions.length - 1 || 1));
  }

  async undo(): Promise<void> {
    this.deployment.world.log('EVENT undo.');
    const earlier = await this.tryOnce(async (context) => {
      const { hash } = await requireConfig(context, validator);
      return context.records.past.readPrevious(validator, hash);
    });
    if (earlier instanceof Error) return;
    const keys = listKeys(earlier?.chain);
    await this.#run((context, options) => undo(context, validator, options), keys);
  }

  /** Commits a routine change, and applies it. */
  async change(): Promise<void> {
    const { world, network } = this.deployment;
    const { random } = world;
    const customers = network.customers?.keys.filter(({ publicKey }) => !this.#gone.has(publicKey));
    if (network.setChainId && random.chance(0.5)) return this.changeChainId();
    if (customers?.length && random.chance(0.85)) await this.#toggle(random.pick(customers));
    else this.edit('policy', { maxLag: 200 + this.#versions.length });
    await this.applyCurrent();
  }

  async #toggle({ secret, publicKey }: { secret: string; publicKey: string }): Promise<void> {
    const file = this.editKeys(publicKey);
    if (this.#sealed.has(publicKey)) return;
    await this.sealAdded(secret, file);
    this.#sealed.add(publicKey);
  }

  /** Whether Baton says that the holder follows the current file. */
  async isApplied(): Promise<boolean> {
    const file = this.environment.write('validators.yaml', JSON.stringify(this.deployment.file));
    const result = await this.tryOnce(
      async (context) =>
        (await context.lease.read(validator))?.phase === 'HELD' &&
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
