import assert from 'node:assert/strict';
import { AgreedTimeouts, retimed } from '../dist/ring/failure/agreed-timeouts.js';
import type { CommitToken, Timeouts } from '../dist/wire/commit-token.js';
import { defaults } from './simulation.js';

const all = (token: number): Timeouts => ({ token, consensus: 2 * token, heartbeat: 3 * token });

describe('The timeouts between the rings of a node', () => {
  let own: number;
  let timeouts: AgreedTimeouts;
  beforeEach(() => {
    own = 1000;
    timeouts = new AgreedTimeouts(() => all(own));
  });

  /** Passes both rotations of a commit token, after a member with this vote, or after one that does not vote. */
  function attempt(other: number | undefined): void {
    const token = { membIndex: 1, timeouts: other && all(other) } as CommitToken;
    timeouts.vote(token, false);
    timeouts.agreed(token);
  }

  const install = (other: number | undefined): boolean => (attempt(other), timeouts.installed());
  const assertRange = (shortest: number, longest: number): void =>
    assert.deepEqual([timeouts.shortest, timeouts.longest], [all(shortest), all(longest)]);

  it('span all recovery attempts, because other members may have installed any of them', () => {
    install(3000);
    attempt(5000);
    assertRange(3000, 5000);
    attempt(2000);
    assertRange(2000, 5000);
    timeouts.installed();
    assertRange(2000, 2000);
  });

  it('include its own ones after an attempt without an agreement', () => {
    install(3000);
    assertRange(3000, 3000);
    attempt(undefined);
    assertRange(1000, 3000);
    own = 4000;
    assertRange(3000, 4000);
  });

  it('include its own ones until it has installed a ring with an agreement', () => {
    attempt(3000);
    assertRange(1000, 3000);
    install(undefined);
    assert.equal(timeouts.exist, false);
    attempt(3000);
    assert.equal(timeouts.exist, true);
    assertRange(1000, 3000);
  });

  it('count as shortened only if a longer lease may be left from before the new ring', () => {
    assert.deepEqual([undefined, 3000, 3000, 3001, 3000].map(install), [false, false, false, false, true]);
    attempt(5000);
    assert.equal(install(3000), true);
    assert.equal(install(undefined), true);
  });

  it('move the warning about a late token in proportion', () => {
    const settings = { ...defaults(3), nodeId: 1, token: 1000, tokenWarning: 750 };
    assert.equal(retimed(settings, all(2000)).tokenWarning, 1500);
  });
});
