import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { z } from 'zod';
import { toAddress } from '../../chains/cometbft/protocol/identity.ts';
import { getJson } from '../../chains/shared/rpc/http.ts';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import { freePort } from '../loopback.ts';

/**
 * A real CometBFT chain on loopback, with four validators and at least one full node. Node 0 and
 * the full nodes are the homes of the validator under test. If several validators are under
 * test, they share that one's voting power, so the chain continues without all of them.
 */

const run = promisify(execFile);
const peers: readonly number[] = [1, 2, 3];
const peerPower = 10;
export const active = 0;
export const standby = 4;
/** Runs a program until standard input closes, then kills it. */
const keeper = '"$@" & pid=$!; cat >/dev/null; kill -9 "$pid"';
const maxTries = 5;
const retryDelayMs = durationMs(200);

export interface NodeHome {
  readonly dir: string;
  readonly rpc: string;
  readonly socket: string;
}

/**
 * Sets keys in the text of a TOML file.
 * @throws Error if a key is missing, because skipping it would silently leave a default.
 */
export const editToml = (
  text: string,
  edits: readonly (readonly [section: string, key: string, value: string])[],
): string => {
  const lines = text.split('\n');
  for (const [section, key, value] of edits) {
    const from = section === '' ? 0 : lines.indexOf(`[${section}]`);
    const rest = lines.findIndex((line, index) => index > from && line.startsWith('['));
    const to = rest < 0 ? lines.length : rest;
    const at = lines.findIndex(
      (line, index) => index >= from && index < to && line.startsWith(`${key} = `),
    );
    if (from < 0 || at < 0) throw new Error(`config.toml has no ${section}.${key}`);
    lines[at] = `${key} = ${value}`;
  }
  return lines.join('\n');
};

const quoted = (text: string): string => JSON.stringify(text);
const keyFile = z.object({ address: z.string(), pub_key: z.object({ value: z.string() }) });
const genesis = z.looseObject({
  chain_id: z.string(),
  validators: z.array(z.looseObject({ power: z.string() })),
});
const blockEvidence = z.object({
  result: z.object({
    block: z.object({
      evidence: z.object({
        evidence: z.array(
          z.looseObject({
            type: z.string(),
            value: z.looseObject({
              vote_a: z.looseObject({ validator_address: z.string() }).optional(),
            }),
          }),
        ),
      }),
    }),
  }),
});
const commitSigners = z.object({
  result: z.object({
    signed_header: z.object({
      header: z.object({ time: z.string() }),
      commit: z.object({
        round: z.number(),
        signatures: z.array(z.object({ validator_address: z.string(), block_id_flag: z.number() })),
      }),
    }),
  }),
});
const headSchema = z.object({
  result: z.object({ sync_info: z.object({ latest_block_height: z.string().transform(Number) }) }),
});

/** Where the nodes run. By default all are on loopback, with their sockets beside their homes. */
export interface Places {
  /** The address on which a node listens, and at which the others reach it. */
  readonly host: (node: number) => string;
  /** Where each node serves its RPC, if not on `host`. */
  readonly rpcHost?: string;
  readonly socket: (node: number) => string;
}

/** A validator under test. */
export interface TestedValidator {
  readonly publicKey: string;
  /** Its priv_validator_key.json. */
  readonly key: string;
  /** Its nodes. The first is the one that has the key in the genesis. */
  readonly homes: readonly number[];
}

/** A final commit. A vote for nil counts as signed, as it does for slashing. */
export interface Commit {
  readonly timeMs: number;
  /** Above 0 if the first proposal of the height failed. */
  readonly round: number;
  readonly signers: readonly string[];
}

const isRunning = (child: ChildProcess | undefined): boolean =>
  child?.exitCode === null && child.signalCode === null;

