import { bugsOf, type Bug } from '../bug.ts';

/** Whatever is put back from a copy, or lost with the power: a duty is signed once. */

const of = bugsOf('watermark');

const state = 'chains/watermark-file.ts';
const store = 'chains/ethereum/signer/store.ts';
const floor = 'chains/ethereum/floor.ts';
const diskTest = 'chains/watermark-file-disk.test.ts';
const keysTest = 'chains/ethereum/signer/put-back.test.ts';
const polkadot = 'chains/polkadot/driver.ts';
const polkadotTest = 'chains/polkadot/driver.test.ts';
const clientTest = 'chains/ethereum/driver-keymanager.slow.test.ts';

export const marksBugs: readonly Bug[] = [
  of(
    'watermark-without-its-tag',
    'The file holds the last duty, so the tag is read only where there is no file; one that was put back from a copy is behind it.',
    [
      {
        file: state,
        find: 'highest(state?.watermark ?? null, highestOf(words))',
        replace: 'state?.watermark ?? highestOf(words)',
      },
      {
        file: state,
        find: 'if (!covers(mark, told.watermark)) return false;',
        replace: 'if (!covers(mark, told.watermark)) return true;',
      },
    ],
    'guard/put-back.test.ts',
    'watermark.json is put back from a life before',
  ),
  of(
    'answer-of-another-message',
    'At the mark of the tag the stored answer is given again, whatever it was made for.',
    [
      {
        file: state,
        find: 'return !covers(told.watermark, mark) || word === tagOf(mark, detail?.content ?? null);',
        replace: 'return true;',
      },
    ],
    diskTest,
    'with the same mark and other content is not given again',
  ),
  of(
    'copied-tag-counts',
    'A tag is a tag: that it was made later than its name says is not looked at, so a whole folder of seconds ago is the newest record.',
    [
      {
        file: 'adapters/os/tag.ts',
        find: 'birth === unknownBirth || birth === this.#disk.birthOf(path)',
        replace: "birth !== ''",
      },
    ],
    'guard/put-back.test.ts',
    'the whole folder is put back as it was since the last report',
  ),
  of(
    'file-before-its-first-tag',
    'File and tag are renamed in one order always; a power cut leaves a file that seems to have lost its tag, and a holder that stays closed.',
    [
      {
        file: 'adapters/os/durable.ts',
        find: '    tag.of.write(tag.word);\n    syncFolder(dirname(file), disk);\n',
        replace: '',
      },
      {
        file: 'adapters/os/durable.ts',
        find: '  if (!isFirst) tag?.of.write(tag.word);',
        replace: '  tag?.of.write(tag.word);',
      },
    ],
    diskTest,
    'of the first one in a folder of an earlier guard',
  ),
  of(
    'record-of-the-keys-is-believed',
    'Each key has its own line, so each goes on from there; in a record that was put back the votes since are missing.',
    [
      {
        file: store,
        find: 'const isKnown = isLast && kept.has(key);',
        replace: 'const isKnown = (isLast || text !== null) && kept.has(key);',
      },
    ],
    keysTest,
    'the record of the keys put back',
  ),
  of(
    'tmkms-at-the-mark',
    'The state is the last duty, as for the others; tmkms signs a vote for nil there again.',
    [
      {
        file: 'chains/cometbft/sign-state.ts',
        find: 'if (step < lastStep) return { height, round, step };',
        replace: 'if (step <= lastStep) return { height, round, step: Math.max(0, step - 1) };',
      },
    ],
    'chains/cometbft/sign-state.test.ts',
    'of tmkms that lets nothing at or below the mark through',
  ),
  of(
    'one-block-is-a-floor',
    'EIP-3076 lets a client refuse all up to the highest, so one block is enough; Prysm compares with the lowest that it knows.',
    [{ file: floor, find: 'between(own.slot, slot, slots)', replace: '[slot]' }],
    clientTest,
    'is one for each key, whatever the client compares with',
  ),
  of(
    'floor-that-the-client-has-already',
    'Importing what is known does no harm; Prysm takes it for a second vote and bans the key for good.',
    [
      {
        file: floor,
        find: 'return own.source >= floor.source ? [] : [{ source, target: own.target + 1, signingRoot }];',
        replace: 'return [{ source, target: floor.target, signingRoot }];',
      },
    ],
    clientTest,
    'given twice bans no key',
  ),
  of(
    'client-that-lost-its-record',
    'The keys were given their floor at the begin of the term, so they are given it again; what the client signed since is nowhere.',
    [
      {
        file: 'chains/ethereum/driver-keymanager.ts',
        find: 'if (this.#exported !== null) return join(floor, this.#exported);',
        replace: 'return join(floor, this.#exported ?? floor);',
      },
    ],
    clientTest,
    'in the same term lies at the head after a power cut',
  ),
  of(
    'stopped-without-a-look',
    'The client was killed, so it is down.',
    [
      {
        file: 'chains/ethereum/driver-keymanager.ts',
        find: "const end = isDown ? 'it was stopped'",
        replace: "const end = isDown || !isDown ? 'it was stopped'",
      },
    ],
    clientTest,
    'whose client does not stop are told as what they are',
  ),
  of(
    'no-earlier-life',
    'The term is the same, so its floor is too; the daemon has signed above it, and lost the record of that with the power.',
    [
      {
        file: 'guard/guard.ts',
        find: 'before?.armedTerm === term && this.#declared !== term',
        replace: 'before?.armedTerm === term && this.#declared === term',
      },
    ],
    'guard/again.test.ts',
    'this term was declared',
  ),
  of(
    'head-moves-with-each-try',
    'The head is asked for when it is needed; each new try then waits for a later one, and the validator never signs.',
    [
      {
        file: 'chains/node.ts',
        find: 'if (this.#found === null || this.#found.term !== term) ',
        replace: '',
      },
    ],
    'chains/earlier-life.test.ts',
    'above the head, which is found once for all tries',
  ),
  of(
    'lost-message-may-win-later',
    'What the arbiter refuses never leaves, so nothing is to be kept; an arbiter that came back from an earlier time lets it win.',
    [
      {
        file: 'chains/cometbft/privval/member-signer.ts',
        find: "outcome.found?.phase === 'open') { this.#keep",
        replace: "outcome.found?.phase === 'closed') { this.#keep",
      },
    ],
    'chains/arbiter-back.test.ts',
    'a block that lost at a height does not win there afterwards',
  ),
  of(
    'arbiter-counted-in-memory-alone',
    'The count of its writes is kept while the signer runs; it starts anew just when a table is put back.',
    [
      {
        file: 'chains/arbiter-memory.ts',
        find: 'this.#loaded ??= this.#load();',
        replace: 'this.#loaded ??= new Map();',
      },
    ],
    'chains/arbiter-back.test.ts',
    'a member that has seen more writes than there are signs nothing',
  ),
  of(
    'node-that-is-down-is-a-standby',
    'A node that is down signs nothing, so it is demoted already; then it is started as a standby, with keys that the chain names.',
    [
      {
        file: polkadot,
        find: 'this.#keepDown ||= !(await this.#isUnnamedWhileDown(ending));',
        replace: '',
      },
    ],
    polkadotTest,
    'a guard that was never opened does not start it',
  ),
  of(
    'votes-as-soon-as-it-is-up',
    'The term is held, so the node is started; what it voted for before its power went is not final yet.',
    [
      {
        file: polkadot,
        find: 'of.again === true && this.#wasDown !== false',
        replace: 'of.again === true && this.#wasDown === false',
      },
    ],
    polkadotTest,
    'opened again in a term: true',
  ),
  of(
    'new-term-starts-below-its-floor',
    'No other node has these keys, so a new term starts the node at once; the floor also covers its own votes before a power cut.',
    [{ file: polkadot, find: ' || this.#finalized < of.floor.slot', replace: '' }],
    polkadotTest,
    'a new term does not start it below the floor',
  ),
];
