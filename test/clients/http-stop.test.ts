/* The daemon's HTTP server in its own thread, as a client of a simulated node. */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { FrontEnd } from '@coterie/sdk';
import { SOCKET_NAME } from '@coterie/sdk/client';
import { defineEngine, table } from '@coterie/sdk/define';
import {
  freeTcpPort,
  ManualTime,
  RecordedLog,
  ROOT,
  temporaryFolder,
  until,
  type StreamServer,
} from '@coterie/test-support';
import { pretending } from '@coterie/test-support/pretend';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { runDuring, serve } from './simulated-node.js';

const TOKEN = 'made-up-full-token-1';
const shop = defineEngine({
  name: 'shop',
  tables: { rows: table<true>() },
  commands: { put: ({ rows }, key: string) => void rows.set(key, true) },
});
const { HttpFrontEnd } = (await import(
  pathToFileURL(join(ROOT, 'packages/http/dist/daemon/front-end.js')).href
)) as { HttpFrontEnd: new (...ports: unknown[]) => Required<FrontEnd> };

describe('An HTTP call in flight', () => {
  const pretend = pretending();
  let c: SimulatedCluster;
  let server: StreamServer;
  let folder: string;
  let port: number;
  let frontEnd: Required<FrontEnd>;
  let removeSection: () => void;
  let answer: Promise<Response>;

  const put = (): Promise<Response> =>
    fetch(`http://127.0.0.1:${port}/shop/put`, {
      method: 'POST',
      body: '["key"]',
      headers: { authorization: `Bearer ${TOKEN}`, connection: 'close' },
    });
  const listens = (): Promise<boolean> =>
    new Promise((resolve) => {
      const socket = connect(port, '127.0.0.1', () => socket.destroy());
      socket.on('error', () => undefined).on('close', (failed) => resolve(!failed));
    });

  beforeEach(async () => {
    c = cluster({ nodes: 1, plugins: [shop] });
    c.start();
    await c.settled();
    let onRequest = (): void => undefined;
    server = await serve(c, () => onRequest());
    folder = temporaryFolder('coterie-http-stop-');
    writeFileSync(join(folder, 'token'), TOKEN, { mode: 0o600 });
    port = await freeTcpPort();
    const config = {
      present: true,
      section: { engines: 'shop', listen: `127.0.0.1:${port}`, token_file: join(folder, 'token') },
      onReload: (reload: () => void) => (removeSection = () => ((config.present = false), reload())),
    };
    const { database, refusals } = c.node(1).executive;
    const socket = { path: join(server.runDir, SOCKET_NAME) };
    frontEnd = new HttpFrontEnd(
      config,
      database,
      new ManualTime(),
      new RecordedLog(),
      socket,
      refusals.of('http'),
    );
    await frontEnd.start();
    await until(listens, 'the server');
    assert.ok((await runDuring(c, put)).ok);
    // The node gives no answer while the simulation does not run.
    answer = put();
    await new Promise<void>((resolve) => (onRequest = resolve));
    // On a slow machine, the front-end would end its thread before that has answered.
    const { setTimeout } = globalThis;
    pretend(globalThis, {
      setTimeout: (expire: () => void, ms: number) => setTimeout(expire, ms < 1000 ? ms : 20_000),
    });
  });
  afterEach(async () => {
    await frontEnd.stop();
    await server[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true });
  });

  it('fails when the daemon stops, and says that it may have taken effect', async () => {
    const [response] = await Promise.all([answer, frontEnd.stop()]);
    const { mayHaveTakenEffect, suspect } = (await response.json()) as Record<string, unknown>;
    assert.deepEqual([response.status, mayHaveTakenEffect, suspect], [504, true, undefined]);
  });

  it('gets its result when a reload stops the server', async () => {
    removeSection();
    await until(async () => !(await listens()), 'the end of the listener');
    assert.ok((await runDuring(c, () => answer)).ok);
  });
});
