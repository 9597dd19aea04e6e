import { ClientRequest, McastRequestHead } from '@coterie/engine-cpg/messages';
import { CpgProgram, cluster, type SimulatedCluster } from '@coterie/testkit';
import { Story } from './story.js';

interface Scenario {
  readonly title: string;
  /** What a reader has to know before the events. */
  readonly introduction: string;
  /** Plays the scenario on a simulated cluster. */
  play(): Promise<Story>;
}

const firstRing: Scenario = {
  title: 'The first ring',
  introduction: `Three nodes start at the same time. Each looks for others, hears nobody yet, and forms a ring of its
own. Then they hear each other's messages, and look for a common ring:

- Each sends a join with the nodes that it knows, and another one when it learns of more.
- When all joins name the same nodes, there is consensus. The node with the lowest id proposes a ring:
  it sends the commit token, which goes around twice. In the first round each member adds what it has
  of its old ring; in the second round each reads what the others have.
- In recovery the members exchange messages of their old rings that some of them lack. Then each
  installs the new ring.

On a ring one token goes round. Only the node that has it may send. It gives each message the next
number, and all members deliver the messages in the order of these numbers. The first numbers go to the
engines, which agree on their state; then programs may send. At the end a program on node 2 says "hello".

A ring is named after the node that proposed it, with a hexadecimal number that only grows: 1.9 is newer
than 1.5, and 1.d is newer than 1.9.`,
  async play() {
    const world = cluster({ nodes: 3 });
    const story = new Story(world);
    world.start();
    await world.settled();
    const programs = await joinChat(world);
    say(programs[1]!, '"hello"');
    await world.run(TIME_TO_HEAR);
    return story;
  },
};

const merge: Scenario = {
  title: 'Two rings merge',
  introduction: `The network has split a cluster: nodes 1 and 2 are on one ring, node 3 is on another. Now the network
heals.

A ring with nothing to send tells others from time to time that it exists. Whoever hears of another ring
leaves its own and sends a join; the rest happens as with the first ring.

When a node leaves its old ring, it learns which members come with it: they have delivered the same
messages there. Nodes 1 and 2 come together, node 3 comes alone. So the engines know whose state may
differ, and bring it into agreement before programs may send again.`,
  async play() {
    const world = cluster({ nodes: 3 });
    world.network.partition([1, 2], [3]);
    world.start();
    await world.settled();
    await world.run(IDLE);
    const story = new Story(world);
    world.note('the network heals');
    world.network.heal();
    await world.runUntil(() => !world.stable);
    await world.settled();
    return story;
  },
};

const recovery: Scenario = {
  title: 'Recovery after a crash',
  introduction: `Three nodes are on a ring. Node 3 sends a message that reaches node 1 but not node 2, and crashes.

The token is lost with node 3. After the token timeout (1000 ms) the other two look for a new ring. They
wait for an answer of node 3 until the consensus timeout (1200 ms), and then go on without it.

The commit token shows that node 2 lacks a message of the old ring. Node 1 has it and sends it again, so
node 2 delivers it before it leaves the old ring. This is the promise of extended virtual synchrony:
nodes that go from one ring to the next together have delivered the same messages.`,
  async play() {
    const world = cluster({ nodes: 3 });
    world.start();
    await world.settled();
    const programs = await joinChat(world);
    await world.run(TIME_TO_HEAR);
    const story = new Story(world);
    world.network.losses.push({ rate: 1, kinds: ['message'], to: 2 });
    say(programs[2]!, '"goodbye"');
    await world.runUntil(() => story.tells('"goodbye"'));
    world.network.losses.length = 0;
    world.crash(3);
    await world.runUntil(() => !world.stable);
    await world.settled();
    return story;
  },
};

const scenarios: Readonly<Record<string, Scenario>> = {
  'first-ring': firstRing,
  merge,
  recovery,
};

/** Virtual milliseconds in which a message reaches all members of a ring. */
const TIME_TO_HEAR = 50;
/** Virtual milliseconds after which a ring with nothing to send is idle. */
const IDLE = 500;

/** Plays all scenarios, and returns their texts by the paths of their files. */
export async function scenarioTexts(): Promise<Readonly<Record<string, string>>> {
  const texts: Record<string, string> = {};
  for (const [name, { title, introduction, play }] of Object.entries(scenarios)) {
    const story = await play();
    texts[`docs/scenarios/${name}.txt`] =
      `${title}\n${'='.repeat(title.length)}\n\n${introduction}\n\n${story.text()}\n`;
  }
  return texts;
}

/** Starts a program on each node, and waits until all have joined the group. */
async function joinChat(world: SimulatedCluster): Promise<readonly CpgProgram[]> {
  const programs = world.nodes.map((node) => new CpgProgram(world, node, 'chat', node.id));
  await world.runUntil(() => programs.every(({ members }) => members.length === programs.length));
  return programs;
}

function say(program: CpgProgram, text: string): void {
  const data = new TextEncoder().encode(text);
  program.client.request(ClientRequest.MCAST, McastRequestHead, { guarantee: 0, length: data.length }, data);
}
