import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net, { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { PassThrough } from 'node:stream';
import type { Peer, PeerCredentials } from '@coterie/contract';
import { SYSTEM_RUN_DIR } from '@coterie/contract/client';
import { pretending } from '@coterie/test-support/pretend';
import { LONGEST_PATH, UnixListener } from '../dist/unix-listener.js';

describe("A daemon's socket", () => {
  const pretend = pretending();
  const modeOf = (path: string): number => fs.statSync(path).mode & 0o777;
  const checking = (of: () => Peer | undefined, available = true) => ({ available, of }) as PeerCredentials;
  let folder: string;
  let path: string;
  let listeners: UnixListener[];
  let peers: Peer[];
  let lines: string[];

  beforeEach(() => {
    folder = fs.mkdtempSync(join(tmpdir(), 'coterie-socket-'));
    [path, listeners, peers, lines] = [join(folder, 'run/socket'), [], [], []];
  });
  afterEach(async () => {
    for (const listener of listeners) await listener.close();
    fs.rmSync(folder, { recursive: true });
  });

  async function open(credentials?: PeerCredentials, at = path): Promise<void> {
    const log = (line: string): void => void lines.push(line);
    listeners.push(new UnixListener(at, { warn: log, error: log }));
    await listeners.at(-1)!.open((stream) => {
      peers.push(stream.peer);
      setImmediate(() => stream.close(true));
      return { data: () => undefined, closed: () => undefined };
    }, credentials);
  }

  const visit = (): Promise<unknown> => once(connect(path).resume(), 'close');

  it('is open to every user only if the daemon finds out who connects', async () => {
    const peer = { pid: 1, uid: 2, gid: 3 };
    const modes: number[] = [];
    for (const credentials of [checking(() => peer), checking(() => peer, false), undefined]) {
      await open(credentials);
      modes.push(modeOf(path));
      await visit();
      await listeners.at(-1)!.close();
    }
    const unknown = { pid: -1, uid: -1, gid: -1 };
    assert.deepEqual(modes, [0o666, 0o660, 0o660]);
    assert.deepEqual(peers, [peer, unknown, unknown]);
  });

  it('refuses a connection whose user the system does not tell', async () => {
    await open(checking(() => undefined));
    await visit();
    assert.deepEqual(peers, []);
  });

  it("has its folder opened to all users only if that is the system's folder, and new", async () => {
    const changed: unknown[] = [];
    // Every call that could touch the system's folder is replaced.
    const stop = (): never => assert.fail('stop');
    pretend(net, { createServer: stop, connect: stop });
    pretend(fs, { mkdirSync: () => undefined, lstatSync: stop, statSync: stop, rmSync: stop });
    for (const [runDir, exists] of [
      [SYSTEM_RUN_DIR, false],
      [SYSTEM_RUN_DIR, true],
      [folder, false],
    ] as const) {
      pretend(fs, {
        existsSync: () => exists,
        chmodSync: (...args: unknown[]) => changed.push([...args, exists]),
      });
      await assert.rejects(open(undefined, join(runDir, 'test-socket')), { code: 'COTERIE_E_IPC_SOCKET' });
    }
    assert.deepEqual(changed, [[SYSTEM_RUN_DIR, 0o755, false]]);
  });

  it('replaces a dead socket, but neither that of a running daemon nor another file', async () => {
    await open();
    await assert.rejects(open(), { code: 'COTERIE_E_IPC_IN_USE' });
    const [dead, file] = [join(folder, 'dead'), join(folder, 'file')];
    fs.linkSync(path, dead);
    await listeners[0]!.close();
    // Somebody else removes the dead socket at the same time.
    const { rmSync } = fs;
    pretend(fs, { rmSync: (at: string, options: fs.RmOptions) => (rmSync(at), rmSync(at, options)) });
    await open(undefined, dead);
    fs.writeFileSync(file, 'mine');
    await assert.rejects(open(undefined, file), (error: Error) => /has that name/.test(String(error.cause)));
    assert.equal(fs.readFileSync(file, 'utf8'), 'mine');
  });

  it('refuses a connection that has no descriptor to ask about', async () => {
    const { createServer } = net;
    for (const _handle of [null, {}]) {
      let connected!: (socket: object) => void;
      pretend(net, {
        createServer: (options: net.ServerOpts, listener: typeof connected) => (
          (connected = listener),
          createServer(options)
        ),
        Socket: PassThrough,
      });
      await open(checking(() => ({ pid: 1, uid: 0, gid: 0 })));
      connected({ _handle, destroy: String });
      await listeners.at(-1)!.close();
    }
    assert.deepEqual(peers, []);
  });

  it('refuses a path that the system would cut', async () => {
    await open(undefined, path.padEnd(LONGEST_PATH, 'a'));
    await assert.rejects(open(undefined, path.padEnd(LONGEST_PATH + 1, 'b')), /over 107 bytes/);
  });

  it('comes back after it was deleted, with its mode and that of its folder', async () => {
    let check!: () => void;
    pretend(globalThis, { setInterval: (run: () => void) => ((check = run), { unref: () => undefined }) });
    const checked = async (): Promise<string> => {
      check();
      await new Promise(setImmediate);
      return lines.splice(0).join('\n');
    };
    const run = dirname(path);
    fs.mkdirSync(run);
    fs.chmodSync(run, 0o773);
    await open();
    assert.equal(await checked(), '');
    for (const deleted of [run, path]) {
      fs.rmSync(deleted, { recursive: true });
      assert.match(await checked(), /listening on a new one/);
      assert.deepEqual([modeOf(run), modeOf(path)], [0o773, 0o660]);
    }
    fs.rmSync(run, { recursive: true });
    fs.symlinkSync('missing', run);
    assert.match(await checked(), /programs cannot connect: EEXIST/);
    assert.equal(await checked(), '', 'the same failure is logged only once');
  });
});
