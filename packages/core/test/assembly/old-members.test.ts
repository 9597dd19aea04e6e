import assert from 'node:assert/strict';
import { OLDEST_RELEASE } from '../../dist/oldest-release.js';
import { ManualTime } from '@coterie/test-support/manual-time';
import { OldMembers } from '../../dist/assembly/old-members.js';

describe('A node that meets a member of a release that is too old', () => {
  const WHY = `node 2 runs 0.1.8; upgrade it to ${OLDEST_RELEASE} first`;
  const PARTS = ['refuse 2 60000', `gather ${WHY}`];
  const LOGGED = `log ${WHY} COTERIE_E_RELEASE_TOO_OLD`;
  let state: { view: { members: number[] }; nodes: number[]; quorateIn: number };
  let events: string[];
  let timers: ManualTime;
  let old: OldMembers;

  function meet(members: number[], ...nodes: number[]): string[] {
    state.view.members = members;
    old.refuse(new Map(nodes.map((node) => [node, '0.1.8'])));
    assert.ok(
      events.every((event) => event.startsWith('log ')),
      'it must not act during a delivery',
    );
    timers.advance(0);
    return events.splice(0);
  }

  function synchronise(...members: number[]): void {
    state.view.members = members;
    old.synchronised();
  }

  beforeEach(() => {
    [state, events, timers] = [
      { view: { members: [] }, nodes: [1, 2, 3, 4], quorateIn: 0 },
      [],
      new ManualTime(),
    ];
    const note = (...words: unknown[]): number => events.push(words.join(' '));
    const offer = {
      totem: { refuse: (node: number, ms: number) => note('refuse', node, ms) },
      state,
      timers,
      fail: ({ message, code }: NodeJS.ErrnoException) => note('fail', message, code),
    };
    const log = { error: (line: string, { code }: { code: string }) => note('log', line, code) };
    old = new OldMembers(offer as never, log as never, (why) => note('gather', why));
  });

  it('stops if it is new, and the others are at least half of the nodelist', () => {
    synchronise(1);
    assert.deepEqual(meet([1, 2, 3], 2), [`fail ${WHY} COTERIE_E_RELEASE_TOO_OLD`]);
  });

  it('parts with that member if the others are fewer', () => {
    assert.deepEqual(meet([1, 2], 2), [LOGGED, ...PARTS]);
  });

  it('parts with it after it has had quorum', () => {
    state.quorateIn = 4;
    assert.deepEqual(meet([1, 2, 3], 2), [LOGGED, ...PARTS]);
  });

  it('parts with it after it has been in any ring with another node', () => {
    synchronise(1, 3);
    synchronise(1);
    assert.deepEqual(meet([1, 2, 3], 2), [LOGGED, ...PARTS]);
  });

  it('logs the same error again only after that member has been in its ring', () => {
    meet([1, 2], 2);
    synchronise(1, 3);
    assert.deepEqual(meet([1, 2], 2), PARTS);
    synchronise(1, 2);
    assert.deepEqual(meet([1, 2], 2), [LOGGED, ...PARTS]);
  });

  it('names and refuses each such member, also if only one of them is news', () => {
    synchronise(1, 4);
    for (let round = 0; round < 2; round++) {
      const [logged, ...rest] = meet([1, 2, 3], 2, 3);
      assert.match(logged!, /^log node 2 runs 0\.1\.8, and node 3 runs 0\.1\.8; upgrade them to/);
      assert.deepEqual(rest.slice(0, -1), ['refuse 2 60000', 'refuse 3 60000']);
      synchronise(1, 3);
    }
  });
});
