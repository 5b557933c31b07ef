import assert from 'node:assert/strict';
import { join } from 'node:path';
import { unmarshall } from '@aws-sdk/util-dynamodb';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { listLines, type ResultText } from '../../../../cli/io/output.ts';
import { apply } from '../../../../cli/operations/apply/apply.ts';
import type { Context } from '../../../../cli/operations/context.ts';
import { renewTerm } from '../../../../cli/operations/move/renew.ts';
import { seal } from '../../../../cli/operations/seal/seal.ts';
import type { ValidatorConfig } from '../../../../core/config/config.ts';
import { BatonError } from '../../../../core/errors.ts';
import { validator } from '../enrolment.ts';
import { delayWrite } from '../operator/operator.ts';
import { jo, robin } from '../operators.ts';
import { advance } from '../unattended.ts';
import { spareKeys } from './clients/ethereum.ts';
import type { Deployment } from './deployment.ts';
import { SimEnvironment } from './environment.ts';
import { settle } from './simulate.ts';

/** An operator who makes routine changes with the real commands. The installer is a model. */

const attest = 'These keys are fresh deposits, and no other client has them.';
const retryMs = 20_000;

class Interruption extends Error {}

const hasText = (result: unknown): result is ResultText =>
  typeof result === 'object' && result !== null && 'lines' in result;

export class ChangingOperator {
  readonly environment: SimEnvironment;
  /** Of each `apply`, to be killed before one of its writes. */
  interruptChance = 0;
  readonly deployment: Deployment;
  #changes = 0;

  constructor(deployment: Deployment) {
    const { world } = deployment;
    this.deployment = deployment;
    this.environment = new SimEnvironment(deployment);
    // The checker compares each approval with the configuration of its time.
    world.writeListeners.push(({ pk, after }) => {
      if (pk !== itemKeys.config(world.config.id) || !after) return;
      // A retired validator has none.
      const { config } = unmarshall(after) as { config?: ValidatorConfig };
      if (config) world.validators[0].config = config;
    });
  }

  get publicKeys(): string[] {
    return (this.deployment.file.validators[0]['chain'] as { publicKeys: string[] }).publicKeys;
  }

  get listedNodes(): { name: string }[] {
    return this.deployment.file.validators[0].nodes;
  }

  async protect(): Promise<void> {
    const { environment } = this;
    await environment.watch();
    await environment.handOver();
    if (this.deployment.hasLease) assert(await settle(this.deployment));
    else for (const { name } of this.listedNodes) await environment.setMember('add', name);
  }

  protected edit(section: string, fields: object): string {
    const { file, world } = this.deployment;
    const [entry] = file.validators;
    entry[section] = { ...(entry[section] as object), ...fields };
    this.#changes += 1;
    world.log(`EVENT the operator edits ${section}: ${JSON.stringify(fields).slice(-80)}`);
    return this.commit();
  }

  protected writeFile(): string {
    return this.environment.write('validators.yaml', JSON.stringify(this.deployment.file));
  }

  /** Saves a new version of validators.yaml. */
  protected commit(): string {
    return this.writeFile();
  }

  /** Gets everything that a command prints. */
  protected onPrinted(_text: string): void {}

  upgradeGuards(): void {
    for (const machine of this.deployment.machines.filter(({ hasOldGuard }) => hasOldGuard)) {
      machine.hasOldGuard = false;
      machine.restartGuard();
    }
  }

