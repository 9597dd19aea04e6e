import assert from 'node:assert/strict';
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClientRouter, Connection, Logger } from '@coterie/sdk';
import { cSource, describeWith, file, program, ROOT_URL } from '@coterie/test-support';
import type * as addon from '../../packages/ipc-qb/dist/addon.js';
import type * as server from '../../packages/ipc-qb/dist/server.js';

/** Imports a module that the package does not export. */
const inside = (name: string): Promise<unknown> =>
  import(new URL(`packages/ipc-qb/dist/${name}.js`, ROOT_URL).href);
const { loadAddon } = (await inside('addon')) as typeof addon;
const { QbServer } = (await inside('server')) as typeof server;

const NAME = `coterie-qb-server-${process.pid}`;
const SERVICE = 1;
/** Bytes that a client of libqb can always receive. */
const ROOM = 1024 * 1024;
/** Milliseconds for which libqb itself waits for a client's socket, with each message. */
const LIBQB_WAITS = 1000;
const MESSAGES = 5;
const headers = ['qb/qbipcc.h', 'corosync/cpg.h', 'corosync/cmap.h'];
const needs = [program('gcc'), ...headers.map((header) => file(`/usr/include/${header}`))];

/** Accepts all programs, and does not answer their requests. */
class Door implements ClientRouter {
  readonly connections: Connection[] = [];
  /** The handles of ended connections. */
  readonly ended = new Set<number>();

  /** @param happened called after each request, and after the end of each connection */
  constructor(private readonly happened: (door: Door) => void) {}

  serves = () => true;
  accept = (_: number, connection: Connection) => ({ handle: this.connections.push(connection) });
  opened = () => undefined;
  caughtUp = () => undefined;
  queued = () => undefined;

  closed = (handle: number) => {
    this.ended.add(handle);
    this.happened(this);
  };

  request = () => {
    this.happened(this);
    return 'taken' as const;
  };
}

describeWith(needs, 'the server of ipc-qb', function () {
  this.timeout(10_000);
  const folder = mkdtempSync(join(tmpdir(), 'coterie-qb-server-'));
  const client = join(folder, 'client');
  let running: server.QbServer | undefined;
  const programs: ChildProcess[] = [];

  before(() => {
    const source = cSource('qb-limits');
    execFileSync('gcc', ['-O1', '-Wall', '-o', client, source, '-lcpg', '-lcmap', '-lqb']);
  });

  afterEach(() => {
    running?.stop();
    for (const child of programs.splice(0)) child.kill('SIGKILL');
  });

  after(() => rmSync(folder, { recursive: true }));

  /** Serves programs until the end of the present test. */
  const serve = (door: Door, sockets: boolean, complain: (text: string) => void = () => undefined) => {
    running = new QbServer(loadAddon(), door, { warn: () => undefined } as unknown as Logger, {
      warn: (text) => {
        complain(text);
        return true;
      },
    });
    assert.equal(running.serve(NAME, SERVICE, sockets), 0);
  };
  /** Starts a program that goes to this step of a client's life, see qb-limits.c. */
  const start = (step: string) => programs.push(spawn(client, [NAME, 'step', step], { stdio: 'ignore' }));

  it('reports a connection that the addon ends while it closes others', async () => {
    let requests = 0;
    await new Promise<void>((resolve) => {
      const door = new Door(({ connections: [deaf, other], ended }) => {
        if (ended.size === 2) resolve();
        if (ended.size > 0 || ++requests < 2) return;
        // This is more than the client can receive, so the addon ends the connection.
        assert.ok(deaf!.reserve('event', ROOM + 1));
        deaf!.commit();
        other!.close('it is its turn');
      });
      serve(door, false);
      start('5');
      start('5');
    });
  });

  it('reports the errors that libqb logs', async () => {
    const complaint = await new Promise<string>((resolve) => {
      serve(new Door(() => undefined), false, resolve);
      // The program is refused because it asks for buffers that are too large.
      programs.push(spawn(client, [NAME, 'size', '67108864'], { stdio: 'ignore' }));
    });
    assert.match(complaint, /Message too long/);
  });

  it('does not wait for a program without a socket for the answers', async () => {
    const waited = await new Promise<number>((resolve) => {
      const door = new Door(({ connections: [deaf], ended }) => {
        if (ended.size > 0) return;
        for (let n = 0; n < MESSAGES; n++) {
          assert.ok(deaf!.reserve('event', 24));
          deaf!.commit();
        }
        const before = performance.now();
        setImmediate(() => resolve(performance.now() - before));
      });
      serve(door, true);
      start('9');
    });
    assert.ok(waited < MESSAGES * LIBQB_WAITS, `${waited} ms`);
  });
});
