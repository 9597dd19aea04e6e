/**
 * Prints a table about broken connections: who goes on working, how many rings a minute takes, and after
 * how many seconds as many nodes work if all start with the broken connection.
 */
import { TOKEN, TalkingCluster, type Cut } from './talking-cluster.js';

const both = (from: number, to: number): Cut => ({ from, to, bothWays: true });
const oneWay = (from: number, to: number): Cut => ({ from, to, bothWays: false });

const rows: readonly [nodes: number, what: string, cuts: readonly Cut[]][] = [
  [3, '1 and 2', [both(1, 2)]],
  [3, '1 to 2', [oneWay(1, 2)]],
  [3, '2 and 3', [both(2, 3)]],
  [3, '2 to 3', [oneWay(2, 3)]],
  [3, '3 to 2', [oneWay(3, 2)]],
  [5, '1 and 2', [both(1, 2)]],
  [5, '2 and 3', [both(2, 3)]],
  [5, '4 and 5', [both(4, 5)]],
  [5, '4 to 5', [oneWay(4, 5)]],
  [5, '1 and 2 with 4 and 5', [both(1, 4), both(1, 5), both(2, 4), both(2, 5)]],
];

console.log(
  '| Nodes | Broken between | Nodes that go on | Time in which they work | New rings | From a start |',
);
console.log('| --- | --- | --- | --- | --- | --- |');
for (const [nodes, what, cuts] of rows) {
  const cluster = await new TalkingCluster(nodes).form();
  for (const cut of cuts) cluster.break(cut);
  const { rings } = cluster;
  /** Looks at which at least so many nodes worked in one ring. */
  const working = new Array<number>(nodes + 1).fill(0);
  let looks = 0;
  await cluster.talk(60_000 / TOKEN, () => {
    looks++;
    for (let size = 1; size <= nodes; size++) if (cluster.together(size)) working[size]!++;
  });
  cluster.check();
  const most = working.findLastIndex((count) => count > looks / 2);
  const share = Math.round((100 * working[most]!) / looks);
  const fresh = new TalkingCluster(nodes);
  for (const cut of cuts) fresh.break(cut);
  const formed = await fresh.talk(60_000 / TOKEN, undefined, () => fresh.together(most));
  const after = formed ? `${(fresh.world.now / 1000).toFixed(1)} s` : 'never';
  console.log(`| ${nodes} | ${what} | ${most} | ${share} % | ${cluster.rings - rings} | ${after} |`);
}
