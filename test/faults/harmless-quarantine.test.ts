import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { oneIn } from '@coterie/test-support';
import { LEAD, MemberProject, RINGS, type MemberProgram } from '@coterie/test-support/members/member-program';
import { configure } from './overlaps.js';
import { describeScenarios, type Scenario } from './scenario.js';
import type { Site } from './site.js';

/** What `coterie cluster create` writes. */
const GENERATED = ['failure_timeout: 3000', 'quarantine: yes'];
/** The time in which a harmless fault must remove no node. */
const OBSERVED_MS = 75_000;
const QUARANTINED = /this node is quarantined/;

const ENGINE = `
import { defineEngine, table } from '@coterie/sdk/define';
export const counter = defineEngine({
  name: 'counter',
  durable: false,
  tables: { counts: table(), blobs: table() },
  commands: {
    add: ({ counts }) => void counts.set('all', (counts.get('all') ?? 0) + 1),
    put: ({ blobs }, key) => void blobs.set(key, 'x'.repeat(100_000)),
  },
});`;
const WRITES = `
const client = member.use(counter);
setInterval(() => client.add().then(() => console.log('wrote'), () => undefined), 50);`;
/** Stores 10 MB, and then reports the milliseconds of each write. */
const TIMED_WRITES = `
const client = member.use(counter);
for (let i = 0; i < 100; i++) await client.put(String(i));
setInterval(() => {
  const began = performance.now();
  client.add().then(() => console.log('took', Math.round(performance.now() - began)), () => undefined);
}, 50);`;

type Start = (id: number, code: string, settings?: object) => MemberProgram;

/** A scenario in which programs without folders take the places of the daemons. */
function ofMembers(title: string, run: (site: Site, start: Start) => Promise<void>): Scenario {
  return {
    title,
    corosync: 'cannot',
    async run(site) {
      const app = new MemberProject();
      writeFileSync(join(app.folder, 'counter.mjs'), ENGINE);
      const members = Object.fromEntries(site.ids.map((id) => [id, `node${id}`]));
      try {
        await run(site, (id, code, settings = {}) => {
          const options = JSON.stringify({
            cluster: 'faults',
            key: 'uT4mZ81qkXw0hLc93bRe',
            members,
            settings,
          });
          const joining = `import { counter } from './counter.mjs';
            const member = await join({ ...${options}, engines: [counter] });`;
          const { machine } = site.node(id);
          return app.start(joining + RINGS + code, (...command) => machine.command(...command));
        });
      } finally {
        await app.remove();
      }
    },
  };
}

/** Drops a share of the packets to and from a node, on one link. */
async function lose({ nodes, hosts }: Site, node: number, share: number): Promise<void> {
  const drop = ['-m', 'statistic', '--mode', 'random', '--probability', `${share}`, '-j', 'DROP'];
  for (const { id, machine } of nodes) {
    const source = id === node ? [] : ['-s', hosts.address(node, 0)];
    await machine.must('iptables', '-A', 'INPUT', '-i', 'eth0', ...source, ...drop);
  }
}

const writes = (member: MemberProgram): number => member.all(/^(wrote)$/gm).length;

