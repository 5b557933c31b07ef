import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { CometbftDriver } from '../../../chains/cometbft/node/driver.ts';
import { cometbftKey } from '../../../chains/cometbft/keys/key-format.ts';
import { OwnVote } from '../../../chains/cometbft/node/own-vote.ts';
import {
  Connection,
  type ConnectionOptions,
} from '../../../chains/cometbft/node/privval/connection.ts';
import { toWatermark } from '../../../chains/cometbft/node/privval/duty.ts';
import { hashContent } from '../../../chains/cometbft/node/privval/write.ts';
import { TermRecordFile } from '../../../chains/shared/node/term-record.ts';
import { StateFile } from '../../../chains/shared/signer/watermark-file.ts';
import type { Term } from '../../../core/safety/ids.ts';
import { timing } from '../../../core/safety/timing.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { startSupervised } from '../../support/guard/supervised-process.ts';
import type { NodeHome, Testnet } from '../../../local/testnet/testnet.ts';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { createProcessUnit } from '../../support/guard/process-unit.ts';

/** One machine of the validator: a full CometBFT node, Baton's driver, and their disk. */

export interface SignedDuty {
  readonly mark: Watermark;
  readonly content: string;
}

export class CometbftHome {
  /** Every signature that this machine has released, across restarts. */
  readonly signed: SignedDuty[] = [];
  readonly place: NodeHome;
  readonly #net: Testnet;
  readonly #unit: ReturnType<typeof createProcessUnit>;
  #guard: { driver: CometbftDriver; end: () => Promise<void> } | null = null;

  constructor(net: Testnet, node: number) {
    const place = net.homes[node];
    if (place === undefined) throw new Error(`the chain has no node ${node}`);
    this.place = place;
    this.#net = net;
    this.#unit = createProcessUnit(() => {
      // CometBFT leaves its socket behind when it is killed, and does not start while it is there.
      rmSync(place.socket, { force: true });
      return startSupervised(join(place.dir, '..'), `node${node}`, net.getArgv(node));
    }, 'KILL');
  }

  get driver(): CometbftDriver {
    if (this.#guard === null) throw new Error(`${this.place.dir} has no power`);
    return this.#guard.driver;
  }

  #noting(options: ConnectionOptions): Connection {
    const sign: ConnectionOptions['signer']['sign'] = async (duty, chainId) => {
      const outcome = await options.signer.sign(duty, chainId);
      if (outcome.ok)
        this.signed.push({ mark: toWatermark(duty), content: hashContent(duty, chainId) });
      return outcome;
    };
    return new Connection({
      ...options,
      signer: { sign, signRaw: (raw) => options.signer.signRaw(raw) },
    });
  }

  async powerOn(): Promise<void> {
    const { chainId, publicKey } = this.#net;
    const { dir, rpc, socket } = this.place;
    const stateDir = join(dir, 'baton');
    const state = new StateFile(join(stateDir, 'watermark.json'));
    const driver = new CometbftDriver({
      config: {
        chain: { kind: 'cometbft', chainId, publicKey, rpc, socket: `unix://${socket}` },
        unit: 'cometbft.service',
        paths: { stateDir, keyDir: stateDir },
        timing: timing.parse({}),
      },
      state,
      clock,
      maySign: () => true,
      record: new TermRecordFile(stateDir),
      ownVote: new OwnVote({ stateDir, state }),
      dial: (options) => this.#noting(options),
    });
    const stop = new AbortController();
    const running = driver.run(stop.signal);
    const end = async (): Promise<void> => {
      stop.abort();
      await running;
    };
    this.#guard = { driver, end };
    await this.#unit.start();
  }

  /** Kills node and guard immediately, without any cleanup. */
  async powerOff(): Promise<void> {
    await Promise.all([this.#unit.kill(), this.#guard?.end()]);
    this.#guard = null;
  }

  async open(term: number, floor: Watermark, handover: Buffer | null = null): Promise<void> {
    const key = cometbftKey.read(this.#net.key)?.plaintext;
    if (key === undefined) throw new Error('CometBFT wrote a key file that Baton does not read');
    this.driver.prepare(floor);
    await this.driver.activate({ key, floor, handover, term: term as Term });
  }

  /** Copies the disk while the power is off. @returns a function that restores the copy. */
  snapshot(): () => void {
    const { dir } = this.place;
    cpSync(dir, `${dir}.old`, { recursive: true });
    return () => {
      rmSync(dir, { recursive: true });
      cpSync(`${dir}.old`, dir, { recursive: true });
    };
  }
}
