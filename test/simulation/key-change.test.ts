import assert from 'node:assert/strict';
import { plugin as cfg } from '@coterie/engine-cfg';
import { CsError, empty, type NodeId } from '@coterie/sdk';
import { explore } from '@coterie/test-support';
import {
  cluster,
  CpgProgram,
  DeliveryChecker,
  GroupChecker,
  MembershipChecker,
  Prng,
  type SimulatedCluster,
} from '@coterie/testkit';

/** The service and request with which a program makes all nodes read their files again. */
const CFG = 1;
const RELOAD = 7;
/** Milliseconds that a change of the key takes approximately. */
const CHANGE = 60;

/** Starts a program on each node that sends messages all the time. */
function keepTalking(c: SimulatedCluster, random: Prng): void {
  const programs = new Map<NodeId, CpgProgram>();
  let pid = 1000;
  const talk = (): void => {
    for (const node of c.nodes) {
      const program = programs.get(node.id);
      if (program?.state === 'joined') {
        const waiting = program.sent - (program.heardLast.get(program.pid) ?? 0);
        if (waiting < 10) program.say(random.below(3000));
      } else if (node.synchronised && !node.process.paused && program?.state !== 'joining')
        programs.set(node.id, new CpgProgram(c, node, 'red', pid++));
    }
    c.schedule.after(5, talk);
  };
  talk();
}

/** Starts a cluster with the engine cfg, encrypted links and traffic. */
async function inUse(seed: number): Promise<{ c: SimulatedCluster; random: Prng }> {
  const random = new Prng(seed);
  const plugins = [{ name: 'cfg', plugin: cfg }];
  const c = cluster({ nodes: 3, seed, transport: 'knet', links: 2, plugins });
  for (const checker of [new DeliveryChecker(), new MembershipChecker(), new GroupChecker()])
    c.trace.attach(checker);
  c.start();
  await c.settled();
  keepTalking(c, random);
  await c.run(500);
  return { c, random };
}

/** Writes a new key into the files of all nodes and reloads them. It repeats the reload if the ring changes meanwhile. */
async function changeKey(c: SimulatedCluster): Promise<void> {
  c.write({ totem: { key: 'another key '.repeat(11) } });
  for (let answer: CsError | undefined; answer !== CsError.OK;) {
    assert.ok(answer === undefined || answer === CsError.TRY_AGAIN, `error ${answer}`);
    answer = undefined;
    const client = c.node(1).connect(CFG);
    client.onFrame = ({ error }) => (answer = error);
    client.request(RELOAD, empty, undefined);
    assert.ok(await c.runUntil(() => answer !== undefined, 20_000), 'no answer');
    await c.run(100);
  }
}

/** Waits until all nodes are on one ring, and all except a restarted one have refused the old key. */
async function isOver(c: SimulatedCluster, restarted?: NodeId): Promise<void> {
  const done = () =>
    c.stable &&
    c.nodes.every(
      ({ id, log }) => id === restarted || log.some((line) => line.includes('the old key is refused')),
    );
  assert.ok(await c.runUntil(done, 20_000), c.nodes.map(({ log }) => log.slice(-5).join('\n')).join('\n\n'));
  c.trace.finish();
  assert.deepEqual(c.trace.violations, []);
}

describe('A change of the key of a simulated cluster with traffic', function () {
  this.timeout(600_000);

  explore('does not change the ring or its members', 3, async (seed) => {
    const { c } = await inUse(seed);
    const { ring } = c.node(1).view!;
    await changeKey(c);
    await isOver(c);
    assert.deepEqual(c.node(1).view?.ring, ring);
  });

  explore('ends although a node crashes, which then returns with the new key', 3, async (seed) => {
    const { c, random } = await inUse(seed);
    const victim = 2 + random.below(2);
    c.schedule.after(random.below(CHANGE), () => c.crash(victim));
    await changeKey(c);
    await c.run(random.below(1500));
    c.restart(victim);
    await isOver(c, victim);
    assert.equal(c.node(1).view?.members.length, 3);
  });
});
