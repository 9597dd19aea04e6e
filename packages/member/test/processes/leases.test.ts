import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join as path } from 'node:path';
import { join } from '@coterie/member';
import { connect } from '@coterie/sdk/client';
import { until } from '@coterie/test-support';
import { freePorts } from '../../dist/free-ports.js';

const CPG = 2;
const LOCKS = 80;
const STALL_TIMEOUT_MS = 500;

describe('a program whose event loop is blocked for longer than stallTimeout', function () {
  this.timeout(60_000);
  let runDir: string;
  before(() => void (runDir = mkdtempSync(path(tmpdir(), 'coterie-leases-'))));
  after(() => rmSync(runDir, { recursive: true, force: true }));

  it('loses only the connections with leases, whether it runs the node or shares it', async () => {
    const [port] = await freePorts(1);
    const members = [`127.0.0.1:${port}`];
    const options = {
      cluster: 'leases',
      members,
      node: 0,
      runDir,
      stallTimeout: STALL_TIMEOUT_MS,
      log: () => undefined,
    };
    await using primary = await join({ ...options, key: false });
    await using secondary = await join({ ...options, key: false });
    const closed: string[] = [];
    for (const [role, { open }] of Object.entries({ primary, secondary })) {
      const clients = {
        'no leases': { open, service: CPG },
        'opted out': { open, service: LOCKS, leases: false },
        declared: { open, service: CPG, leases: true },
      };
      for (const [name, client] of Object.entries(clients)) {
        const connection = await connect(client);
        void connection.closed.then(() => closed.push(`${role}: ${name}`));
      }
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6 * STALL_TIMEOUT_MS);
    const expected = ['primary: declared', 'secondary: declared'];
    await until(() => closed.length >= expected.length, 'the closed connections');
    // Any further close would arrive before these answers.
    await Promise.all([primary.metrics(), secondary.metrics()]);
    assert.deepEqual(closed.sort(), expected);
  });
});
