import { expect, test } from 'vitest';
import { findHealthProblem } from '../../../cli/commands/upgrade/actions.ts';
import { createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import { appendProtocols } from '../../../core/guard/builds.ts';
import {
  createTestContext,
  enrolled,
  hub,
  records,
  set,
  useCli,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, makeReport } from '../../support/core.ts';
import { genesisHash } from '../../system/chains/fakes/polkadot/relay-rpc.ts';
import { stash } from '../../system/chains/fakes/polkadot/session-keys.ts';

useCli({ inMemory: true });

test.each([
  [null, null, true],
  [null, 'KeysActive: x', true],
  ['SessionKeysMissing: x', 'KeysActive: x', true],
  ['SessionKeysMissing: x', 'KeysPending: x', false],
  ['SessionKeysMissing: x', null, false],
  ['GuardRefused: x', 'KeysActive: x', false],
])(
  'an upgrade goes on if the holder reports %s and the standby %s: %s',
  async (holder, standby, goesOn) => {
    await enrolled({ chain: { kind: 'polkadot', genesisHash, stash } });
    const build = appendProtocols('b1');
    let sequence = 1;
    set({
      onSleep: async () => {
        sequence += 1;
        for (const node of [amber, birch]) {
          const signing = node === amber;
          const distress = signing ? holder : standby;
          await records().writeReport(
            makeReport({ validator: hub, node, build, sequence, signing, distress }),
          );
        }
      },
    });
    const context = createTestContext(createSilentOutput(() => undefined));
    expect(await findHealthProblem(context, hub)).toEqual(goesOn ? null : expect.any(String));
  },
);
