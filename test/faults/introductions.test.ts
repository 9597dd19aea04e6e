import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { KEY, type MemberProgram, MemberProject } from '@coterie/test-support/members/member-program';
import { describeScenarios, type Scenario } from './scenario.js';

/** Prints each ring, and when the member has quorum and the state. */
const PROGRAM = `
void (async () => {
  for await (const { members } of (await QuorumClient.connect(member)).watch()) console.log('ring', members.join(' '));
})().catch(() => undefined);
await member.ready;
console.log('ready');`;

/** Starts node `id`. `hosts` has the machine of each node that it lists, the first for node 1. */
type Start = (id: number, ...hosts: number[]) => MemberProgram;

function scenario(title: string, run: (start: Start, app: MemberProject) => Promise<void>): Scenario {
  return {
    ...{ title, nodes: 5, corosync: 'cannot' },
    async run(site) {
      const app = new MemberProject();
      const start: Start = (id, ...hosts) => {
        const members = hosts.map((host) => site.hosts.address(host));
        const options = {
          cluster: 'test',
          key: KEY,
          members,
          runDir: false,
          settings: { totem: { token: 2000 } },
        };
        const { machine } = site.node(hosts[id - 1]!);
        const code = `const member = await join(${JSON.stringify(options)});${PROGRAM}`;
        return app.start(code, (...command) => machine.command(...command));
      };
      await run(start, app).finally(() => app.remove());
    },
  };
}

function formed(app: MemberProject, ring: string, members: readonly MemberProgram[]): Promise<void> {
  const has = (member: MemberProgram): boolean =>
    member.all(/^ring (.*)$/gm).at(-1) === ring && /^ready$/m.test(member.said);
  return app.until(() => members.every(has), `a ring of ${ring}, all ready`);
}

async function stop(member: MemberProgram): Promise<void> {
  member.child.kill('SIGTERM');
  await member.ended();
}

describeScenarios('Members that introduce themselves', [
  scenario('join a node that lists only itself', async (start, app) => {
    const first = start(1, 1);
    await formed(app, '1', [first]);
    await formed(app, '1 2 3', [first, start(2, 1, 2, 3), start(3, 1, 2, 3)]);
  }),
  scenario('come back at addresses that no other list has', async (start, app) => {
    const old = [1, 2, 3].map((id) => start(id, 1, 2, 3));
    await formed(app, '1 2 3', old);
    for (const member of old.slice(1)) await stop(member);
    await formed(app, '1 2 3', [old[0]!, start(2, 1, 4, 3), start(3, 1, 2, 5)]);
  }),
  scenario('wait for running processes with their ids, and found no second cluster', async (start, app) => {
    const old = [1, 2, 3].map((id) => start(id, 1, 2, 3));
    await formed(app, '1 2 3', old);
    const fresh = [2, 3].map((id) => start(id, 1, 4, 5));
    await Promise.all(fresh.map((member) => member.says(/Another process is node \d/)));
    // Longer than quorum.founding_timeout.
    await delay(12_000);
    for (const member of fresh) assert.doesNotMatch(member.said, /^ready$/m);
    await Promise.all(old.slice(1).map(stop));
    await formed(app, '1 2 3', [old[0]!, ...fresh]);
    for (const member of [old[0]!, ...fresh]) assert.doesNotMatch(member.said, /discard/i);
  }),
]);
