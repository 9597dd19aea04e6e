import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '@coterie/test-support';

const dist = (path: string): string => new URL(`../../../${path}`, import.meta.url).href;

/** Programs that look at a socket or a pipe last. `socket` is the path of the user's own daemon. */
const USES = {
  "a client's search for its daemon": `
    createServer().listen(socket).unref();
    (await import('${dist('contract/dist/client/local-daemon.js')}')).localSockets();`,
  "the daemon's check of its socket": `
    const { UnixListener } = await import('${dist('platform/dist/unix-listener.js')}');
    const { mock } = await import('node:test');
    mock.timers.enable({ apis: ['setInterval'] });
    await new UnixListener(socket).open(() => ({}));
    mock.timers.tick(1000);`,
  'the test for the journal': `
    (await import('${dist('platform/dist/logging/journal.js')}')).isJournal(1, { JOURNAL_STREAM: '' });`,
};

describe('a package behind a symbolic link, as pnpm installs it', () => {
  let folder: string;

  beforeEach(() => {
    folder = temporaryFolder('coterie-linked-');
    for (const name of ['real', 'node_modules']) mkdirSync(join(folder, name));
    writeFileSync(join(folder, 'real/index.js'), "exports.state = 'loaded';");
    symlinkSync('../real', join(folder, 'node_modules/linked'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  for (const [title, use] of Object.entries(USES))
    it(`can be imported after ${title}`, () => {
      const program = `
        import { mkdirSync } from 'node:fs';
        import { createServer } from 'node:net';
        import { defaultRunDir, SOCKET_NAME } from '${dist('contract/dist/client/frames.js')}';
        // Root has no daemon of its own.
        if (process.getuid() === 0) process.getuid = () => 1000;
        mkdirSync(defaultRunDir(), { recursive: true });
        const socket = defaultRunDir() + '/' + SOCKET_NAME;
        ${use}
        console.log((await import('linked')).state);
        process.exit();`;
      writeFileSync(join(folder, 'main.mjs'), program);
      const env = { ...process.env, COTERIE_RUN_DIR: '', XDG_RUNTIME_DIR: folder };
      const args = ['--no-warnings', 'main.mjs'];
      assert.equal(execFileSync(process.execPath, args, { cwd: folder, env, encoding: 'utf8' }), 'loaded\n');
    });
});
