import { test, type Bug, type Edit } from '../bug.ts';

/** A chain that cannot go on without this validator. */

const of = (
  name: string,
  area: Bug['area'],
  story: string,
  edit: Edit,
  catcher: Bug['catchers'][number],
): Bug => ({
  name,
  area,
  story,
  edits: [edit],
  catchers: [catcher],
});

export const neededBugs: readonly Bug[] = [
  of(
    'failover-during-a-chain-halt',
    'functions',
    'Who asks by hand knows better, also while the chain waits for others (Persistence 2022: a chain halt, and a restart without the sign state).',
    {
      file: 'core/failover/preconditions.ts',
      find: "waitsFor === null && request.cause.kind === 'operator'",
      replace: "request.cause.kind === 'operator'",
    },
    test('core/failover/assess.test.ts', 'waits for others, even by hand'),
  ),
  of(
    'every-halt-is-the-validators',
    'functions',
    'A chain that stands still is brought back by a failover, so nobody asks for whom it waits.',
    {
      file: 'core/failover/preconditions.ts',
      find: "waitsFor === 'validator' ? null : refusal",
      replace: "waitsFor !== 'others' ? null : refusal",
    },
    test('core/failover/assess.test.ts', 'nobody can tell why'),
  ),
  of(
    'one-vantage-tells-the-round',
    'functions',
    'What one vantage shows of the round in progress is enough, for votes are signed.',
    { file: 'core/watch/standstill.ts', find: 'others >= needed &&', replace: 'others > 0 &&' },
    test('core/watch/standstill.test.ts', 'for whom a halted chain waits'),
  ),
  of(
    'cut-off-vantage-blames-the-validator',
    'adapters',
    'The round lacks this validator’s vote, so it does not sign; that the vantage has nobody else’s vote either is not looked at.',
    { file: 'chains/cometbft/probe.ts', find: '!waiting.othersVote || ', replace: '' },
    test('chains/cometbft/standing.test.ts', 'sees too few votes'),
  ),
  of(
    'halt-forgotten-with-its-watcher',
    'functions',
    'A watcher begins with what it sees; that each lives for a minute, and a halt may take longer to show, is not thought of.',
    {
      file: 'functions/watch/watch-round.ts',
      find: 'before.lookedMs === null ? deps.lastHeads.carriedOn(heads, seen.memories, lookedMs) : seen.memories',
      replace: 'seen.memories',
    },
    test('functions/watch/standstill.test.ts', 'longer than one watcher lives'),
  ),
  of(
    'node-does-not-ask-again',
    'guard',
    'The gate is open, so the node signs with its next vote; that it asks for each vote once, and the chain waits for that one, is not known.',
    { file: 'chains/cometbft/reminder.ts', find: 'void restart();', replace: '' },
    test('chains/cometbft/reminder.test.ts', 'is started anew, once'),
  ),
  of(
    'record-below-the-head-is-the-floor',
    'watermark',
    'The record tells the last vote, so the next holder begins right after it, however far the chain has gone on since.',
    {
      file: 'functions/failover/next-floor.ts',
      find: 'held && (highest(held, markUpTo(head, duty)) ?? undefined)',
      replace: 'held',
    },
    test('functions/failover/next-floor.test.ts', 'is the head, when the chain has gone on'),
  ),
  of(
    'two-words-for-one-vote',
    'guard',
    'This node has signed the duty itself, so it gives its own signature again; that another one gave another meanwhile is not looked at.',
    {
      file: 'chains/cometbft/last-vote.ts',
      find: 'else if (own.detail.content !== last.detail.content) { state.save({ watermark: floor, detail: null }); }',
      replace: '',
    },
    test('chains/cometbft/last-vote.test.ts', 'in other words'),
  ),
  of(
    'lower-floor-in-a-lease-is-enough',
    'guard',
    'The lease says where the term begins, so the watermark follows it down; a table that was put back says it too.',
    {
      file: 'chains/cometbft/own-vote.ts',
      find: '!isSameMark(state.watermark, from) || ',
      replace: '',
    },
    test('chains/cometbft/own-vote.test.ts', 'from another floor'),
  ),
  of(
    'own-vote-below-a-lower-floor',
    'guard',
    'Two people have approved the floor, so it is where this node begins; what it has signed above it is not looked at.',
    {
      file: 'chains/cometbft/own-vote.ts',
      find: 'signed !== null && covers(signed.watermark, to) ? signed : ',
      replace: '',
    },
    test('chains/cometbft/own-vote.test.ts', 'never falls below'),
  ),
  of(
    'restored-disk-passes-for-a-new-one',
    'guard',
    'There is no watermark here, so nothing was signed here.',
    {
      file: 'chains/cometbft/own-vote.ts',
      find: "return kept === 'none' ? null : 'unknown';",
      replace: 'return null;',
    },
    test('chains/cometbft/own-vote.test.ts', 'came back from an earlier time'),
  ),
  of(
    'floor-falls-by-one-persons-word',
    'approval',
    'The policy is auto, so nobody is asked when a person wants a lower floor.',
    { file: 'core/failover/assess.ts', find: ' || request.lowerFloor === true', replace: '' },
    test('functions/failover/lower-floor.test.ts', 'asks people whatever the policy is'),
  ),
  of(
    'lower-floor-after-the-chain-went-on',
    'functions',
    'The floor was approved, so it is given, wherever the chain stands by then.',
    {
      file: 'functions/failover/lower-floor.ts',
      find: "'lower' in now && hashOf(now.lower) === hashOf(plan.lower) ? now.lower : null",
      replace: 'now && plan.lower',
    },
    test('functions/failover/lower-floor.test.ts', 'when the chain has gone on since'),
  ),
  of(
    'known-vote-is-lowered-away',
    'watermark',
    'The chain waits for a vote that the floor forbids, so the floor may fall; that the vote was signed, and handed over, is not looked at.',
    {
      file: 'core/failover/lower-floor.ts',
      find: 'if (vote === null) return',
      replace: 'if (vote === null || head > 0) return',
    },
    { kind: 'explore', scope: 'needed', quick: false },
  ),
  of(
    'only-a-handover-records-a-vote',
    'watermark',
    'A `stopped` proof names a watermark but hands over no vote, so it does not count.',
    {
      file: 'core/safety/recorded-votes.ts',
      find: '...(evidence ? votesAt(evidence.node, evidence.watermark) : []),',
      replace: '',
    },
    { kind: 'explore', scope: 'needed', quick: false },
  ),
  of(
    'new-term-forgets-the-vote-before',
    'watermark',
    'The vote came with the proof of a term that is over; the vote log is not read.',
    { file: 'core/failover/lower-floor.ts', find: '...earlierVotes,', replace: '' },
    { kind: 'explore', scope: 'needed', quick: false },
  ),
];
