import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describeWith, program, ROOT } from '@coterie/test-support';

/** The exports of packaging/manual/roff.mjs. */
interface Roff {
  page(name: string, chapter: number, date: string, version: string, parts: readonly string[]): string;
  paragraph(text: string): string;
  entry(term: string, text: string): string;
  literal(text: string): string;
}

describeWith([program('mandoc'), program('groff')], 'The manual', function () {
  this.timeout(60_000);
  let folder: string;
  let pages: string[];

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-manual-'));
    execFileSync(process.execPath, [join(ROOT, 'packaging/manual.mjs'), folder]);
    const manual = join(folder, 'usr/share/man');
    pages = readdirSync(manual, { recursive: true, encoding: 'utf8' })
      .filter((path) => /\.\d$/.test(path))
      .map((path) => join(manual, path));
  });
  after(() => rmSync(folder, { recursive: true }));

  it('has pages without warnings', () => {
    assert.equal(pages.length, 3);
    for (const page of pages) {
      const { stdout, status } = spawnSync('mandoc', ['-Tlint', page], { encoding: 'utf8' });
      assert.deepEqual([stdout, status], ['', 0]);
      const { stderr } = spawnSync('groff', ['-man', '-ww', '-z', page], { encoding: 'utf8' });
      assert.equal(stderr, '');
    }
  });

  it('says of every command what its help says', () => {
    const text = shown(readFileSync(join(folder, 'usr/share/man/man1/coterie.1'), 'utf8'));
    for (const expected of [
      'coterie quorum explain',
      'Explain why this node is quorate or not, and what would change that.',
      '--nodes=<value>',
      'Number of nodes',
      'coterie db set cluster.app.limit 250 --type u8',
      'For status, quorum status, quorum nodes and quorum explain: the node is not quorate.',
    ])
      assert.ok(text.includes(expected), expected);
  });

  it('has the settings, the options and the exit codes', () => {
    const [settings, daemon] = ['man5/coterie.conf.5', 'man8/coteried.8'].map((page) =>
      shown(readFileSync(join(folder, 'usr/share/man', page), 'utf8')),
    ) as [string, string];
    assert.match(settings, /SECTION TOTEM/);
    assert.match(settings, /expected_votes The total number of votes in the cluster\./);
    assert.match(daemon, /--state-dir DIR folder for the data that must survive a restart/);
    assert.match(daemon, /SIGHUP The daemon reopens its log file/);
    assert.match(daemon, /3 The configuration contains errors\./);
  });

  it('prints any text as it is', async () => {
    const roff = (await import(pathToFileURL(join(ROOT, 'packaging/manual/roff.mjs')).href)) as Roff;
    for (const text of [
      '.SH no',
      "'br",
      '\\fBa\\n(.z\\*(xx',
      `"it's" --a ^b ~c \`d`,
      '\\',
      'Grüße, 世界 …',
    ]) {
      const parts = [roff.paragraph(text), roff.entry(text, `x ${text}`), roff.literal(`${text}\n  ${text}`)];
      const page = shown(roff.page('test', 1, '2026-01-01', '1', parts));
      assert.equal(page.split(text).length - 1, 5, `${text}\n${page}`);
    }
  });
});

/** The text of a page in one line. */
function shown(page: string): string {
  const output = execFileSync('mandoc', ['-Tutf8', '-O', 'width=1000'], { input: page, encoding: 'utf8' });
  return output.replace(/.\x08/gu, '').replace(/\s+/g, ' ');
}
