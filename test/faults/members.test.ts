import assert from 'node:assert/strict';
import { type MemberProgram, MemberProject, RINGS } from '@coterie/test-support/members/member-program';
import { describeScenarios } from './scenario.js';
import type { Site } from './site.js';

/** After this time a member that kept its own token timeout would form a new ring. */
const MEMBER_TOKEN_MS = 400;

/** Prints each value of the effective token timeout. */
const TOKENS = `
const database = await ConfdbClient.connect(member);
const changes = await database.track('runtime.config.totem.token');
console.log('token', (await database.get('runtime.config.totem.token')).value);
for await (const { value } of changes) console.log('token', value.value);`;

/** Runs a scenario in which programs take the places of some daemons. */
async function withMembers(
  site: Site,
  run: (start: (id: number) => MemberProgram) => Promise<void>,
): Promise<void> {
  const app = new MemberProject();
  const members = Object.fromEntries(site.ids.map((id) => [id, `node${id}`]));
  try {
    await run((id) => {
      const code = `const key = (await import('node:fs')).readFileSync('/etc/corosync/authkey');
        const member = await join({ key, ...${JSON.stringify({ cluster: 'faults', members })} });`;
      return app.start(code + RINGS + TOKENS, (...command) => site.node(id).machine.command(...command));
    });
  } finally {
    await app.remove();
  }
}

const tokens = (member: MemberProgram): number[] => member.all(/^token (\d+)$/gm).map(Number);
const rings = (member: MemberProgram): number => member.all(/^ring (.*)$/gm).length;

describeScenarios('Programs as members', [
  {
    title: 'keep their short token timeout while another one joins',
    corosync: 'cannot',
    run: (site) =>
      withMembers(site, async (start) => {
        const first = start(1);
        await first.says(/^token/m);
        for (const id of [2, 3]) {
          const next = start(id);
          const ring = new RegExp(`^ring ${site.ids.slice(0, id).join(' ')}$`, 'm');
          await Promise.all([first.says(ring), next.says(ring), next.says(/^token 400$/m)]);
        }
        assert.deepEqual(tokens(first), [400]);
      }),
  },
  {
    title: 'adopt the token timeout of a daemon, and drop it when that leaves',
    corosync: 'cannot',
    totem: ['token: 30000'],
    run: (site) =>
      withMembers(site, async (start) => {
        site.node(1).start();
        const members = [start(2), start(3)];
        await Promise.all(members.map((member) => member.says(/^ring 1 2 3$/m)));
        await Promise.all(members.map((member) => member.says(/^token 30650$/m)));
        // The idle daemon holds the token for 5.8 s at a time.
        const before = members.map(rings);
        await site.tokenReturns(1, 2, MEMBER_TOKEN_MS);
        assert.deepEqual(members.map(rings), before);
        await site.node(1).stop();
        await members[0]!.says(/^token 30650$[^]*^token 400$/m);
      }),
  },
  {
    title: "have corosync's default token timeout beside corosync",
    corosync: 'cannot',
    corosyncOn: [1],
    run: (site) =>
      withMembers(site, async (start) => {
        site.node(1).start();
        const member = start(2);
        await member.says(/^ring 1 2$/m);
        await member.says(/^token 3650$/m);
        const before = rings(member);
        await site.tokenReturns(1, 3, MEMBER_TOKEN_MS);
        assert.equal(rings(member), before);
      }),
  },
  {
    title: 'measure the long token timeout of corosync, and name the setting for it',
    corosync: 'cannot',
    corosyncOn: [1],
    totem: ['token: 30000'],
    run: (site) =>
      withMembers(site, async (start) => {
        site.node(1).start();
        const member = start(2);
        await member.says(/COTERIE_W_MEMBER_TOKEN.*node 1 /);
        // corosync has 30,650 ms.
        await member.says(/^token 3[01]\d{3}$/m);
        const before = rings(member);
        await site.tokenReturns(1, 1, MEMBER_TOKEN_MS);
        assert.equal(rings(member), before);
      }),
  },
]);
