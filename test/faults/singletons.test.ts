import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { childrenOf, ROOT } from '@coterie/test-support';
import { CONF } from './node.js';
import { describeScenarios, type Scenario } from './scenario.js';
import type { Site } from './site.js';

/** Appends a record every 20 ms until SIGKILL. All nodes share the file, so its order is that of real time. */
const RECORDER = `trap '' TERM; exec 9<> <(:)
while :; do echo "\${HOSTNAME#node} $$ $COTERIE_LOCK_FENCE" >>"$1"; read -rt 0.02 -u 9; done`;

/** Consecutive records of one process. */
interface Run {
  readonly node: number;
  readonly pid: number;
  readonly fence: bigint;
  records: number;
}

function runsOf(site: Site): Run[] {
  const runs: Run[] = [];
  const text = readFileSync(join(site.folder, 'records'), { encoding: 'utf8', flag: 'a+' });
  for (const [, node, pid, fence] of text.matchAll(/^(\d+) (\d+) (\d+)\n/gm)) {
    const last = runs.at(-1);
    if (last?.node === Number(node) && last.pid === Number(pid)) last.records++;
    else runs.push({ node: Number(node), pid: Number(pid), fence: BigInt(fence!), records: 1 });
  }
  return runs;
}

/** The checker: finds the records that were written after one of a successor. */
function overlaps(site: Site): Run[] {
  return runsOf(site).filter(({ fence }, i, all) => i > 0 && fence <= all[i - 1]!.fence);
}

async function boot(site: Site, command: string): Promise<void> {
  const section = `sam {\nprocess {\nname: web\ncommand: ${command}\nsingleton: yes\nkill_timeout: 2000\n}\n}\n`;
  for (const { machine } of site.nodes) machine.edit(CONF, (text) => `${text}\n${section}`);
  await site.boot();
}

async function bootRecorder(site: Site): Promise<number> {
  writeFileSync(join(site.folder, 'recorder'), RECORDER);
  await boot(site, `setsid -f bash ${site.folder}/recorder ${site.folder}/records`);
  return await successorOf(site, 0);
}

async function successorOf(site: Site, node: number): Promise<number> {
  await site.until(`a successor of node ${node}`, () => {
    assert.deepEqual(overlaps(site), []);
    const last = runsOf(site).at(-1);
    return last !== undefined && last.node !== node && last.records >= 10 ? undefined : 'there is none';
  });
  return runsOf(site).at(-1)!.node;
}

type Step = (site: Site, node: number) => unknown;

const restart: Step = (site, node) => site.node(node).start();

/** Each fault hits the node that has the program, and is repaired after the move. */
function moves(title: string, ...faults: readonly (readonly [fault: Step, repair: Step])[]): Scenario {
  return {
    title: `moves without an overlap ${title}`,
    corosync: 'cannot',
    async run(site) {
      let node = await bootRecorder(site);
      for (const [fault, repair] of faults) {
        await fault(site, node);
        const next = await successorOf(site, node);
        await repair(site, node);
        await site.formed();
        await site.until('the standby', async () => {
          const { output } = await site.node(node).coterie('sam', 'list');
          return new RegExp(`standby .* it runs on node ${next}`).test(output) ? undefined : output;
        });
        node = next;
      }
      assert.deepEqual(overlaps(site), []);
    },
  };
}

describeScenarios('A singleton', [
  moves(
    'after a stop, a kill and "sam move"',
    [(site, node) => site.node(node).stop(), restart],
    [(site, node) => site.node(node).kill(), restart],
    [
      async (site) => assert.equal((await site.node(1).coterie('sam', 'move', 'web')).code, 0),
      () => undefined,
    ],
  ),
  moves(
    'after a pause and a partition',
    [(site, node) => site.node(node).signal('SIGSTOP'), (site, node) => site.node(node).signal('SIGCONT')],
    [
      (site, node) =>
        site.hosts.partition(
          [node],
          site.ids.filter((id) => id !== node),
        ),
      (site) => site.hosts.heal(),
    ],
  ),
  {
    title: 'overlaps if its keeper is frozen, and the checker finds that',
    corosync: 'cannot',
    async run(site) {
      const node = site.node(await bootRecorder(site));
      for (const keeper of childrenOf(node.pid, 'coterie-keeper')) process.kill(keeper, 'SIGSTOP');
      await node.kill();
      await site.until('the planted overlap', () =>
        overlaps(site).length > 0 ? undefined : 'none is found',
      );
    },
  },
  {
    title: "takes its IP address along, with the manual's script",
    corosync: 'cannot',
    async run(site) {
      const page = readFileSync(join(ROOT, 'docs/operating/sam.md'), 'utf8');
      const script = join(site.folder, 'with-address');
      writeFileSync(script, /#!\/bin\/sh[^`]+/.exec(page)![0], { mode: 0o755 });
      const own = site.hosts.address(1, 0);
      const address = own.replace(/\d+$/, '80');
      const [, device] = (await site.node(1).machine.must('ip', '-o', 'address', 'show', 'to', own)).split(
        /\s+/,
      );
      const redis = `redis-server --bind ${address} --protected-mode no --save '' --dbfilename $(hostname)`;
      await boot(site, `exec ${script} ${address} ${device} ${redis}`);
      /** Waits until all nodes reach the same new server, which they cannot while two have the address. */
      const served = async (before: number): Promise<number> => {
        let node = 0;
        await site.until('the service', async () => {
          const ask = ['timeout', '2', 'redis-cli', '-h', address, 'config', 'get', 'dbfilename'];
          const answers = await Promise.all(site.nodes.map(({ machine }) => machine.run(...ask)));
          const nodes = answers.map(({ output }) => Number(/node(\d)/.exec(output)?.[1]));
          node = nodes[0]!;
          return node !== before && nodes.every((each) => each === node) ? undefined : nodes.join();
        });
        return node;
      };
      const first = await served(0);
      await site.node(first).kill();
      await served(first);
    },
  },
]);
