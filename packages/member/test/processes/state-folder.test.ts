import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join as joinPath } from 'node:path';
import { join } from '@coterie/member';

describe('a member whose new list of members changes its subfolder', function () {
  this.timeout(30_000);

  for (const [store, members] of [
    ['checkpoints_1.store', ['127.0.0.1:5411', '127.0.0.1:5412']],
    ['1/checkpoints_1.store', ['127.0.0.1:5411']],
  ] as const) {
    it(`does not start empty beside ${store}`, async () => {
      const folder = mkdtempSync(joinPath(tmpdir(), 'coterie-folder-'));
      mkdirSync(joinPath(folder, store), { recursive: true });
      const runDir = joinPath(folder, 'run');
      const joining = join({ cluster: 'moved', members, key: randomUUID(), folder, runDir });
      await assert
        .rejects(
          joining.then((member) => member.close()),
          { code: 'COTERIE_E_STATE_FOREIGN', message: new RegExp(store) },
        )
        .finally(() => rmSync(folder, { recursive: true }));
    });
  }
});
