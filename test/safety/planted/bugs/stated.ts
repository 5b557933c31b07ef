import { bugsOf, type Bug } from '../bug.ts';

/**
 * What a person states is held against what the chain shows, and no line that can be copied proves
 * anything by itself.
 */

const of = bugsOf('approval');
const giveTests = 'functions/operators/give-answer.test.ts';
const decideTests = 'core/safety/approval.test.ts';
const signsTests = 'core/watch/still-signing.test.ts';
const cliTests = 'test/integration/cli/stated.test.ts';

export const statedBugs: readonly Bug[] = [
  of(
    'stated-while-it-signs',
    'A person who was at the rack knows more than a vantage, so the chain is not asked; the plug that was pulled was that of the machine below.',
    [
      {
        file: 'functions/operators/give-answer.ts',
        find: '  if (before === null) { await requireSound(',
        replace: '  if (before !== null) { await requireSound(',
      },
    ],
    giveTests,
    'while it signs nothing counts',
  ),
  of(
    'stated-after-one-look',
    'The newest blocks hold no signature, so it has stopped: of a chain that stands still, and of a validator that missed two blocks, that is said too.',
    [
      {
        file: 'core/watch/still-signing.ts',
        find: 'since !== null && since.blocks >= needed.blocks && since.ms >= needed.ms',
        replace: 'since !== undefined',
      },
    ],
    signsTests,
    'a first look clears nobody',
  ),
  of(
    'stated-by-most-vantages',
    'Two vantages of three see no signature, and the majority decides; the third is the only one that keeps up with the chain.',
    [
      {
        file: 'core/watch/still-signing.ts',
        find: '  if (signing) {',
        replace: '  if (signing && most([signing], sights)) {',
      },
    ],
    signsTests,
    'one signature outweighs the silence of all others',
  ),
  of(
    'stated-on-a-blind-chain',
    'No vantage has anything against it, so the word of a person counts as ever; nobody has told them that the chain was not seen at all.',
    [
      {
        file: 'functions/operators/require-stopped.ts',
        find: 'if (saysUnseen(of.statement) && !isHurried)',
        replace: 'if (!isHurried)',
      },
    ],
    giveTests,
    'clears nobody: the word of a person counts once they say to know it',
  ),
  of(
    'stated-by-our-own-example',
    'The line that people are shown has an example in it, and whoever pastes the line means what it says.',
    [
      {
        file: 'core/approvals/statement.ts',
        find: '  if (isPlaceholder(statement, node)) { return',
        replace: '  if (isPlaceholder(statement, node) && node.length === 0) { return',
      },
    ],
    decideTests,
    'the line that was shown, pasted as it is',
  ),
  of(
    'stated-about-another-node',
    'There is one node that was fenced, so whatever was said is about it; the power of the standby was cut.',
    [
      {
        file: 'core/approvals/statement.ts',
        find: '  if (node.length > 0 && !node.some(',
        replace: '  if (node.length > 9 && !node.some(',
      },
    ],
    decideTests,
    'an attestation for another node than the one that is fenced',
  ),
  of(
    'stated-twice-by-a-paste',
    'Two people have attested, as the quorum wants; the second has pasted what the first wrote in the channel.',
    [
      {
        file: 'core/approvals/count-answer.ts',
        find: 'one.statement !== undefined && sameWords(one.statement, statement)',
        replace: 'one.statement !== undefined && one.by === statement',
      },
    ],
    decideTests,
    'what another person has pasted',
  ),
  of(
    'enrolled-beside-the-old-signer',
    'The custodian has stated that no other copy can sign, in twenty letters and more: a second signer begins two blocks later.',
    [
      {
        file: 'cli/commands/apply.ts',
        find: '(await requireSilentKeys(context, admissions))',
        replace: '(admissions.length >= 0)',
      },
    ],
    cliTests,
    'while somebody signs with the key is refused, and nothing is written',
  ),
  of(
    'enrolled-above-the-head-of-before',
    'The floor is read when the file is checked; the old signer signs a few blocks more until it is stopped, and the new one signs them again.',
    [
      {
        file: 'cli/commands/apply.ts',
        find: '  const floors = await readFloors(context, newKeys);\n',
        replace: '',
      },
      {
        file: 'cli/commands/apply.ts',
        find: '  const silence = await confirmSilence(',
        replace:
          '  const floors = await readFloors(context, newKeys);\n  const silence = await confirmSilence(',
      },
    ],
    cliTests,
    'gets a floor above what the old signer signed while it was looked at',
  ),
  of(
    'recovered-while-it-signs',
    'Whoever types recover says that the machine is lost, and the fence will find out; the validator is down meanwhile for nothing.',
    [
      {
        file: 'cli/commands/recover.ts',
        find: "  if (next.step === 'start') { await requireLost(",
        replace: "  if (next.step === 'done') { await requireLost(",
      },
    ],
    cliTests,
    'and signs is not: nothing is started',
  ),
  of(
    'floor-of-another-chain',
    'A floor may be too high and never too low, so a sign state is taken as it is: that of another chain keeps the validator silent for years.',
    [
      {
        file: 'cli/plan/floors.ts',
        find: '  if (height <= head + farAhead) return null;',
        replace: '  if (height >= 0) return null;',
      },
    ],
    cliTests,
    'is not enrolled in silence',
  ),
  of(
    'relaunched-under-the-old-floor',
    'A chain that is launched again has another name, and that is a change of the file like any other.',
    [
      {
        file: 'cli/plan/floors.ts',
        find: '(await ofAnotherChain(context, change)) ?? ',
        replace: '',
      },
    ],
    cliTests,
    'whose heights begin anew is refused',
  ),
];
