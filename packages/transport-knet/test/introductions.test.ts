import assert from 'node:assert/strict';
import { MAX_NODES, type Logger, type Member } from '@coterie/sdk';
import type { Greeting, Holder } from '../dist/greeting.js';
import { Introductions } from '../dist/introductions.js';
import { FakeTime } from './fake-time.js';

const CLUSTER = 7;
const at = (nodeId: number, host = nodeId): Holder => ({ nodeId, address: `10.0.0.${host}`, port: 5405 });

/** Node 1 without a network. The test writes the greetings of the others, and says which of them are up. */
class Host {
  readonly time = new FakeTime();
  readonly sent: { to: Holder; greeting: Greeting }[] = [];
  readonly logged: string[] = [];
  self: Holder | undefined = at(1);
  up: number[] = [];
  /** The members to which the transport has been told to connect. */
  members: readonly Member[];
  readonly introductions: Introductions;

  constructor(listed: readonly Member[] = []) {
    const say = (line: string): void => void this.logged.push(line);
    this.members = listed;
    this.introductions = new Introductions(
      1,
      CLUSTER,
      {
        self: () => this.self,
        paths: () =>
          this.members.map(({ nodeId, address, port }) => ({
            nodeId,
            address,
            port,
            up: this.up.includes(nodeId),
          })),
        send: (to, greeting) => void this.sent.push({ to, greeting }),
        changed: () => (this.members = this.introductions.apply(listed, 0)),
      },
      { info: say, warn: say } as Logger,
      this.time.clock,
    );
  }

  /** Receives a greeting of a younger process, and returns the answer. */
  greeted(from: Holder, more: Partial<Greeting> = {}): Greeting | undefined {
    const usual = {
      cluster: CLUSTER,
      step: 1,
      challenge: 'theirs',
      echo: '',
      life: '~',
      age: 0,
      waiting: false,
      peers: [],
    };
    this.sent.length = 0;
    this.introductions.received({ ...from, ...usual, ...more });
    return this.sent[0]?.greeting;
  }

  /** The greeting that the node would send now. */
  get own(): Greeting {
    return this.greeted(at(99))!;
  }

  /** Receives a greeting that returns the current challenge. */
  meets(from: Holder, more: Partial<Greeting> = {}): this {
    this.greeted(from, { step: 3, echo: this.own.challenge, ...more });
    return this;
  }

  /** Runs rounds, and returns the addresses that were greeted in them. */
  rounds(count: number): string[] {
    this.sent.length = 0;
    while (count-- > 0) this.introductions.round();
    return this.sent.map(({ to }) => to.address);
  }

  get addresses(): string[] {
    return this.members.map(({ address }) => address);
  }
}

describe('a greeting teaches an address', () => {
  const teaches = (host: Host, more: Partial<Greeting>): boolean =>
    host.meets(at(2), more).members.length > 0;

  it('only if it returns exactly a challenge of this process', () => {
    const host = new Host();
    const { challenge } = host.own;
    for (const echo of ['', challenge.slice(0, -1), `${challenge}x`, new Host().own.challenge])
      assert.ok(!teaches(host, { echo }), echo);
    assert.ok(teaches(host, { echo: challenge }));
    assert.deepEqual(host.logged, ['Node 2 has announced itself at 10.0.0.2:5405']);
  });

  it('only until that challenge is ten rounds old, so that a recorded greeting is useless', () => {
    const teachesAfter = (rounds: number): boolean => {
      const host = new Host();
      const echo = host.own.challenge;
      host.rounds(rounds);
      return teaches(host, { echo });
    };
    assert.deepEqual([9, 10].map(teachesAfter), [true, false]);
  });

  it("unless it is from another cluster, from a process on standby, or a reflection of this node's own", () => {
    const host = new Host();
    for (const more of [{ cluster: CLUSTER + 1 }, { waiting: true }, { life: host.own.life }])
      assert.ok(!teaches(host, more), JSON.stringify(more));
    assert.deepEqual(host.meets(at(1, 11)).members, []);
  });

  it("unless this node's link is closed", () => {
    const host = new Host();
    const echo = host.own.challenge;
    host.self = undefined;
    assert.deepEqual([host.greeted(at(2), { echo }), host.members], [undefined, []]);
  });

  it('unless the cluster is full', () => {
    const withOthers = (length: number): Host => new Host(Array.from({ length }, (_, i) => at(3 + i)));
    for (const others of [MAX_NODES - 2, MAX_NODES - 1])
      assert.equal(withOthers(others).meets(at(2)).members.length, MAX_NODES - 1);
  });

  it('of a listed member only if it is a new one and the member is down, and keeps its other links', () => {
    const ends = [0, 1].map((link) => ({ link, address: `10.0.${link}.2`, port: 5405 }));
    const host = new Host([{ ...at(2), links: ends }]);
    assert.deepEqual(host.meets(at(2)).logged, []);
    host.up = [2];
    assert.deepEqual(host.meets(at(2, 12)).addresses, ['10.0.0.2']);
    host.up = [];
    assert.deepEqual(host.meets(at(2, 12)).members, [
      { ...at(2, 12), links: [{ ...ends[0], address: '10.0.0.12' }, ends[1]] },
    ]);
  });

  it('that another one can replace only after two rounds', () => {
    const host = new Host().meets(at(2));
    for (const expected of ['10.0.0.2', '10.0.0.12']) {
      host.rounds(1);
      assert.deepEqual(host.meets(at(2, 12)).addresses, [expected]);
    }
  });

  it('that is forgotten after more than 15 silent rounds, and then greeted in every fifth round', () => {
    const host = new Host().meets(at(2));
    host.up = [2];
    host.rounds(20);
    host.up = [];
    host.rounds(15);
    assert.deepEqual(host.addresses, ['10.0.0.2']);
    host.rounds(1);
    assert.deepEqual([host.addresses, host.rounds(100).length], [[], 20]);
  });
});

