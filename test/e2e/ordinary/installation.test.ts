import assert from 'node:assert/strict';
import { Project } from './project.js';

const LOOPING = `
import { existsSync, rmSync } from 'node:fs';
class Looping {
  start() {
    setInterval(() => {
      if (!existsSync('loop')) return;
      rmSync('loop');
      for (;;);
    }, 10).unref();
  }
}
sdk.ServiceEngine({ name: 'looping', service: 2000, handlerTimeout: 500 })(Looping);
export const plugin = sdk.definePlugin({ engines: [Looping] });`;

describe('While npm ci has emptied node_modules', function () {
  this.timeout(180_000);
  let project: Project;

  beforeEach(() => void (project = new Project()));
  afterEach(() => project.remove());

  it("a daemon interrupts an engine's endless loop", async () => {
    project.plugin('looping', LOOPING, { kind: 'engine', service: { number: 2000 } });
    const daemon = await project.daemon('', ['looping']);
    await project.coterie('status');
    await project.duringInstall(async () => {
      project.write('loop', '');
      await daemon.says(/COTERIE_E_ENGINE_LOOP/);
    });
  });

  it('a program verifies its first JWT', async () => {
    const program = project.start(`
      import { createHmac, randomBytes } from 'node:crypto';
      import { jwt } from 'coterie';
      const secret = randomBytes(32).toString('hex');
      const authenticate = jwt({ issuer: 'login', audience: 'app', secret });
      const claims = { iss: 'login', aud: 'app', sub: 'ada', exp: Date.now() / 1000 + 600 };
      const signed = [{ alg: 'HS256' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
      const authorization = 'Bearer ' + signed + '.' + createHmac('sha256', secret).update(signed).digest('base64url');
      process.once('beforeExit', () => {
        process.stdin.once('data', async () => console.log('hello', (await authenticate({ headers: { authorization } })).id));
        console.log('idle');
      });`);
    await program.says(/^idle$/m);
    await project.duringInstall(async () => {
      program.child.stdin!.end('request');
      await program.ended();
      assert.match(program.said, /^hello ada$/m);
    });
  });
});
