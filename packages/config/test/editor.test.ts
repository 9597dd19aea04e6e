import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FileEditor } from '../dist/adapters/editor.js';
import { keyFile, loaded, threeNodes, totem } from './files.js';

describe('The editor of a configuration', () => {
  const PLAIN = totem + threeNodes;
  const CHECKED = { changed: ['a'], warnings: [], errors: [] };
  const password = { type: 'string', 'x-secret': true };
  const pluginSchemas = new Map([['pg', { type: 'object', properties: { password } }]]);
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-editor-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  const sealed = (setting = `keyfile: ${join(folder, 'key')}`): string =>
    PLAIN.replace('udpu', 'sealed').replace('crypto_cipher: none', `secauth: on\n${setting}`);

  function editorOf(inForce: string, onDisk = inForce): FileEditor {
    const path = join(folder, 'corosync.conf');
    writeFileSync(path, onDisk);
    const configuration = loaded(inForce, {
      pluginSchemas,
      transports: ['udpu', 'sealed'],
      capabilities: new Map([['sealed', { encryption: true }]]),
      ...(inForce.includes('secauth') && { key: keyFile(7, 256, join(folder, 'key')) }),
    });
    const daemon = { inForce: () => configuration, check: async () => CHECKED };
    return new FileEditor(path, daemon as never, {} as never);
  }

  it('names the sections with secrets', () => assert.deepEqual(editorOf(PLAIN).secretSections, ['pg']));

  it('gives other users no rights on a new key, and none on the copy of the old one', async () => {
    const path = join(folder, 'key');
    writeFileSync(path, 'old');
    chmodSync(path, 0o644);
    await editorOf(sealed()).keyFile()!.install(Buffer.from('new'));
    for (const file of [path, `${path}.previous`]) assert.equal(statSync(file).mode & 0o777, 0o640);
  });

  it('has no key file if the ring has no key, or the key is in the configuration', () => {
    assert.equal(editorOf(PLAIN.replace('udpu', 'sealed'), sealed()).keyFile(), undefined);
    assert.equal(editorOf(sealed(), sealed('key: aHVudGVyMg==')).keyFile(), undefined);
  });

  it('refuses a change of privileged settings only in a ring without a key', async () => {
    const access = 'uidgid {\nuid: 5\ngid: 5\n}\n';
    assert.equal(await editorOf(sealed()).preview(sealed() + access), CHECKED);
    assert.equal(await editorOf(PLAIN).preview(`${PLAIN}totem {\ntoken: 5000\n}\n`), CHECKED);
    const { errors, ...others } = await editorOf(PLAIN).preview(PLAIN + access);
    assert.match(errors.join(), /^a ring without a key cannot change uidgid.uid, uidgid.gid: /);
    assert.deepEqual(others, { changed: [], warnings: [] });
  });
});
