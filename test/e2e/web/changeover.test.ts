import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT, temporaryFolder } from '@coterie/test-support';
import { commitOf, releasedProject } from '@coterie/test-support/projects/released';
import { releases } from '@coterie/test-support/projects/releases';
import { REPLICAS, Site, type User } from '@coterie/test-support/web/site';

const LIMIT = 60;

describe('Replicas with the example @acme/web of 0.1.6, or with 0.1.7,', function () {
  this.timeout(900_000);
  let release: string;
  let folder: string;

  before(
    async () => (release = await releasedProject(commitOf(releases.find(({ name }) => name === '0.1.6')!))),
  );
  beforeEach(() => (folder = temporaryFolder('coterie-changeover-')));
  afterEach(() => rmSync(folder, { recursive: true }));

  /** Writes a backend for the packages of a checkout, with the released example or with `@coterie/web`. */
  function backendOf(name: string, checkout: string, hasExample: boolean, isDurable: boolean): string {
    const project = join(folder, name);
    mkdirSync(project);
    symlinkSync(join(checkout, 'node_modules'), join(project, 'node_modules'));
    cpSync(join(release, 'examples/web/dist'), join(project, 'example'), { recursive: true });
    const source = join(project, 'example/web.js');
    if (isDurable)
      writeFileSync(source, readFileSync(source, 'utf8').replace("name: 'web',", '$& durable: true,'));
    const from = (module: string): string =>
      hasExample ? `./example/${module}.js` : `@coterie/web/${module}`;
    const backend = `import { web } from '${hasExample ? from('web') : isDurable ? from('durable') : '@coterie/web'}';
      import { KeyvStore } from '${from('keyv')}';
      import { RateLimitStore } from '${from('rate-limit')}';
      import { SessionStore } from '${from('session')}';
      import { createAdapter } from '${from('socket.io')}';
      import { CpgClient } from '@coterie/engine-cpg/client';
      import { join } from '@coterie/member';
      export async function connect({ peers, index }) {
        const folder = ${isDurable} ? '${folder}/state-' + index : undefined;
        const member = await join({ cluster: 'web', members: peers, node: index, key: false, engines: [web], folder });
        await member.ready;
        return {
          sessions: new SessionStore(member),
          limits: new RateLimitStore(member),
          cache: new KeyvStore(member),
          adapter: await createAdapter(await CpgClient.connect(member)),
          close: () => member.close(),
        };
      }`;
    writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
    writeFileSync(join(project, 'backend.js'), backend);
    return pathToFileURL(join(project, 'backend.js')).href;
  }

  let rounds = 0;
  /** Checks a regular's session, a logout through each replica, and one limit for all. */
  async function check(site: Site, regular: User): Promise<void> {
    const status = async (user: User, route: string, index: number): Promise<number> =>
      (await site.send(user, route, index % REPLICAS.length)).status;
    rounds++;
    for (const index of REPLICAS) {
      assert.match((await site.send(regular, `GET /pages/${rounds}`, index)).body, /"user":"regular"/);
      const user: User = { name: `user ${rounds} ${index}` };
      await site.send(user, 'POST /login', index);
      assert.equal(await status(user, 'POST /cart', index + 1), 200);
      assert.equal(await status(user, 'POST /logout', index + 2), 200);
      for (const other of REPLICAS) assert.equal(await status(user, 'POST /cart', other), 401);
    }
    const sent = Array.from({ length: LIMIT + 10 }, (_, at) =>
      status({ name: `busy ${rounds}` }, 'GET /', at),
    );
    assert.equal((await Promise.all(sent)).filter((each) => each === 429).length, 10);
  }

  it('run on this release, change over one by one and roll back, without a logout', async () => {
    const released = backendOf('released', release, true, false);
    const upgraded = backendOf('upgraded', ROOT, true, false);
    const changed = backendOf('changed', ROOT, false, false);
    await using site = await Site.start(released, LIMIT);
    const regular: User = { name: 'regular' };
    await site.send(regular, 'POST /login');
    for (const [index, backend] of [
      [0, upgraded],
      [1, changed],
      [2, changed],
      [0, changed],
      [1, released],
    ] as const) {
      await site.stop(index, 'SIGTERM');
      await site.start(index, backend);
      await check(site, regular);
    }
  });

  it("keep 0.1.7's data, and one limit in a mixed ring whose limiter is full", async () => {
    const last = await releasedProject(commitOf(releases.find(({ name }) => name === '0.1.7')!));
    const changed = backendOf('changed', ROOT, false, true);
    const env = { NODE_OPTIONS: '--max-old-space-size=64' };
    await using site = await Site.start(backendOf('last', last, false, true), LIMIT, undefined, env);
    const regular: User = { name: 'regular' };
    await site.send(regular, 'POST /login');
    await site.stop(0, 'SIGTERM');
    await site.start(0, changed);
    await check(site, regular);
    // These keys take more than the limiter's 1 MiB.
    for (let from = 0; from < 1250; from += 25)
      await Promise.all(
        Array.from({ length: 25 }, (_, at) => site.send({ name: `${from + at}`.padEnd(200, '.') }, 'GET /')),
      );
    await site.programs[0]!.says(/budget of the rate limits is full/);
    let admitted = 0;
    for (let at = 0; at < 2 * LIMIT; at++)
      if ((await site.send({ name: 'late' }, 'GET /')).status !== 429) admitted++;
    // It may share a counter with a key of the flood.
    assert.ok(admitted >= LIMIT - 2 && admitted <= LIMIT, `${admitted}`);
    await Promise.all(REPLICAS.map((index) => site.stop(index, 'SIGKILL')));
    await Promise.all(REPLICAS.map((index) => site.start(index, changed)));
    for (const index of REPLICAS) {
      assert.match((await site.send(regular, 'GET /pages/home', index)).body, /"user":"regular"/);
      assert.equal((await site.send({ name: 'late' }, 'GET /', index)).status, 429);
    }
  });

  it('keep their durable data in a mixed ring, and through a stop of all', async () => {
    const changed = backendOf('changed', ROOT, false, true);
    await using site = await Site.start(backendOf('released', release, true, true), LIMIT);
    const regular: User = { name: 'regular' };
    await site.send(regular, 'POST /login');
    await site.stop(0, 'SIGTERM');
    await site.start(0, changed);
    await check(site, regular);
    await Promise.all(REPLICAS.map((index) => site.stop(index, 'SIGKILL')));
    await Promise.all(REPLICAS.map((index) => site.start(index, changed)));
    await check(site, regular);
  });
});
