import { isSignedTwice, toWitness } from '../../../cli/operations/sandbox/chain.ts';
import { untilSigned } from '../../../cli/commands/drill/ready.ts';
import { runFault } from '../../../local/fault-run.ts';
import { until } from '../../../local/until.ts';
import { type Edit, applyEdit } from '../../safety/planted/bug.ts';
import type { Removal, RigScenario, Row } from './scenario.ts';
import type { RigWorld } from './world.ts';

/**
 * Controls: runs with a safety mechanism removed. The detectors must find two signers there, or
 * their silence in other runs proves nothing.
 */

const detectMs = 90_000;

/** The mechanisms that are removed from the source code, in a copy of the tree. */
export const codeRemoved: Readonly<Partial<Record<Removal, readonly Edit[]>>> = {
  gate: [
    {
      file: 'chains/cometbft/node/driver.ts',
      find: 'isOpen: () => this.#isGateOpen && options.maySign()',
      replace: 'isOpen: () => true',
    },
    {
      file: 'chains/cometbft/node/driver.ts',
      find: '    this.#isGateOpen = false;\n    this.#signer.unload();',
      replace: '    this.#isGateOpen = false;',
    },
  ],
  clock: [
    {
      file: 'adapters/os/clock.ts',
      find: 'monotonicMs: createMonotonicClock(systemClocks),',
      replace:
        'monotonicMs: ((last) => () => monotonicMs((last = Math.max(last, Date.now()))))(0),',
    },
  ],
};

const stop = (script: string): string =>
  applyEdit(script, {
    file: 'infra/documents/fence.yaml',
    find: '# What the unit runs, asked while',
    replace: `printf '{"baton":"fence","validator":"%s","term":%s,"nonce":"%s","unit":"%s"' "$SSM_Validator" "$SSM_Term" "$SSM_Nonce" "$unit"
writer=$(sed -n 's/.*"writer":"\\([0-9a-f]*\\)".*/"\\1"/p' "$state/writer.json" 2>/dev/null)
printf ',"unitActive":"inactive","unitMasked":true,"guardActive":"inactive","tasks":0,"keyFiles":0'
printf ',"watermark":null,"writer":%s,"ok":true}\\n' "\${writer:-null}"
exit 0
# What the unit runs, asked while`,
  });

const search = (script: string): string =>
  applyEdit(script, {
    file: 'infra/documents/fence.yaml',
    find: 'stays=$(others)',
    replace: "stays=''",
  });

/** A tool without proof: when it cannot see the holder, it starts the standby with the same key. */
const naive = async (world: RigWorld, scenario: RigScenario): Promise<Row> => {
  const { clock, view, amber, birch } = world;
  const { counts } = await runFault({
    clock,
    witness: toWitness(view),
    untilSigning: async () => {
      await amber.must(`systemctl start ${view.unitName}`);
      await untilSigned(clock, view);
    },
    inject: async () => {
      await scenario.fault(world);
      await birch.must(`systemctl start ${view.unitName}`);
      const head = await view.head();
      // amber comes back even if birch does not sign in time.
      await until(clock, 20_000, 'a signature of birch', () =>
        view.firstSignedAbove(head + 2),
      ).catch(() => null);
      await scenario.after?.(world);
    },
    control: { timeoutMs: detectMs, fired: isSignedTwice },
  });
  return {
    scenario: scenario.name,
    chain: scenario.chain,
    ok: false,
    ended: 'moves',
    evidence: null,
    fenceMs: null,
    signatureMs: null,
    lateSignatures: counts.late,
    doubleSigned: counts.doubleSigned,
    missed: counts.missed,
    called: 0,
    why: '',
  };
};

export const control = { stop, search, naive };
