import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { type Server, createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describeWith, program, ROOT, untilNone } from '@coterie/test-support';
import { CLibraries } from '@coterie/test-support/c/libraries';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { following, runBeside } from '@coterie/test-support/cluster/twins';
import { endRing, startRing } from '@coterie/test-support/cluster/with-ring';
import { programsIn } from '@coterie/test-support/manual/program-page';

const PATIENCE = 20_000;
const LARGEST = 4096;
const RESPONSE = 0;
const EVENT = 1;
/** The id of a user without a run folder of its own. */
const USER = process.getuid?.() || 65_534;

describeWith(['gcc', 'make', 'setpriv'].map(program), 'libcoterie', function () {
  this.timeout(120_000);
  let libraries: CLibraries;
  let suite: string;

  before(() => {
    libraries = new CLibraries();
    // Another user runs the suite, too.
    chmodSync(libraries.folder, 0o755);
    suite = libraries.compile('coterie-suite', '-lcoterie');
  });

  after(() => libraries.remove());

  describe('with a daemon', () => {
    let cluster: Cluster;
    let failed = false;

    before(async () => {
      cluster = await startRing({ nodes: 1, token: 1000, project: () => join(ROOT, 'examples/daemon') });
    });

    afterEach(function () {
      failed ||= this.currentTest?.state === 'failed';
    });

    after(() => endRing(cluster, failed));

    const on = (...command: string[]) => ['env', `COTERIE_RUN_DIR=${cluster.node(1).runDir}`, ...command];

    it('calls an engine from several threads while another thread takes events', async () => {
      const { code, stdout, stderr } = await runBeside(cluster, 1, on(suite, 'counter'));
      assert.deepEqual([code, stdout, stderr], [0, 'ok\n', '']);
    });

    it('works as the manual shows', async () => {
      const source = join(libraries.folder, 'add.c');
      writeFileSync(source, programsIn('c').get('add.c')!);
      const add = libraries.compileFile(source, 'add', '-lcoterie');
      const program = following(cluster, 1, on(add, '5'));
      await untilNone(
        () => (/^the sum is (\d+)\nnow it is \1\n$/.test(program.text) ? undefined : program.text),
        'the sum and the change',
        PATIENCE,
      );
      await program.end();
    });

    it('tells every thread that the daemon has ended', async () => {
      const program = following(cluster, 1, on(suite, 'lose'));
      await untilNone(
        () => (program.text === 'waiting\n' ? undefined : program.text),
        'the threads',
        PATIENCE,
      );
      await cluster.node(1).kill();
      await untilNone(
        () => (program.text === 'waiting\nok\n' ? undefined : program.text),
        'the end',
        PATIENCE,
      );
      await program.end('');
    });
  });

  describe('with a daemon that sends nonsense', () => {
    const frame = (kind: number, size = 24, error = 1, id = 0): Buffer => {
      const bytes = Buffer.alloc(Math.min(Math.max(size, 24), 2 * LARGEST));
      for (const [at, value] of [id, kind, size, 0, error].entries()) bytes.writeInt32LE(value, 4 * at);
      return bytes;
    };
    const welcome = ({
      id = -1,
      kind = RESPONSE,
      size = 40,
      error = 1,
      version = 1,
      largest = LARGEST,
    } = {}) => {
      const bytes = Buffer.concat([frame(kind, 24, error, id), Buffer.alloc(16)]);
      bytes.writeInt32LE(size, 8);
      for (const [at, value] of [version, largest, 7].entries()) bytes.writeUInt32LE(value, 24 + 4 * at);
      return bytes;
    };
    const good = welcome();

    /** The answers to the handshake and to the first request, and what the program then says. */
    const cases: [title: string, answers: readonly Buffer[], said: string][] = [
      [
        'an answer and an event',
        [good, frame(RESPONSE, 30), frame(EVENT, LARGEST)],
        'connect 1 call 1 6 next 1 4072',
      ],
      [
        'an event before the answer',
        [good, frame(EVENT, 25), frame(RESPONSE)],
        'connect 1 call 1 0 next 1 1',
      ],
      ['an error', [good, frame(RESPONSE, 30, 12), frame(EVENT)], 'connect 1 call 12 -1 next 1 0'],
      ['a refusal', [welcome({ error: 12 })], 'connect 12'],
      ['a greeting with another id', [welcome({ id: 0 })], 'connect 2'],
      ['an event as a greeting', [welcome({ kind: EVENT })], 'connect 2'],
      ['a greeting of another size', [welcome({ size: 41 })], 'connect 2'],
      ['half a greeting', [good.subarray(0, 20)], 'connect 2'],
      ['another version', [welcome({ version: 2 })], 'connect 3'],
      ['too small a limit', [welcome({ largest: 39 })], 'connect 2'],
      ['too large a limit', [welcome({ largest: 0xffffffff })], 'connect 2'],
      ['too small a frame', [good, frame(RESPONSE, 23)], 'connect 1 call 2 -1 next 2 -1'],
      ['a negative size', [good, frame(RESPONSE, -1)], 'connect 1 call 2 -1 next 2 -1'],
      ['too large a frame', [good, frame(EVENT, LARGEST + 1)], 'connect 1 call 2 -1 next 2 -1'],
      ['an unknown kind', [good, frame(2)], 'connect 1 call 2 -1 next 2 -1'],
      ['half a frame', [good, frame(RESPONSE, 100).subarray(0, 99)], 'connect 1 call 2 -1 next 2 -1'],
      ['an answer to nothing', [good, frame(RESPONSE), frame(RESPONSE)], 'connect 1 call 1 0 next 2 -1'],
    ];
    for (const [title, answers, said] of cases) {
      it(`takes ${title}`, async () => {
        const runDir = join(libraries.folder, title.replaceAll(' ', '-'));
        await using _ = await FakeDaemon.start(runDir, answers);
        assert.equal(await probe({ COTERIE_RUN_DIR: runDir }), said);
      });
    }

    it('finds the run folder that clients in TypeScript find', async () => {
      for (const variable of ['COTERIE_RUN_DIR', 'XDG_RUNTIME_DIR', 'TMPDIR']) {
        const env = { [variable]: join(libraries.folder, variable) };
        const script = `process.getuid = () => ${USER}; import('@coterie/sdk/client').then((sdk) => console.log(sdk.defaultRunDir()))`;
        const runDir = execFileSync(process.execPath, ['-e', script], {
          cwd: ROOT,
          env,
          encoding: 'utf8',
        }).trim();
        assert.ok(runDir.startsWith(libraries.folder), runDir);
        await using _ = await FakeDaemon.start(runDir, [welcome({ error: 4711 })]);
        assert.equal(await probe(env), 'connect 4711');
      }
    });

    /** Runs the suite as a user whose run folder depends on the environment. */
    const probe = async (env: Record<string, string>): Promise<string> => {
      const asUser = process.getuid?.() === 0 ? ['--reuid', `${USER}`, '--clear-groups'] : [];
      const child = spawn('setpriv', [...asUser, suite, 'probe'], {
        env: { PATH: process.env['PATH'], ...env },
      });
      return (await text(child.stdout)).trim().replaceAll('\n', ' ');
    };
  });
});

/** A daemon that serves one client, whose requests it answers with given bytes. */
class FakeDaemon implements AsyncDisposable {
  private constructor(private readonly server: Server) {}

  static async start(runDir: string, answers: readonly Buffer[]): Promise<FakeDaemon> {
    mkdirSync(runDir, { recursive: true });
    const server = createServer((socket) => {
      const [greeting, ...rest] = answers;
      socket.on('error', () => undefined);
      socket.once('data', () => {
        socket.write(greeting!);
        if (rest.length === 0) socket.end();
        else socket.once('data', () => socket.end(Buffer.concat(rest)));
      });
    });
    const path = join(runDir, 'coteried.sock');
    server.listen(path);
    await once(server, 'listening');
    chmodSync(path, 0o777);
    return new FakeDaemon(server);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.server.close();
    await once(this.server, 'close');
  }
}