  /** Upgrades the guards where the command says so. */
  #typeOnce<T>(command: (context: Context) => Promise<T>): Promise<T> {
    const { world } = this.deployment;
    const read = (text: string): void => {
      world.log(`> ${text.slice(0, 300)}`);
      this.onPrinted(text);
      if (!text.includes('baton upgrade')) return;
      this.deployment.after(world.random.between(0, 30_000), () => this.upgradeGuards());
    };
    const run = async (context: Context): Promise<T> => {
      world.scheduler.fileUsers += 1;
      try {
        const result = await command({ ...context, output: { ...context.output, progress: read } });
        if (hasText(result)) this.onPrinted(listLines(result).join('\n'));
        return result;
      } catch (error) {
        read(`${String(error)} ${error instanceof BatonError ? error.fix : ''}`);
        throw error;
      } finally {
        world.scheduler.fileUsers -= 1;
      }
    };
    return this.environment.type(jo, run);
  }

  /** Repeats a command that fails. */
  #type<T>(command: (context: Context) => Promise<T>): Promise<T> {
    const attempt = (): Promise<T> =>
      this.#typeOnce(command).catch(async (error: unknown) => {
        if (error instanceof BatonError) await this.beforeRetry(error);
        throw error;
      });
    return this.environment.eventually(attempt, retryMs);
  }

  protected async beforeRetry(_refusal: BatonError): Promise<void> {}

  /** @returns a refusal or an interruption as its error. */
  tryOnce<T>(command: (context: Context) => Promise<T>): Promise<T | Error> {
    return this.#typeOnce(command).catch((error: unknown) => {
      if (error instanceof BatonError || error instanceof Interruption) return error;
      throw error;
    });
  }

  protected interrupt<T>(context: Context, command: () => Promise<T>): Promise<T> {
    const { random } = this.deployment.world;
    const killed = Promise.withResolvers<never>();
    if (random.chance(this.interruptChance)) {
      delayWrite(context, 1 + random.int(10), () => {
        killed.reject(new Interruption('the command is interrupted'));
        return new Promise(() => undefined);
      });
    }
    return Promise.race([command(), killed.promise]);
  }

  apply(): ReturnType<typeof apply> {
    const file = join(this.deployment.folder, 'validators.yaml');
    return this.#type((context) =>
      this.interrupt(context, () => apply(context, file, { yes: true, attest })),
    );
  }

  /** Lists this key in validators.yaml, or deletes it there. */
  editKeys(publicKey: string): string {
    const others = this.publicKeys.filter((key) => key !== publicKey);
    const isAdded = others.length === this.publicKeys.length;
    return this.edit('chain', { publicKeys: isAdded ? [...others, publicKey] : others });
  }

  protected async sealAdded(secret: string, file: string, history?: string): Promise<void> {
    const keyFile = this.environment.write('added-key', secret);
    const state = history && this.environment.write('history.json', history);
    const options = { add: true, file, ...(state && { state }) };
    // A recovery copy would need the real event loop.
    await this.#type((context) => seal(context, validator, keyFile, options));
  }

  /** Adds this spare key, or removes it if the validator has it. */
  async toggleKey(index: number): ReturnType<typeof apply> {
    const { secret, publicKey } = spareKeys[index] ?? assert.fail('no such key');
    const file = this.editKeys(publicKey);
    if (this.publicKeys.includes(publicKey)) await this.sealAdded(secret, file);
    return this.apply();
  }

  /** The chain halts for an upgrade, and continues as soon as the operator has applied its id. */
  async changeChainId(): Promise<void> {
    const { network, world } = this.deployment;
    const chainId = `hub-${this.#changes}`;
    network.setChainId?.(null);
    await advance(world, 10_000);
    this.edit('chain', { chainId });
    await this.apply();
    network.setChainId?.(chainId);
  }

  /** Another policy for outages and another lease, and then what `baton node add` does. */
  async changeTiming(restartMs = 10_000): Promise<void> {
    const { world, machines, hasLease } = this.deployment;
    const onControlPlaneLoss = hasLease ? world.random.pick(['hold', 'stop']) : 'stop';
    this.edit('policy', { onControlPlaneLoss });
    this.edit('timing', { leaseMs: world.random.pick([15_000, 20_000, 30_000]) });
    await this.apply();
    const { timing } = world.validators[0].config;
    for (const machine of machines) {
      machine.guardFile = { ...machine.guardFile, onControlPlaneLoss, timing };
      machine.restartGuard();
      await advance(world, restartMs);
    }
    if (!hasLease) return;
    const options = { reason: 'New timing.', wait: false };
    await this.environment.type(robin, (context) => renewTerm(context, validator, options));
  }
}