export class Testnet {
  readonly #places: Places;
  readonly #dir: string;
  readonly #binary: string;
  readonly #clock: Clock;
  readonly #nodes: readonly number[];
  /** The homes of the first validator under test. */
  readonly own: readonly number[];
  readonly #homesByValidator: readonly (readonly number[])[];
  readonly tested: TestedValidator[] = [];
  readonly homes: NodeHome[] = [];
  readonly #peers: ChildProcess[] = [];
  chainId = '';
  initialHeight = 1;
  publicKey = '';
  /** The validator's priv_validator_key.json. */
  key = '';

  /**
   * @param options.standbys each validator's homes besides the first. Defaults to one.
   * @param options.tested the number of validators under test. Defaults to one.
   */
  constructor(options: {
    dir: string;
    binary: string;
    clock: Clock;
    standbys?: number;
    tested?: number;
    places?: Places;
  }) {
    this.#dir = options.dir;
    this.#binary = options.binary;
    this.#clock = options.clock;
    const { standbys = 1, tested = 1 } = options;
    // `cometbft testnet` numbers the validators first, and then the full nodes.
    const firstFull = peers.length + tested;
    this.#homesByValidator = Array.from({ length: tested }, (_, index) => [
      index === 0 ? active : peers.length + index,
      ...Array.from({ length: standbys }, (_, full) => firstFull + index * standbys + full),
    ]);
    this.#nodes = Array.from({ length: firstFull + tested * standbys }, (_, node) => node);
    this.own = this.#homesByValidator[0] ?? [];
    this.#places = options.places ?? {
      host: () => '127.0.0.1',
      socket: (node) => join(options.dir, `n${node}.sock`),
    };
  }

  get address(): string {
    return toAddress(this.publicKey);
  }

  getArgv(node: number): string[] {
    return [this.#binary, 'start', '--home', this.homes[node]?.dir ?? ''];
  }

  getRpcUrl(node: number): string {
    return this.homes[node]?.rpc ?? '';
  }

  /**
   * Writes keys, genesis and configuration. If `guarded`, none of the validator's homes has the
   * key. Otherwise all of them do.
   * @param options.commitMs the pause after each block.
   * @param options.gossipMs how often a node looks for something to send, which costs CPU time.
   */
  async prepare(options: {
    guarded: boolean;
    commitMs?: number;
    gossipMs?: number;
  }): Promise<void> {
    const validators = peers.length + this.#homesByValidator.length;
    await run(this.#binary, [
      'testnet',
      '--v',
      String(validators),
      '--n',
      String(this.#nodes.length - validators),
      '--o',
      this.#dir,
      '--populate-persistent-peers=false',
    ]);
    const ports: { rpc: number; p2p: number }[] = [];
    for (const _ of this.#nodes) ports.push({ rpc: await freePort(), p2p: await freePort() });
    const ids = await Promise.all(
      this.#nodes.map(async (node) =>
        (await run(this.#binary, ['show-node-id', '--home', this.#getHome(node)])).stdout.trim(),
      ),
    );
    for (const homes of this.#homesByValidator) {
      const key = readFileSync(this.#getKeyFile(homes[0] ?? active), 'utf8');
      this.tested.push({ publicKey: keyFile.parse(JSON.parse(key)).pub_key.value, key, homes });
    }
    this.publicKey = this.tested[0]?.publicKey ?? '';
    this.key = this.tested[0]?.key ?? '';
    const shared = genesis.parse(
      JSON.parse(readFileSync(join(this.#getHome(0), 'config', 'genesis.json'), 'utf8')),
    );
    this.chainId = shared.chain_id;
    // Together, the validators under test have at most a quarter of the power.
    const testedPower = Math.floor(peerPower / this.tested.length);
    for (const [node, validator] of shared.validators.entries()) {
      validator.power = String(peers.includes(node) ? peerPower : testedPower);
    }
    for (const node of this.#nodes) {
      const port = ports[node] ?? { rpc: 0, p2p: 0 };
      const home: NodeHome = {
        dir: this.#getHome(node),
        rpc: `http://${this.#places.rpcHost ?? this.#places.host(node)}:${port.rpc}`,
        socket: this.#places.socket(node),
      };
      this.homes.push(home);
      const addresses = this.#nodes
        .filter((other) => other !== node)
        .map((other) => `${ids[other] ?? ''}@${this.#places.host(other)}:${ports[other]?.p2p ?? 0}`)
        .join(',');
      const file = join(home.dir, 'config', 'config.toml');
      const signer = options.guarded && !peers.includes(node) ? `unix://${home.socket}` : '';
      writeFileSync(
        file,
        editToml(readFileSync(file, 'utf8'), [
          ...this.#edits(node, port, addresses, signer),
          ['consensus', 'timeout_commit', quoted(`${options.commitMs ?? 500}ms`)],
          ['consensus', 'peer_gossip_sleep_duration', quoted(`${options.gossipMs ?? 20}ms`)],
        ]),
      );
      writeFileSync(join(home.dir, 'config', 'genesis.json'), JSON.stringify(shared));
    }
    for (const { key, homes } of this.tested) {
      for (const node of homes) {
        if (options.guarded) rmSync(this.#getKeyFile(node), { force: true });
        else writeFileSync(this.#getKeyFile(node), key);
      }
    }
  }

  #edits(
    node: number,
    port: { rpc: number; p2p: number },
    addresses: string,
    signer: string,
  ): (readonly [string, string, string])[] {
    return [
      ['', 'proxy_app', quoted('persistent_kvstore')],
      ['', 'priv_validator_laddr', quoted(signer)],
      ['rpc', 'laddr', quoted(this.getRpcUrl(node).replace('http', 'tcp'))],
      ['p2p', 'laddr', quoted(`tcp://${this.#places.host(node)}:${port.p2p}`)],
      ['p2p', 'persistent_peers', quoted(addresses)],
      ['p2p', 'pex', 'false'],
      ['p2p', 'allow_duplicate_ip', 'true'],
      ['p2p', 'addr_book_strict', 'false'],
      ['p2p', 'flush_throttle_timeout', quoted('10ms')],
      ['consensus', 'timeout_propose', quoted('1s')],
      ['consensus', 'timeout_propose_delta', quoted('200ms')],
      ['consensus', 'timeout_prevote', quoted('500ms')],
      ['consensus', 'timeout_prevote_delta', quoted('200ms')],
      ['consensus', 'timeout_precommit', quoted('500ms')],
      ['consensus', 'timeout_precommit_delta', quoted('200ms')],
    ];
  }

  #getHome(node: number): string {
    return join(this.#dir, `node${node}`);
  }

  #getKeyFile(node: number): string {
    return join(this.#getHome(node), 'config', 'priv_validator_key.json');
  }

  /**
   * Starts the three other validators, once. Each runs under `keeper`, which kills it however this
   * process exits.
   */
  startPeers(nodes = peers): void {
    for (const node of nodes) {
      if (isRunning(this.#peers[node - 1])) continue;
      const log = openSync(join(this.#dir, `node${node}.log`), 'a');
      const child = spawn('sh', ['-c', keeper, 'keeper', ...this.getArgv(node)], {
        stdio: ['pipe', log, log],
      });
      child.stdin?.on('error', () => undefined);
      this.#peers[node - 1] = child;
    }
  }

  async stopPeer(node: 1 | 2 | 3): Promise<void> {
    const child = this.#peers[node - 1];
    if (!child || !isRunning(child)) return;
    const ended = once(child, 'exit');
    child.stdin?.end();
    await ended;
  }

  /**
   * Stops the other validators, and gives them the genesis of a chain that continues the heights.
   * The old chain must have halted.
   * @returns that genesis file.
   */
  async replaceGenesis(chainId: string): Promise<string> {
    const { sync_info: last } = headSchema.parse(await this.#get('/status')).result;
    await this.close();
    this.#peers.length = 0;
    this.chainId = chainId;
    this.initialHeight = last.latest_block_height + 1;
    const getFile = (node: number): string => join(this.#getHome(node), 'config', 'genesis.json');
    const text = JSON.stringify({
      ...genesis.parse(JSON.parse(readFileSync(getFile(1), 'utf8'))),
      chain_id: chainId,
      initial_height: String(this.initialHeight),
      genesis_time: new Date(this.#clock.epochMs()).toISOString(),
    });
    for (const node of peers) {
      const data = join(this.#getHome(node), 'data');
      rmSync(data, { recursive: true });
      mkdirSync(data);
      writeFileSync(join(data, 'priv_validator_state.json'), '{"height":"0","round":0,"step":0}');
      writeFileSync(getFile(node), text);
    }
    return text;
  }

  /** Queries the first peer, with retries, because a loaded machine may miss a deadline. */
  async #get(path: string): Promise<unknown> {
    for (let tries = 1; ; tries += 1) {
      try {
        return await getJson(this.getRpcUrl(1), path, this.#clock.timeout(durationMs(5_000)));
      } catch (error) {
        if (tries >= maxTries) throw error;
        await this.#clock.sleep(retryDelayMs);
      }
    }
  }

  /** The head according to the first peer; 0 while it does not respond. */
  async head(): Promise<number> {
    try {
      return headSchema.parse(
        await getJson(this.getRpcUrl(1), '/status', this.#clock.timeout(durationMs(2_000))),
      ).result.sync_info.latest_block_height;
    } catch {
      return 0;
    }
  }

  async waitHeight(height: number, limitMs = 60_000): Promise<void> {
    const pollMs = durationMs(100);
    for (let poll = 0; poll < limitMs / pollMs; poll += 1) {
      if ((await this.head()) >= height) return;
      await this.#clock.sleep(pollMs);
    }
    throw new Error(`the chain did not reach height ${height} within ${limitMs / 1_000} s`);
  }

  /** The commit of the newest height is not final yet. */
  async commitAt(height: number): Promise<Commit> {
    const { header, commit } = commitSigners.parse(await this.#get(`/commit?height=${height}`))
      .result.signed_header;
    return {
      timeMs: Date.parse(header.time),
      round: commit.round,
      signers: commit.signatures
        .filter((vote) => vote.block_id_flag === 2 || vote.block_id_flag === 3)
        .map((vote) => vote.validator_address),
    };
  }

  /** Addresses whose signature is in the final commit of a height. */
  async signersAt(height: number): Promise<readonly string[]> {
    return (await this.commitAt(height)).signers;
  }

  async signedAt(height: number, address = this.address): Promise<boolean> {
    return (await this.signersAt(height)).includes(address);
  }

  /** Counts the double-sign evidence against the validator in blocks `from` to `to`. */
  async evidence(from: number, to: number, address = this.address): Promise<number> {
    let count = 0;
    for (let height = from; height <= to; height += 1) {
      const { evidence } = blockEvidence.parse(await this.#get(`/block?height=${height}`)).result
        .block.evidence;
      count += evidence.filter(
        ({ type, value }) =>
          type === 'tendermint/DuplicateVoteEvidence' &&
          value.vote_a?.validator_address === address,
      ).length;
    }
    return count;
  }

  /** Counts the heights from `from` to `to` whose final commit lacks the validator's signature. */
  async missed(from: number, to: number, address = this.address): Promise<number> {
    let count = 0;
    for (let height = from; height <= to; height += 1) {
      if (!(await this.signedAt(height, address))) count += 1;
    }
    return count;
  }

  async close(): Promise<void> {
    const exits = this.#peers.filter(isRunning).map((child) => once(child, 'exit'));
    for (const child of this.#peers) child.stdin?.end();
    await Promise.all(exits);
  }
}
