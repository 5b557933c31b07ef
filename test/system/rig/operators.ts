import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { armor, Decrypter } from 'age-encryption';
import { parse } from 'yaml';
import { homeSite } from '../../../local/aws/sites.ts';
import type { AccountOptions } from '../../integration/accounts/empty-account.ts';
import { answerPrompt, type Answers, type Typing } from '../../integration/accounts/terminal.ts';
import { Guide } from '../../support/guide.ts';
import { containsSecret, findSecret } from './secrets.ts';
import type { Workstation } from './workstation.ts';

/** The people who follow docs/guides/protect.md at a workstation, and a count of what they type. */

const limitMs = 1_200_000;
/** The chain's own files, which are not on the workstation. */
const chainFolders = /^chain\//;

export class Operators {
  readonly guide = Guide.read('docs/guides/protect.md');
  /** Every command, apart from installing the tools and signing in. */
  readonly commands: string[] = [];
  readonly questions: string[] = [];
  /** The id that `baton eject` gave the validator. */
  validator = '';
  readonly #station: Workstation;
  readonly #log: ((text: string) => void) | undefined;
  #transcript = '';

  constructor(station: Workstation, log?: (text: string) => void) {
    this.#log = log;
    this.#station = station;
  }

  /** Types a command at a terminal, and answers its questions. @returns its output. */
  async type(
    line: string,
    options: { answers?: Answers; exitCode?: number; onOutput?: Typing['onOutput'] } = {},
  ): Promise<string> {
    const { answers = {}, exitCode = 0, onOutput } = options;
    const answer = (prompt: string): string | undefined =>
      this.#station.answerMfa(prompt) ?? answerPrompt(prompt, answers, this.questions);
    this.commands.push(line);
    const typing = { answer, limitMs, ...(onOutput && { onOutput }) };
    const output = await this.#station.must(line, typing, exitCode);
    this.#transcript += output;
    this.#log?.(`$ ${line}\n${line.startsWith('sam ') ? '' : output}`);
    return output;
  }

  /** Robin, an administrator, types the guide's first two commands, which deploy the stack. */
  async deploy(
    answers: { 'RPC endpoint': string; Validator: string },
    options: AccountOptions & { readonly usesIdentityCenter?: boolean } = {},
  ): Promise<void> {
    const [eject = '', deploy = ''] = this.guide.step('Deploy the stack').commands;
    await this.type(eject, {
      answers: { Region: homeSite.region, 'Alert email': 'operator@example.com', ...answers },
    });
    const file = parse(this.#read('validators.yaml')) as { validators: [{ id: string }] };
    this.validator = file.validators[0].id;
    await this.#station.startAccount(options);
    if (options.usesIdentityCenter) await this.#station.useIdentityCenter('alone');
    this.#station.signIn('robin');
    await this.type(deploy);
  }

  /** Opens the recovery copy with the age library alone. */
  openRecoveryCopy(): Promise<string> {
    const decrypter = new Decrypter();
    decrypter.addIdentity(this.#read(`${this.validator}.identity.txt`).trim());
    return decrypter.decrypt(armor.decode(this.#read(`${this.validator}.key.age`)), 'text');
  }

  /** Where a secret can be read: in the workstation's files, on its screen, or in SSM's commands. */
  findLeaks(secret: Buffer): string[] {
    const { dir, ssmTraffic } = this.#station;
    return [
      ...findSecret(dir, secret, chainFolders),
      ...(containsSecret(this.#transcript, secret) ? ['the terminal'] : []),
      ...(containsSecret(ssmTraffic.join('\n'), secret) ? ['SSM'] : []),
    ];
  }

  #read(file: string): string {
    return readFileSync(join(this.#station.cwd, file), 'utf8');
  }
}
