import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CommandResult } from '../../../../../adapters/os/commands.ts';
import { countRepeats } from '../../../../system/chains/fakes/node-head.ts';
import { failure, printed } from '../../operator/systemd.ts';
import { json } from '../loopback.ts';
import type { Client, DriverModel, Site } from '../network.ts';

/** A daemon of kind `systemd`. It reads its key and watermark once, and signs each slot above. */

/** It also signs this many past slots that it has no record of, and a crash loses as many. */
const recentSlots = 3;

interface Ledger {
  head: number;
  readonly signed: number[];
}

const createDaemon = (ledger: Ledger, site: Site): Client & { tick(): void } => {
  const { keyDir, hasOwnKey, process } = site;
  let [lastSlot, floor] = [ledger.head, 0];
  const commands: Readonly<Record<string, () => Promise<CommandResult>>> = {
    health: async () => printed(JSON.stringify({ synced: true, height: ledger.head })),
    ready: async () => (process.isServing && (await process.admin(printed))) || failure,
  };
  return {
    commandLine: '/usr/local/bin/daemon',
    guardChain: {
      kind: 'systemd',
      healthCommand: ['health'],
      readinessCommand: ['ready'],
      watermarkCommand: null,
      stateCheckCommand: null,
      restMs: (recentSlots + 1) * 1_000,
    },
    hasKey: () => true,
    onStage: (stage) => {
      if (stage !== 'loading' || hasOwnKey) return;
      if (!existsSync(join(keyDir, 'key'))) return process.end('orderly', 1);
      const text = readFileSync(join(keyDir, 'watermark.json'), 'utf8');
      floor = (JSON.parse(text) as { slot: number }).slot;
    },
    onExit: (ending) => {
      if (ending !== 'orderly') lastSlot -= recentSlots;
    },
    run: ([program = '']) => commands[program]?.(),
    tick: () => {
      if (process.stage !== 'running') return;
      lastSlot = Math.max(lastSlot, floor, ledger.head - recentSlots);
      while (lastSlot < ledger.head) {
        lastSlot += 1;
        ledger.signed.push(lastSlot);
        site.onSigned(lastSlot === ledger.head);
      }
    },
  };
};

export const daemon: DriverModel = {
  kind: 'systemd',
  tickMs: 1_000,
  dutyMs: 1_000,
  pace: { loadMs: 60_000, replayMs: 0, stopMs: 5_000, adminMs: 20 },
  allowsAuto: true,
  createNetwork: () => {
    const ledger: Ledger = { head: 100, signed: [100] };
    const daemons: ReturnType<typeof createDaemon>[] = [];
    return {
      chain: {
        kind: 'systemd',
        progressPath: '/status',
        progressPointer: '/signed',
        headPath: '/status',
        headPointer: '/head',
      },
      key: Buffer.from('the key of the daemon'),
      watermark: { kind: 'slot', slot: ledger.head },
      createClient: (site) => {
        const created = createDaemon(ledger, site);
        daemons.push(created);
        return created;
      },
      tick: () => {
        ledger.head += 1;
        for (const running of daemons) running.tick();
      },
      serve: () => json({ head: ledger.head, signed: ledger.signed.at(-1) }),
      countConflicts: () => countRepeats(ledger.signed),
    };
  },
};