describe('a node that exchanges greetings', () => {
  it('answers the first two steps of a handshake with the next step and the challenge', () => {
    const answers = [1, 2, 3].map((step) => new Host().greeted(at(2), { step }));
    assert.deepEqual(
      answers.map((answer) => answer && [answer.step, answer.echo]),
      [[2, 'theirs'], [3, 'theirs'], undefined],
    );
  });

  it('answers at most 256 greetings in a round, because they may be replays', () => {
    const host = new Host();
    assert.equal(Array.from({ length: 300 }, () => host.greeted(at(2))).filter(Boolean).length, 256);
    host.rounds(1);
    assert.ok(host.greeted(at(2)));
  });

  it('greets members that are down in each round, and in every fifth those that are up and have answered', () => {
    const host = new Host([at(2), at(3), at(4)]).meets(at(3));
    host.up = [3, 4];
    assert.deepEqual(host.rounds(5), [...Array<string>(5).fill('10.0.0.2'), '10.0.0.3']);
  });

  it('tries the peers of a member for ten rounds, except itself and those that are up', () => {
    const host = new Host([at(2), at(3)]);
    host.up = [2, 3];
    const greetedOf = (rounds: number): string[] =>
      host.rounds(rounds).filter((address) => address !== '10.0.0.2');
    host.meets(at(2), { peers: [at(1), at(3, 13), at(4)] });
    assert.deepEqual(greetedOf(20), Array(10).fill('10.0.0.4'));
    host.up = [2];
    host.meets(at(2), { peers: [at(3, 13)] }).up = [2, 3];
    assert.deepEqual(greetedOf(20), ['10.0.0.13']);
  });

  it('tries no more addresses than a cluster has nodes', () => {
    const host = new Host().meets(at(2));
    host.rounds(15);
    host.meets(at(2), { peers: Array.from({ length: MAX_NODES + 1 }, (_, i) => at(3, 3 + i)) });
    assert.equal(host.rounds(1).length, MAX_NODES);
  });

  it('lists eight of the members that are up in rotation, and the receiver first', () => {
    const ids = [2, 3, 4, 5, 6, 7, 8, 9, 10, 11];
    const host = new Host([...ids, 12].map((id) => at(id)));
    host.up = ids;
    const listedFor = (id: number): number[] => host.greeted(at(id))!.peers.map(({ nodeId }) => nodeId);
    assert.deepEqual(listedFor(11), [11, 2, 3, 4, 5, 6, 7, 8]);
    assert.deepEqual(listedFor(3), [3, 4, 5, 6, 7, 8, 9, 10]);
    assert.deepEqual(listedFor(12), [4, 5, 6, 7, 8, 9, 10, 11]);
    assert.deepEqual(listedFor(12), [5, 6, 7, 8, 9, 10, 11, 2]);
  });
});

describe('a process that meets another one with its node id', () => {
  /** Returns whether a process that has run for a second goes on standby after this greeting. */
  function waits(from: Holder, more: Partial<Greeting>): boolean {
    const host = new Host();
    host.time.run(1000);
    return host.meets(from, more).own.waiting;
  }
  /** These sort before and after every random id of a process. */
  const [FIRST, LAST] = ['!', '~'];

  it('goes on standby if the other is older by 500 ms, and lets the random ids decide a closer race', () => {
    const outcomes = (life: string): boolean[] =>
      [500, 501, 1499, 1500].map((age) => waits(at(1, 11), { age, life }));
    assert.deepEqual(outcomes(FIRST), [false, true, true, true]);
    assert.deepEqual(outcomes(LAST), [false, false, false, true]);
  });

  it('goes on standby if an older member lists its id at another address', () => {
    const peers = [at(1), at(3), at(1, 11)];
    assert.deepEqual(
      peers.map((peer) => waits(at(2), { age: 5000, peers: [peer] })),
      [false, false, true],
    );
  });

  it('connects to nobody while it waits, and does not grow older', () => {
    const host = new Host([at(2)]).meets(at(1, 11), { age: 5000 }).meets(at(3));
    assert.deepEqual([host.members, host.logged.length], [[], 1]);
    for (let round = 0; round < 30; round++) {
      host.time.run(200);
      assert.deepEqual(host.rounds(1), ['10.0.0.11']);
      host.meets(at(1, 11), { age: 1, life: LAST });
    }
    assert.deepEqual([host.own.waiting, host.own.age], [true, 0]);
  });

  it('connects to an older member first when the other has stopped, and to the rest once that member is up', () => {
    const host = new Host([at(2), at(3)]).meets(at(2), { age: 5000, peers: [at(1, 11)] });
    host.meets(at(2), { age: 5000 }).rounds(3);
    assert.deepEqual(host.addresses, ['10.0.0.2']);
    host.up = [2];
    host.rounds(2);
    assert.deepEqual(host.addresses, ['10.0.0.2', '10.0.0.3']);
  });
});
