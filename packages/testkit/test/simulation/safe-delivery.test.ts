import assert from 'node:assert/strict';
import {
  Cluster,
  Delivery,
  ServiceEngine,
  definePlugin,
  formatRing,
  inject,
  list,
  replicate,
  struct,
  u32,
  type Infer,
  type NodeId,
  type View,
} from '@coterie/sdk';
import { explore } from '@coterie/test-support';
import {
  CpgProgram,
  GroupChecker,
  MembershipChecker,
  Prng,
  StabilityChecker,
  cluster,
  type SimulatedCluster,
} from '@coterie/testkit';

const Entry = struct({ number: u32 });
const Numbers = list(u32);

/** What an instance got on one ring. */
interface Chapter {
  readonly view: View;
  readonly heard: string[];
  synchronised: boolean;
}

/** Gets messages 0 with safe delivery and messages 1 without, and writes everything down. */
@ServiceEngine({ name: 'ledger', service: 2005 })
class Ledger {
  numbers: readonly number[] = [];
  readonly chapters: Chapter[];

  readonly sync = replicate(Numbers, {
    snapshot: () => this.numbers,
    restore: (numbers) => (this.numbers = numbers),
  });

  constructor(@inject(Cluster) readonly cluster: Cluster) {
    this.chapters = [{ view: cluster.view, heard: [], synchronised: false }];
  }

  get last(): Chapter {
    return this.chapters.at(-1)!;
  }

  onView(view: View): void {
    this.chapters.push({ view, heard: [], synchronised: false });
  }

  onSynchronised(): void {
    this.last.synchronised = true;
  }

  @Delivery(0, Entry, { when: 'safe' })
  entered({ number }: Infer<typeof Entry>, _from: NodeId, stable: boolean): void {
    this.numbers = [...this.numbers, number];
    this.last.heard.push(`${number} ${stable}`);
  }

  @Delivery(1, Entry)
  noted({ number }: Infer<typeof Entry>): void {
    this.numbers = [...this.numbers, number];
    this.last.heard.push(`${number}`);
  }
}

const plugin = { name: 'ledger', plugin: definePlugin({ engines: [Ledger] }) };
const engine = (c: SimulatedCluster, id: NodeId) => c.node(id).engine(Ledger);
const heard = (c: SimulatedCluster) => c.nodes.map(({ id }) => engine(c, id).last.heard.join());

async function started(nodes: number, seed = 1): Promise<SimulatedCluster> {
  const c = cluster({ nodes, seed, plugins: [plugin] });
  c.start();
  await c.settled();
  return c;
}

/** Sends messages with these numbers: the odd ones with safe delivery. */
function send(c: SimulatedCluster, id: NodeId, ...numbers: readonly number[]): void {
  const { process } = c.node(id);
  process.input(() => {
    for (const number of numbers)
      engine(c, id).cluster.multicast(number % 2 === 0 ? 1 : 0, Entry, { number });
  });
}

describe('safe delivery to an engine', () => {
  it('comes when every member has the message, and keeps the order of all messages', async () => {
    const c = await started(3);
    send(c, 1, 2, 3, 4, 5, 6);
    assert.ok(await c.runUntil(() => heard(c).includes('2'), 1000, 0.1));
    assert.ok(heard(c).every((all) => all === '2' || all === ''));
    assert.ok(await c.runUntil(() => heard(c).every((all) => all === '2,3 true,4,5 true,6'), 1000));
  });

  it('waits while a member lacks the message, and comes before the view if the others have it', async () => {
    const c = await started(3);
    // Node 1 holds the token of the idle ring, so node 2 still gets it.
    await c.run(100);
    c.partition([1, 2], [3]);
    send(c, 2, 3, 4);
    await c.run(300);
    assert.deepEqual(heard(c), ['', '', '']);
    await c.settled();
    for (const id of [1, 2]) {
      const [before, after] = engine(c, id).chapters.slice(-2);
      assert.deepEqual([before?.heard, after?.heard], [['3 false', '4'], []], `node ${id}`);
      assert.deepEqual(engine(c, id).numbers, [3, 4]);
    }
    c.heal();
    await c.settled();
    assert.deepEqual(engine(c, 3).numbers, [3, 4]);
  });

  it('shows nobody a message that is lost because its sender and the first receiver fail together', async () => {
    const c = await started(5);
    const [sender, first] = [engine(c, 1), engine(c, 2)];
    for (const id of [3, 4, 5]) c.network.cutOneWay(1, id);
    send(c, 1, 3);
    const delivered = () =>
      c.trace.events.filter(({ kind, node }) => kind === 'deliver' && node === 2).length;
    const before = delivered();
    assert.ok(await c.runUntil(() => delivered() > before, 1000, 0.01));
    c.crash(1);
    c.crash(2);
    await c.settled();
    assert.deepEqual([sender.last.heard, first.last.heard], [[], []]);
    assert.deepEqual(heard(c), ['', '', '']);
    assert.deepEqual(engine(c, 3).numbers, []);
  });

  explore('keeps its promises whatever happens to nodes and network', 2, async (seed) => {
    check(await disturbed(seed), `seed ${seed}`);
  });

  it('has many stable and unstable messages within 40 seeds', async function () {
    this.timeout(120_000);
    const labels = { true: 0, false: 0 };
    for (let seed = 1; seed <= 40 && !areMany(labels); seed++) {
      const instances = await disturbed(seed);
      check(instances, `seed ${seed}`);
      for (const { ledger } of instances)
        for (const message of ledger.chapters.flatMap((chapter) => chapter.heard))
          for (const label of ['true', 'false'] as const) if (message.endsWith(label)) labels[label]++;
    }
    assert.ok(areMany(labels), JSON.stringify(labels));
  });
});

