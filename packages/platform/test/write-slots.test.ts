import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { mock } from 'node:test';
import { until } from '@coterie/test-support';
import { FileStorage } from '../dist/storage/file-storage.js';

describe('A state folder on a busy disk', () => {
  let folder: string;

  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-state-'))));
  afterEach(() => {
    mock.restoreAll();
    syncBuiltinESMExports();
    rmSync(folder, { recursive: true });
  });

  it('writes two files at a time, and does not let the ring id wait for them', async () => {
    const { open } = fs;
    const begun = new Set<string>();
    let release!: () => void;
    const released = new Promise<void>((resolve) => (release = resolve));
    mock.method(fs, 'open', async (...args: Parameters<typeof open>) => {
      begun.add(basename(String(args[0]), '.spare'));
      await released;
      return open(...args);
    });
    syncBuiltinESMExports();
    const storage = new FileStorage(folder);
    const saves = ['first', 'second', 'third', 'ringid_1'].map((name) =>
      storage.save(name, Uint8Array.of(1)),
    );
    try {
      await until(() => begun.size >= 3, 'three writes');
      assert.deepEqual([...begun].sort(), ['first', 'ringid_1', 'second']);
    } finally {
      release();
      await Promise.all(saves);
    }
    assert.deepEqual(storage.read('third'), Buffer.of(1));
  });
});
