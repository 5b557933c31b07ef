import type { Deps } from '../../functions/frame/deps.ts';
import type { World } from './deps.ts';

type Seen = 'observe' | 'head' | 'heads' | 'slashed' | 'landed' | 'signedAbove' | 'quietIn' | 'awaited' | 'waitsFor';

/** The chain as the world says that it is seen. */
export const chainsOf = (world: Pick<World, Seen>): Deps['chains'] => ({
  look: async (_, vantage) => {
    const observation = world.observe(vantage);
    return {
      result: {
        observation,
        head: world.head,
        lastSigned: null,
        sentence: observation,
        ...(world.slashed === undefined ? {} : { slashed: world.slashed }),
        ...(world.waitsFor === null ? {} : { waitsFor: world.waitsFor }),
      },
      memory: { head: world.head, lastSigned: null, stillMs: 0, observation },
    };
  },
  landed: async () => ({ signed: world.landed, head: world.head, whole: true }),
  signedAbove: async () => world.signedAbove,
  headOf: async () => (world.heads.length > 0 ? (world.heads.shift() ?? null) : world.head),
  awaited: async () => world.awaited,
  quietIn: async () => world.quietIn.shift() ?? null,
});
