import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { describeWith, program, ROOT } from '@coterie/test-support';

const GENERATOR = join(ROOT, 'packages/create-coterie/bin/create-coterie.js');
/** The exit code that a shell reports for a program that SIGINT has ended. */
const INTERRUPTED = 130;

describeWith([program('script')], 'a generator that asks at a terminal', function () {
  this.timeout(30_000);
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-asked-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  for (const [key, character] of [
    ['Ctrl-C', '\x03'],
    ['Ctrl-D', '\x04'],
  ] as const) {
    it(`ends at ${key} without a message`, async () => {
      const command = `"${process.execPath}" "${GENERATOR}" engine`;
      const terminal = spawn('script', ['-qec', command, '/dev/null'], { cwd: folder });
      const ended = once(terminal, 'close');
      let shown = '';
      terminal.stdout.on('data', (chunk: Buffer) => {
        const asked = shown.includes('] ');
        shown += chunk.toString();
        if (!asked && shown.includes('] ')) terminal.stdin.write(character);
      });
      assert.deepEqual(await ended, [INTERRUPTED, null], shown);
      assert.equal(stripVTControlCharacters(shown), 'Package name: [my-engine] \r\n');
      assert.deepEqual(readdirSync(folder), []);
    });
  }
});
