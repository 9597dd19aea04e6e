import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  ROOT,
  describeWith,
  freeUdpPort,
  launch,
  program,
  temporaryFolder,
  until,
} from '@coterie/test-support';

/** Logs each script of each thread. The inspector sees all kinds of modules, on all versions of Node.js. */
const PROBE = `const session = new (require('node:inspector').Session)();
const { threadId } = require('node:worker_threads');
session.connect();
session.on('Debugger.scriptParsed', ({ params: { url } }) =>
  require('node:fs').appendFileSync(__filename + '.log', threadId + ' ' + url + '\\n'));
session.post('Debugger.enable');`;
/** The SDK only re-exports, and the two programs begin with a function each. Others would be second instances. */
const UNBUNDLED =
  /\/packages\/(?!sdk\/|create-coterie\/)[\w-]+\/dist\/(?!bundle\/|adapters\/threads|user-without-entry).*\.js$/;

/** Counts keep what `npm run bench -- start` measures. */
describeWith([program('setpriv')], 'The files that a start loads', function () {
  this.timeout(60_000);
  let folder: string;

  before(() => (folder = temporaryFolder('coterie-loaded-')));
  after(() => rmSync(folder, { recursive: true, force: true }));

  function probe(name: string): string {
    writeFileSync(join(folder, `${name}.cjs`), PROBE);
    return `--require=${join(folder, `${name}.cjs`)}`;
  }

  function run(name: string, ...args: string[]): void {
    execFileSync(process.execPath, [probe(name), ...args], { cwd: ROOT });
  }

  function check(
    name: string,
    limits: { files: number; kilobytes: number; without?: RegExp },
    thread = 0,
  ): void {
    const log = readFileSync(join(folder, `${name}.cjs.log`), 'utf8');
    const urls = [...new Set(log.match(new RegExp(`(?<=^${thread} ).+`, 'gm')))];
    const files = urls.filter((url) => /^file:.*js$/.test(url)).map((url) => fileURLToPath(url));
    const kilobytes = files.reduce((sum, file) => sum + statSync(file).size / 1000, 0);
    const found = `${files.length} files with ${kilobytes.toFixed(0)} kB:\n${files.join('\n')}`;
    assert.ok(
      files.some((file) => file.includes('/dist/bundle/')),
      found,
    );
    assert.ok(files.length <= limits.files && kilobytes <= limits.kilobytes, found);
    assert.deepEqual(
      urls.filter((url) => UNBUNDLED.test(url) || url.includes('undici') || limits.without?.test(url)),
      [],
    );
  }

  it("are few for import 'coterie', without the built-in modules for the network", () => {
    run('root', '-e', "import('coterie')");
    check('root', { files: 52, kilobytes: 1540, without: /^node:(net|dgram|http|tls|zlib|child_process)$/ });
  });

  it('are few for the SDK, without defineEngine', () => {
    run('sdk', '-e', "import('coterie/sdk')");
    check('sdk', { files: 9, kilobytes: 380, without: /\/packages\/define\/|^node:crypto$/ });
  });

  it("are few in a member's thread", () => {
    const code = `import('coterie').then(async ({ join }) => {
      const [member] = await join.local(1, { thread: 'worker', log() {} });
      await member.close();
    })`;
    run('member', '-e', code);
    check('member', { files: 110, kilobytes: 3390 }, 1);
  });

  it('are bundles for all commands', () => {
    run('help', 'bin/coterie.js', '--help');
    check('help', { files: 295, kilobytes: 3170, without: /\/node_modules\/@oclif\/core\/lib\// });
  });

  it('are few for a daemon, and for coterie status', async () => {
    const [conf, runDir, log] = [join(folder, 'corosync.conf'), join(folder, 'run'), join(folder, 'log')];
    writeFileSync(
      conf,
      `totem {\nversion: 2\ncluster_name: files\ncrypto_cipher: none\ninterface {\nlinknumber: 0\nmcastport: ${await freeUdpPort()}\n}\n}
nodelist {\nnode {\nring0_addr: 127.0.0.1\nnodeid: 1\nname: n1\n}\n}
quorum {\nprovider: corosync_votequorum\n}
logging {\nto_stderr: yes\nto_syslog: no\n}\n`,
    );
    const args = ['-f', '-c', conf, '--run-dir', runDir, '--state-dir', join(folder, 'state')];
    const daemon = launch([process.execPath, probe('daemon'), 'bin/coteried.js', ...args], {
      cwd: ROOT,
      log,
    });
    const ended = once(daemon, 'exit');
    const said = (): string => readFileSync(log, 'utf8');
    try {
      await until(() => said().includes('ready for clients'), said, 50_000);
      run('status', 'bin/coterie.js', 'status', '--run-dir', runDir);
    } finally {
      daemon.kill();
      await ended;
    }
    check('daemon', { files: 110, kilobytes: 2750 });
    check('status', { files: 50, kilobytes: 1000, without: /^node:(child_process|crypto)$/ });
  });
});
