import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseCorosyncConf } from '@coterie/config';
import { cleaned, withoutSecrets } from '../../dist/report/configuration.js';
import { Coterie } from '../coterie.js';

/** Three parts of a key. None of them may be in a report. */
const parts = ['Qx7'.repeat(20), 'Zk4'.repeat(20), 'Wm9'.repeat(20)] as const;
const key = parts.join('');
const secrets = [...parts, 'hunter2hunter2'];

/** Ways to write a key into the section totem that people have found, or may find. */
const spellings: Readonly<Record<string, string>> = {
  'as it should be': `key: ${key}`,
  'with blanks': `\t key \t:   ${key}  `,
  'in capitals': `KEY: ${key}`,
  'with a wrong name': `kye: ${key}`,
  'as the path of the key file': `keyfile: ${key}`,
  'as another setting': `crypto_cipher: ${key}`,
  'with an equals sign': `key = ${key}`,
  'without a sign': `key ${key}`,
  'in several lines': `key: ${parts[0]}\n${parts[1]}\n  ${parts[2]}`,
  'with colons': `key: ${parts.join(':')}\n${parts.join(':')}`,
  'in a comment': `# key: ${key}`,
  'in a section of its own': `key {\n  value: ${key}\n}`,
  'as the name of a section': `${key} {\n}`,
  'before a brace': `key: ${key}{`,
  'behind a brace': `interface { key: ${key}`,
  'with line ends of old Macs': `key: ${key}\r  version: 2`,
  'in a section that is not closed': `}\ntotem {\n  interface {\n  key: ${key}`,
};

function configuration(line: string): string {
  return `totem {\n  version: 2\n  cluster_name: shop\n  ${line}\n}\nsam {\n  process {\n    command: /bin/run --password=hunter2hunter2\n  }\n}\n`;
}

describe('A report', function () {
  this.timeout(120_000);

  for (const [how, line] of Object.entries(spellings)) {
    it(`shows no key that is written ${how}`, () => {
      const text = configuration(line);
      const { text: shown } = withoutSecrets(text, parseCorosyncConf({ file: '', text }).root);
      assert.match(shown, /version: 2/);
      for (const secret of secrets) assert.ok(!shown.includes(secret), shown);
    });
  }

  it('shows no secret that another text quotes', () => {
    const text = configuration('key: a "quoted" secret');
    const found = withoutSecrets(text, parseCorosyncConf({ file: '', text }).root).secrets;
    const quoted = JSON.stringify({
      failed: 'a "quoted" secret',
      command: '/bin/run --password=hunter2hunter2',
    });
    assert.equal(cleaned(quoted, found), '{"failed":"(redacted)","command":"(redacted)"}');
  });

  describe('of a node', () => {
    let folder: string;
    const file = () => join(folder, 'report.tar.gz');
    const report = () =>
      new Coterie(
        ['report', 'report.tar.gz', '-c', 'corosync.conf', '--state-dir', 'state', '--run-dir', folder],
        folder,
      );

    beforeEach(() => {
      folder = mkdtempSync(join(tmpdir(), 'coterie-report-'));
      mkdirSync(join(folder, 'state/history'), { recursive: true });
      writeFileSync(join(folder, 'state/history/1.jsonl'), `{"at":1,"up":1,"kind":"asked","why":"${key}"}\n`);
    });
    afterEach(() => rmSync(folder, { recursive: true }));

    const files = {
      'a valid configuration': configuration(spellings['as it should be']!),
      'all these spellings': Object.values(spellings).map(configuration).join(''),
      'the encoding UTF-16': Buffer.from(`\ufeff${configuration(spellings['as it should be']!)}`, 'utf16le'),
      'the encoding Latin-1': Buffer.from(
        `# \u00e4\n${configuration(spellings['as it should be']!)}`,
        'latin1',
      ),
    };
    for (const [what, text] of Object.entries(files)) {
      it(`has what a bug report needs, and no secret of a file with ${what}`, async () => {
        writeFileSync(join(folder, 'corosync.conf'), text);
        const command = report();
        assert.equal(await command.code(), 0, command.err);
        assert.equal(statSync(file()).mode & 0o077, 0);
        execFileSync('tar', ['-xzf', file(), '-C', folder]);
        const unpacked = join(folder, 'coterie-report');
        const names = readdirSync(unpacked, { recursive: true, encoding: 'utf8' }).sort();
        assert.deepEqual(names, [
          ...['corosync.conf', 'doctor.json', 'histories.json', 'history', 'history/1.jsonl'],
          ...['logs.jsonl', 'status.json', 'versions.json'],
        ]);
        for (const name of names.filter((each) => each !== 'history')) {
          const part = readFileSync(join(unpacked, name), 'utf8');
          assert.ok(part.length > 10, name);
          for (const secret of secrets) assert.ok(!part.includes(secret), `${name}: ${part}`);
        }
        assert.match(readFileSync(join(unpacked, 'doctor.json'), 'utf8'), /"examined"/);
      });
    }

    it('does not replace a file', async () => {
      writeFileSync(file(), 'mine');
      const command = report();
      assert.equal(await command.code(), 1);
      assert.match(command.err, /already exists/);
      assert.equal(readFileSync(file(), 'utf8'), 'mine');
    });
  });
});
