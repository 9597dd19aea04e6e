import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import { freeUdpPorts, ROOT, until } from '@coterie/test-support';
import { releasedProject } from '@coterie/test-support/projects/released';
import type { Member } from 'coterie';
import type { SessionStore } from 'coterie/web/session';
import type { SessionData } from 'express-session';

for (const isMixed of [false, true])
  describe(`A request that outlasts its session, in a ring ${isMixed ? 'with the previous' : 'of this'} release`, function () {
    this.timeout(900_000);
    const members: Member[] = [];
    const stores: SessionStore[] = [];

    before(async () => {
      const peers = (await freeUdpPorts(2)).map((port) => `127.0.0.1:${port}`);
      for (const [node, project] of [ROOT, isMixed ? await releasedProject() : ROOT].entries()) {
        const load = (path: string): Promise<unknown> =>
          import(pathToFileURL(`${project}/dist/${path}.js`).href);
        const { join } = (await load('index')) as typeof import('coterie');
        const { web } = (await load('web/index')) as typeof import('coterie/web');
        const { SessionStore } = (await load('web/session')) as typeof import('coterie/web/session');
        const options = {
          cluster: 'web',
          members: peers,
          node,
          key: false,
          engines: [web],
          log: () => undefined,
        };
        members.push(await join({ ...options, folder: false } as never));
        stores.push(new SessionStore(members[node], { ttl: ({ user }) => (user === 'brief' ? 1 : 3600) }));
      }
      await Promise.all(members.map(({ ready }) => ready));
    });
    after(() => Promise.all(members.map((member) => member.close())));

    /** Lets a request of one replica outlast its session. Returns the user that the other replica then finds. */
    async function userAfter(at: number, logout?: 'before' | 'after'): Promise<string | undefined> {
      const [here, there, id] = [stores[at]!, stores[1 - at]!, `${at} ${logout}`];
      await here.set(id, { cookie: {}, user: 'ann' } as SessionData);
      const data = (await here.get(id))!;
      await here.set(id, { cookie: {}, user: 'brief' } as SessionData);
      if (logout === 'before') await there.destroy(id);
      await until(async () => (await here.get(id)) === null, 'the expiry');
      if (logout === 'after') await there.destroy(id);
      await here.set(id, data);
      const user = (await here.get(id))?.user;
      await until(async () => (await there.get(id))?.user === user, 'the same answer of the other replica');
      return user;
    }

    it('never undoes a logout on the other replica', async () => {
      for (const at of [0, 1])
        for (const logout of ['before', 'after'] as const)
          assert.equal(await userAfter(at, logout), undefined);
    });

    it('saves the session', async () => {
      for (const at of [0, 1]) assert.equal(await userAfter(at), 'ann');
    });
  });