const scenarios: Scenario[] = [
  ofMembers('to a member that loses 10 % of its packets', async (site, start) => {
    const members = site.ids.map((id) => start(id, WRITES));
    for (const member of members) await member.says(/^ring 1 2 3$[^]*^wrote$/m);
    await lose(site, 1, 0.1);
    await delay(OBSERVED_MS);
    assert.doesNotMatch(members[0]!.said, QUARANTINED);
  }),
  ofMembers('to a member whose timeout covers its pauses', async (site, start) => {
    const settings = { totem: { token: 10_000 } };
    const members = site.ids.map((id) => start(id, id === 1 ? LEAD : WRITES, settings));
    const leader = members[0]!;
    await Promise.all([leader.says(/^leads$/m), ...members.map((member) => member.says(/^ring 1 2 3$/m))]);
    for (let time = 0; time < OBSERVED_MS; time += 12_500) {
      leader.child.kill('SIGSTOP');
      await delay(2500);
      leader.child.kill('SIGCONT');
      await delay(10_000);
    }
    assert.doesNotMatch(leader.said, /^stops$|this node is quarantined/m);
  }),
  ofMembers('to the majority, if its node is restarted without a folder', async (site, start) => {
    const [sick, writer, failing] = site.ids.map((id) => start(id, WRITES)) as MemberProgram[];
    await sick!.says(/^ring 1 2 3$[^]*^wrote$/m);
    await lose(site, 1, 0.6);
    await site.until('the quarantine', () => (QUARANTINED.test(sick!.said) ? undefined : sick!.said));
    sick!.child.kill('SIGKILL');
    await sick!.ended();
    start(1, WRITES);
    await delay(15_000);
    await site.hosts.heal();
    await delay(12_000);
    failing!.child.kill('SIGKILL');
    await failing!.ended();
    await delay(1000);
    const before = writes(writer!);
    await site.until('a write', () => (writes(writer!) > before ? undefined : writer!.said), 15_000);
  }),
  ofMembers(
    'to the writes, if its lossy node is restarted without a folder beside a large state',
    async (site, start) => {
      const [sick, writer, failing] = [start(1, ''), start(2, TIMED_WRITES), start(3, '')];
      await Promise.all([sick.says(/^ring 1 2 3$/m), writer.says(/^took/m)]);
      await lose(site, 1, 0.5);
      await site.until('the quarantine', () => (QUARANTINED.test(sick.said) ? undefined : sick.said));
      sick.child.kill('SIGKILL');
      await sick.ended();
      await delay(2000);
      const times = (): number[] => writer.all(/^took (\d+)$/gm).map(Number);
      const before = times().length;
      const restarted = start(1, '');
      await delay(30_000);
      const prompt = times()
        .slice(before)
        .filter((time) => time <= 500).length;
      assert.ok(prompt >= 0.9 * (30_000 / 50), `${prompt} writes were prompt`);
      await site.hosts.heal();
      await restarted.says(/^ring 1 2 3$/m);
      await delay(12_000);
      failing.child.kill('SIGKILL');
      await failing.ended();
      await delay(1000);
      const written = times().length;
      await site.until('a write', () => (times().length > written ? undefined : writer.said), 15_000);
    },
  ),
  {
    title: 'to a node with one sound link, whose loss is reported',
    totem: GENERATED,
    wiring: { links: 2 },
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      await site.allAreVoters();
      site.load([2]);
      await lose(site, 1, 0.5);
      await Promise.all([delay(OBSERVED_MS), site.shows(2, /Link 0 (loses packets|to node 1 is down)/)]);
      await site.delivers();
      assert.doesNotMatch(site.node(1).log(), QUARANTINED);
    },
  },
  {
    title: 'to a singleton, which stays at light loss, and gets the time to save at heavy loss',
    totem: GENERATED,
    corosync: 'cannot',
    async run(site) {
      const file = join(site.folder, 'events');
      const events = (): string[] => readFileSync(file, { encoding: 'utf8', flag: 'a+' }).match(/.+/g) ?? [];
      const save = `sleep 2; echo saved >>${file}; exit`;
      const command = `trap '${save}' TERM; hostname >>${file}; while :; do sleep 0.1; done`;
      configure(site, `command: ${command}`, 'singleton: yes');
      await site.boot();
      await site.allAreVoters();
      await site.until('the start', () => (events().length > 0 ? undefined : 'it is missing'));
      const holder = Number(events()[0]!.at(-1));
      site.load([1 + (holder % 3)]);
      await lose(site, holder, 0.2);
      await delay(OBSERVED_MS);
      assert.equal(events().length, 1);
      await site.hosts.heal();
      // Unlike heavy loss, these outages are too short to cost the node its lock before the verdict.
      await site.until('the quarantine', async () => {
        await site.hosts.lose(holder, 1);
        await delay(1800);
        await site.hosts.heal();
        await delay(2500);
        return QUARANTINED.test(site.node(holder).log()) ? undefined : 'the node is still in the ring';
      });
      await site.until('the successor', () => (events().length >= 3 ? undefined : events().join()));
      assert.equal(events()[1], 'saved');
      for (const advice of ['quorum explain', 'force', 'status'])
        assert.doesNotMatch(await site.shows(holder, /quarantined/, advice), /quorum expected|coterie force/);
    },
  },
  {
    title: 'to a node behind a saturated link, and the status warns of it',
    totem: GENERATED,
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      const shaper = ['root', 'tbf', 'rate', '1mbit', 'burst', '5kb', 'latency', '2s'];
      await site.node(1).machine.must('tc', 'qdisc', 'add', 'dev', 'eth0', ...shaper);
      // The bursts fill most of the link, and lose no packet.
      site.load([1], 20_000, 450);
      await site.shows(2, /The ring is slow: it has delayed messages for/);
    },
  },
  {
    title: 'to a lossy node over udpu, and the status warns of it',
    totem: GENERATED,
    transport: 'udpu',
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      await site.allAreVoters();
      site.load([2]);
      await lose(site, 1, 0.2);
      await site.shows(2, /The network loses packets: .* % to node 1\./);
      assert.doesNotMatch(site.node(1).log(), QUARANTINED);
    },
  },
];

describeScenarios('The quarantine does no harm', oneIn(2, scenarios));
