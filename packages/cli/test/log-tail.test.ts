import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LogTail } from '../dist/dev/log-tail.js';

describe('the log of a development node', () => {
  it("hides the executive's line about voters by its field, and shows an author's line with the same words", () => {
    const folder = mkdtempSync(join(tmpdir(), 'coterie-tail-'));
    const log = join(folder, 'log');
    writeFileSync(log, 'info    [POLL  ] voters: 1 2 3 event=voters\ninfo    [POLL  ] voters: Ada, Bob\n');
    const tail = new LogTail(
      { nodeId: 1, ports: [], cwd: '', runDir: folder, stateDir: folder, log },
      () => true,
    );
    const lines = tail.read();
    tail.close();
    rmSync(folder, { recursive: true });
    assert.deepEqual(lines, ['  node 1: voters: Ada, Bob']);
  });
});