describe('safe delivery to programs', () => {
  it('gives a program whose join was held the later messages of a node that has left', async () => {
    const c = cluster({ nodes: 3 });
    c.trace.attach(new GroupChecker());
    c.start();
    await c.settled();
    const [first, second] = [1, 2].map((id) => new CpgProgram(c, c.node(id), 'g', id));
    await c.run(100);
    c.network.losses.push({ rate: 1, to: 3, kinds: ['message'] });
    first!.say(100, true);
    await c.run(10);
    new CpgProgram(c, c.node(1), 'g', 3);
    await c.run(10);
    second!.say(100, false);
    await c.run(10);
    c.partition([1], [2], [3]);
    await c.run(5000);
    assert.ok(c.trace.events.some((event) => event.kind === 'hear' && event.pid === 3));
    assert.deepEqual(c.trace.finish(), []);
  });

  it('says whether every node has the message, and comes behind the news of those that may lack it', async () => {
    const c = cluster({ nodes: 3 });
    c.start();
    await c.settled();
    const [one, two, three] = c.nodes.map((node) => new CpgProgram(c, node, 'g', 10 * node.id)) as [
      CpgProgram,
      CpgProgram,
      CpgProgram,
    ];
    const all = [one, two, three];
    assert.ok(await c.runUntil(() => all.every(({ members }) => members.length === 3), 1000));
    one.say(100, true);
    assert.ok(await c.runUntil(() => all.every(({ heardLast }) => heardLast.get(10) === 1), 1000));
    const delivered = () =>
      c.trace.events.filter((event) => event.kind === 'deliver' && event.node === 2 && event.from === 1)
        .length;
    const before = delivered();
    one.say(100, true);
    assert.ok(await c.runUntil(() => delivered() > before, 1000, 0.01));
    c.crash(3);
    two.say(100);
    await c.run(100);
    assert.ok(all.every(({ heardLast }) => heardLast.get(10) === 1 && !heardLast.has(20)));
    assert.ok(await c.runUntil(() => two.heardLast.has(20), 10_000));
    const heard = c.trace.events.flatMap((event) => {
      if (event.node !== 2) return [];
      if (event.kind === 'hear') return [`${event.number} of ${event.from.pid} ${event.stable}`];
      return event.kind === 'group' ? event.left.map((process) => `without ${process.pid}`) : [];
    });
    assert.deepEqual(heard, ['1 of 10 true', 'without 30', '2 of 10 false', '1 of 20 undefined']);
  });

  explore('keeps its promises whatever happens to nodes and network', 2, async (seed) => {
    assert.deepEqual((await programs(seed)).trace.finish(), []);
  });

  it('has many stable and unstable messages within 40 seeds', async function () {
    this.timeout(120_000);
    const labels = { true: 0, false: 0 };
    for (let seed = 1; seed <= 40 && !areMany(labels); seed++) {
      const { trace } = await programs(seed);
      assert.deepEqual(trace.finish(), [], `seed ${seed}`);
      for (const event of trace.events)
        if (event.kind === 'hear' && event.stable !== undefined) labels[`${event.stable}`]++;
    }
    assert.ok(areMany(labels), JSON.stringify(labels));
  });
});

