import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeUdpPort } from '@coterie/test-support';
import { Installation } from '../daemon/daemon-process.js';

const COTERIE = join(import.meta.dirname, '../../../cli/bin/coterie.js');

function coterie(...args: string[]): string {
  return execFileSync(process.execPath, [COTERIE, ...args], { encoding: 'utf8' });
}

describe('coteried with the plugin history', function () {
  this.timeout(120_000);

  it('writes the reason for its end before it exits, and the CLI reads it offline', async () => {
    const here = new Installation(mkdtempSync(join(tmpdir(), 'coteried-')));
    here.configureAlone(await freeUdpPort());
    const daemon = here.start('-f');
    try {
      await daemon.says('ready for clients');
      coterie('shutdown', '--run-dir', here.runDir);
      assert.equal(await daemon.ended(), 0, daemon.output);
      const { records } = JSON.parse(coterie('history', '--json', '--state-dir', here.stateDir)) as {
        records: { kind: string; code?: string }[];
      };
      assert.ok(records.some(({ kind }) => kind === 'ring'));
      assert.equal(records.find(({ kind }) => kind === 'end')?.code, 'asked');
    } finally {
      daemon.child.kill('SIGKILL');
      rmSync(here.folder, { recursive: true, force: true });
    }
  });
});
