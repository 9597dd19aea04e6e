import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FileEditor } from '../dist/adapters/editor.js';
import { loaded, messagesOf, problemsOf, threeNodes, totem } from './files.js';

const PLAIN = totem + threeNodes;
const section = (setting: object) => ({ type: 'object', properties: { setting } });
const pluginSchemas = new Map([
  ['pg', section({ type: 'string', 'x-secret': true })],
  ['programs', section({ type: 'array', 'x-syntax': 'variable' })],
  ['shop', section({ type: 'string' })],
]);

describe('The mode of an installed corosync.conf', () => {
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-modes-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  /** Returns the modes of the new file and of the copy of the old one. */
  async function install(before: string, after: string, mode = 0o644): Promise<number[]> {
    const path = join(folder, 'corosync.conf');
    writeFileSync(path, before);
    chmodSync(path, mode);
    const daemon = { inForce: () => loaded(PLAIN, { pluginSchemas }) };
    await new FileEditor(path, daemon as never, {} as never).install(after);
    return [path, `${path}.previous`].map((each) => statSync(each).mode & 0o777);
  }

  for (const [what, lines] of Object.entries({
    'a secret setting': 'pg {\nsetting: hunter2\n}',
    'a comment in a section with a secret setting': 'pg {\n# setting: hunter2\n}',
    'an environment variable': 'programs {\nsetting: A=hunter2\n}',
    'the section of an unknown plugin': 'later {\nsetting: hunter2\n}',
    'a setting outside its section': 'pg.setting: hunter2',
    'the key of the cluster': 'totem {\n  key: aHVudGVyMg==\n}',
  }))
    it(`gives other users no rights if the file has ${what}, and neither does its later copy`, async () => {
      assert.deepEqual(await install(PLAIN, PLAIN + lines), [0o640, 0o644]);
      assert.deepEqual(await install(PLAIN + lines, PLAIN), [0o644, 0o640]);
    });

  it('stays the same for a file without secrets', async () => {
    const next = `${PLAIN}shop {\nsetting: tea\n}\ntotem {\nkeyfile: /etc/key\n}\nreaders {\nuid: 5\n}\n`;
    for (const mode of [0o644, 0o664, 0o600])
      assert.deepEqual(await install(PLAIN, next, mode), [mode, mode]);
  });
});

describe('A syntax error in corosync.conf', () => {
  it('does not quote the value of an environment variable, but quotes other lines', () => {
    for (const line of [
      'environment a=hunter2',
      'environment A=hunter2:x',
      'enviroment=DB_URL=hunter2',
      'A=hunter2',
    ])
      assert.doesNotMatch(messagesOf(`${PLAIN}sam {\n${line}\n}\n`), /hunter2|^$/);
    assert.match(messagesOf(`${PLAIN}totem {\ntoken=3000\n}\n`), /token=3000/);
  });
});

describe('A variable in corosync.conf', () => {
  const problems = (variable: string, readableByOthers: boolean): string[] =>
    problemsOf(`${PLAIN}programs {\nsetting: ${variable}\n}\n`, { pluginSchemas, readableByOthers });

  it('gets a warning if it looks like a secret, and everybody can read the file', () => {
    for (const variable of [
      'PASSWORD=hunter2',
      'DB_PASS=hunter2',
      'api_key=hunter2',
      'DB=postgres://ada:hunter2@db/shop',
    ]) {
      assert.deepEqual(problems(variable, true), ['25 W SECRET_EXPOSED']);
      assert.deepEqual(problems(variable, false), []);
    }
  });

  it('gets no warning otherwise', () => {
    for (const variable of [
      'NODE_ENV=production',
      'MODE=passive',
      'DB=postgres://db:5432/shop',
      'TOKEN=',
      'ARGS=key=a',
    ])
      assert.deepEqual(problems(variable, true), []);
  });
});