/** Programs of all nodes in one group. Some come and go, and most messages are for safe delivery. */
async function programs(seed: number): Promise<SimulatedCluster> {
  const random = new Prng(seed);
  const c = cluster({ nodes: 3 + random.below(3), seed });
  for (const checker of [new MembershipChecker(), new StabilityChecker(), new GroupChecker()])
    c.trace.attach(checker);
  c.start();
  await c.settled();
  const members = new Map<string, CpgProgram>();
  let pid = 100;
  await disturb(c, random, () => {
    for (const node of c.nodes) {
      for (const which of [1, 2]) {
        const program = members.get(`${node.id} ${which}`);
        if (program !== undefined && program.state !== 'gone') {
          if (which === 2 && random.chance(0.05)) program.leave();
          for (let left = random.below(3); left > 0; left--) program.say(100, random.chance(0.7));
        } else if (node.synchronised) members.set(`${node.id} ${which}`, new CpgProgram(c, node, 'g', pid++));
      }
    }
  });
  return c;
}

interface Instance {
  readonly node: NodeId;
  readonly ledger: Ledger;
  failed: boolean;
}

/** The ledgers of a cluster whose nodes talk while they fail and lose each other. */
async function disturbed(seed: number): Promise<readonly Instance[]> {
  const random = new Prng(seed);
  const c = await started(3 + random.below(3), seed);
  const instances = new Map<Ledger, Instance>();
  let number = 1;
  const talk = () => {
    for (const { id } of c.nodes) {
      const ledger = engine(c, id);
      if (!instances.has(ledger)) instances.set(ledger, { node: id, ledger, failed: false });
      send(c, id, ...Array.from({ length: random.below(4) }, () => number++));
    }
  };
  await disturb(c, random, talk, (id) => (instances.get(engine(c, id))!.failed = true));
  return [...instances.values()];
}

/** Nodes crash and start, and the network splits and heals. In the end everything is well. */
async function disturb(
  c: SimulatedCluster,
  random: Prng,
  talk: () => void,
  crashes: (id: NodeId) => void = () => undefined,
): Promise<void> {
  for (let step = 0; step < 60; step++) {
    talk();
    await c.run(random.between(0, 4));
    const id = random.pick(c.ids);
    const what = random.below(24);
    if (what === 0 && c.nodes.length > 1 && c.alive(id)) {
      crashes(id);
      c.crash(id);
    } else if (what === 1 && !c.alive(id)) c.start(id);
    else if (what === 2) c.partition(c.ids.slice(0, id), c.ids.slice(id));
    else if (what === 3) c.heal();
    else if (what === 4) await c.run(random.between(0, 3000));
  }
  c.heal();
  for (const id of c.ids) if (!c.alive(id)) c.start(id);
  talk();
  await c.settled();
  await c.run(200);
}

const isStable = (message: string) => message.endsWith(' true');
const numberOf = (message: string) => message.split(' ')[0];

/** What safe delivery promises (7.1), and the same messages with the same labels for those who stay together (4). */
function check(instances: readonly Instance[], about: string): void {
  const ways = new Map<string, string>();
  for (const { node, ledger } of instances) {
    ledger.chapters.forEach(({ view, heard: messages }, i) => {
      const here = formatRing(view.ring);
      const next = ledger.chapters[i + 1];
      // A node that leaves the next ring before it is synchronised may know more than it has told.
      if (i > 0 && next?.synchronised) {
        const way = `${here} to ${formatRing(next.view.ring)}`;
        const others = ways.get(way) ?? messages.join();
        assert.equal(messages.join(), others, `${about}: node ${node} from ${way}`);
        ways.set(way, others);
      }
      for (const message of messages.filter(isStable)) {
        for (const other of instances) {
          const chapter = other.ledger.chapters.find((each) => formatRing(each.view.ring) === here);
          if (other.failed || chapter === undefined) continue;
          const has = chapter.heard.some((each) => numberOf(each) === numberOf(message));
          assert.ok(has, `${about}: node ${node} got ${message} on ${here}, and node ${other.node} did not`);
        }
      }
    });
  }
}

function areMany(labels: { true: number; false: number }): boolean {
  return labels.true > 1000 && labels.false > 50;
}
