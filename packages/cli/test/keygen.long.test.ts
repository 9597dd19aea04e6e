import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Coterie } from './coterie.js';

describe('coterie keygen', function () {
  this.timeout(60_000);
  let folder: string;
  before(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-keygen-'))));
  after(() => rmSync(folder, { recursive: true }));

  it('makes a key, says what to do with it, and does not overwrite it', async () => {
    const first = new Coterie(['keygen', 'keys/authkey'], folder);
    assert.equal(await first.code(), 0, first.err);
    const file = join(folder, 'keys/authkey');
    assert.equal(statSync(file).size, 256);
    assert.match(
      first.out,
      new RegExp(`crypto_cipher: aes256\\n(.*\\n)* +keyfile: ${file}\\n.*coterie reload`),
    );
    const second = new Coterie(['keygen', 'keys/authkey'], folder);
    assert.equal(await second.code(), 1);
    assert.match(second.err, /^COTERIE_E_KEY_EXISTS: .*authkey already exists/);
  });

  it('prints JSON, and refuses a size that daemons do not accept', async () => {
    const run = new Coterie(['keygen', 'other', '--size', '128', '--json'], folder);
    assert.equal(await run.code(), 0, run.err);
    assert.deepEqual(JSON.parse(run.out), { file: join(folder, 'other'), bytes: 128 });
    const short = new Coterie(['keygen', 'short', '--size', '127'], folder);
    assert.equal(await short.code(), 1);
    assert.match(short.err, /^COTERIE_E_USAGE: /);
  });
});
