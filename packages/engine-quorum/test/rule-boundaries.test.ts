import assert from 'node:assert/strict';
import { NodeFlag } from '../dist/nodes.js';
import { readFixedRules, readRules, tieBreakerWarnings, type Settings } from '../dist/rules.js';
import { meet, votesOf } from './voting-node.js';

type Values = Readonly<Record<string, number | string>>;

const DEVICE = { 'device.model': 'net' };

function settingsOf(values: Values, nodeVotes: readonly number[] = [1, 1, 1, 1]): Settings {
  return {
    number: (name) => values[name] as number | undefined,
    text: (name) => values[name] as string | undefined,
    nodeVotes,
    localVotes: nodeVotes[0] ?? 0,
  };
}

function read(
  values: Values,
  nodeVotes?: readonly number[],
  isRegistered: boolean = false,
): ReturnType<typeof readRules> {
  const settings = settingsOf(values, nodeVotes);
  return readRules(settings, readFixedRules(settings), isRegistered);
}

const conflicts = (values: Values, nodeVotes?: readonly number[]): number =>
  read(values, nodeVotes).conflicts.length;

describe('a plain majority of the listed nodes', () => {
  const isPlain = (values: Values, nodeVotes?: readonly number[]): boolean | undefined =>
    read(values, nodeVotes).rules.byMajority;

  it('needs a nodelist in which no node has more than one vote', () =>
    assert.deepEqual(
      [[1, 1, 0], [1, 1, 2], []].map((nodeVotes) => isPlain({ expected_votes: 9 }, nodeVotes)),
      [true, false, false],
    ));

  it('needs at least their votes to be expected', () =>
    assert.deepEqual(
      [0, 3, 4, 5].map((votes) => isPlain({ expected_votes: votes })),
      [true, false, true, true],
    ));

  it('is ruled out by each option that lets fewer nodes be quorate', () => {
    for (const option of ['two_node', 'auto_tie_breaker', 'last_man_standing', 'allow_downscale'])
      assert.equal(isPlain({ [option]: 1 }), false, option);
    assert.deepEqual([isPlain(DEVICE), isPlain({ wait_for_all: 1 })], [false, true]);
  });
});

describe('the configured votes', () => {
  it('come from quorum.votes only without a nodelist, which needs quorum.expected_votes then', () => {
    const own = (values: Values, nodeVotes: readonly number[]): number =>
      read({ expected_votes: 9, ...values }, nodeVotes).rules.votes;
    assert.deepEqual([own({ votes: 3 }, [2, 1]), own({ votes: 3 }, []), own({}, [])], [2, 3, 1]);
    assert.deepEqual([conflicts({ expected_votes: 1 }, []), conflicts({}, [])], [0, 1]);
  });

  it('fit into 32 bits together with those of the device', () =>
    assert.deepEqual(
      [1, 2].map((votes) => conflicts({ ...DEVICE, 'device.votes': votes }, [2 ** 32 - 2])),
      [0, 1],
    ));

  it('of a device leave the nodes at least two of quorum.expected_votes, if that is set', () => {
    const expecting = (votes: number): number =>
      conflicts({ ...DEVICE, 'device.votes': 3, expected_votes: votes });
    assert.deepEqual([0, 4, 5].map(expecting), [0, 1, 0]);
    assert.equal(conflicts({ ...DEVICE, 'device.votes': 0, expected_votes: 1 }), 0);
  });
});

describe('a registered device', () => {
  it('turns off two_node, with a warning, only while both are configured', () => {
    const effect = (values: Values): unknown => {
      const { twoNode, warnings } = read(values, [1, 1], true).rules;
      return [twoNode, warnings.length];
    };
    assert.deepEqual([{ ...DEVICE, two_node: 1 }, { two_node: 1 }, DEVICE].map(effect), [
      [false, 1],
      [true, 0],
      [false, 0],
    ]);
  });
});

describe('the tie-breaker', () => {
  const naming = (node: string): Values => ({ auto_tie_breaker: 1, auto_tie_breaker_node: node });
  const warnings = (values: Values): string[] =>
    tieBreakerWarnings(settingsOf(values)).map(({ message }) => message);

  it('is the one that auto_tie_breaker_node names', () =>
    assert.deepEqual(
      [' highest ', '3 1'].map((node) => read(naming(node)).rules.tieBreaker),
      ['highest', [3, 1]],
    ));

  it('is only turned off by an odd number of votes, unless last_man_standing needs it', () =>
    assert.deepEqual(
      [0, 1].map((on) => conflicts({ auto_tie_breaker: 1, last_man_standing: on }, [1, 1, 1])),
      [0, 1],
    ));

  it('causes a warning only if it is not what the file seems to say', () => {
    assert.deepEqual([{}, naming('lowest'), naming('3 \t1')].flatMap(warnings), []);
    assert.deepEqual([naming('3 1,2'), naming('none'), { auto_tie_breaker_node: '2' }].flatMap(warnings), [
      'quorum.auto_tie_breaker_node counts as "3 1"',
      'quorum.auto_tie_breaker_node has no effect: there is no tie-breaker',
      'quorum.auto_tie_breaker_node has no effect: there is no tie-breaker',
    ]);
  });
});

describe('the wait for all nodes', () => {
  it('is ended by a quorate member, but not by one that leaves', () => {
    const waitsBeside = (flags: number): boolean => {
      const votes = votesOf(5, { waitForAll: true }, { allowDownscale: true });
      meet(votes, [2]);
      votes.takeReport(2, { votes: 1, expectedVotes: 5, flags });
      return votes.waitingForAll;
    };
    assert.deepEqual([NodeFlag.quorate, NodeFlag.quorate | NodeFlag.leaving].map(waitsBeside), [false, true]);
  });
});
