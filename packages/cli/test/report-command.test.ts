import assert from 'node:assert/strict';
import processes from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pretending } from '@coterie/test-support/pretend';
import { Config } from '@oclif/core';

const SECRET = 'made-up-password-17';

describe('coterie report', () => {
  const pretend = pretending();
  let config: Config;
  let folder: string;
  /** The other commands that were started with a timeout. */
  let commands: string[];
  let workFolder: string;
  const at = (name: string): string => join(folder, name);

  before(async () => (config = await Config.load(import.meta.dirname)));
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  /** Returns the files of the archive. No process is started: each other command prints `output`, and tar writes JSON. */
  async function reported(output: string | Error, file = at('report')): Promise<Record<string, string>> {
    commands = [];
    function execFile(program: string, args: string[], ...more: unknown[]): void {
      if (program === 'tar') {
        const root = join((workFolder = args[3]!), args[4]!);
        const names = readdirSync(root).filter((name) => name !== 'history');
        const files = names.map((name) => [name, readFileSync(join(root, name), 'utf8')]);
        writeFileSync(args[1]!, JSON.stringify(Object.fromEntries(files)));
      } else if ((more[0] as { timeout: number }).timeout > 0) commands.push(args[1]!);
      const failure = program !== 'tar' && output instanceof Error ? output : null;
      (more.at(-1) as (error: Error | null, result: object) => void)(failure, { stdout: output });
    }
    pretend(processes, { execFile });
    // The module takes `execFile` when it is evaluated.
    const { default: Report } = await import(`../dist/commands/report.js?${randomUUID()}`);
    const argv = [file, '-c', at('conf'), '--run-dir', folder, '--state-dir', folder];
    await Object.assign(new Report(argv, config), { log: () => undefined }).run();
    return JSON.parse(readFileSync(file, 'utf8'));
  }

  for (const [form, bytes] of Object.entries({
    'UTF-8': (text: string) => text,
    'UTF-16': (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le'),
    'a line with a NUL': (text: string) => text.replace('up-', 'up\0-'),
  }))
    it(`removes a secret in ${form} from every part, and keeps the archive private`, async () => {
      writeFileSync(at('conf'), bytes(`shop {\npassword: ${SECRET}\n}\ntotem {\ntoken: 3000\n}\n`));
      const files = await reported(`before ${SECRET} after`);
      assert.match(files['corosync.conf']!, /token: 3000/);
      assert.match(files['logs.jsonl']!, /^before .* after$/);
      assert.deepEqual(
        [JSON.stringify(files).includes(SECRET), statSync(at('report')).mode & 0o777],
        [false, 0o600],
      );
    });

  it('keeps the output of a command that fails, or else its error, without the secrets', async () => {
    writeFileSync(at('conf'), `shop {\npassword: ${SECRET}\n}\n`);
    const failed = await reported(Object.assign(new Error('exit 1'), { stdout: 'a problem' }));
    assert.deepEqual(
      [failed['status.json'], commands],
      ['a problem', ['status', 'history', 'logs', 'doctor']],
    );
    const silent = (await reported(new Error(`cannot start ${SECRET}`), at('second')))['status.json']!;
    assert.deepEqual([silent.startsWith('cannot start '), silent.includes(SECRET)], [true, false]);
  });

  it('leaves no copy of its parts behind, even if it cannot write the archive', async () => {
    await assert.rejects(reported('', at('missing/report')), (error: Error) => {
      assert.match(error.message, /cannot write .*ENOENT/);
      return error.cause instanceof Error;
    });
    assert.equal(existsSync(workFolder), false);
  });

  it('keeps only the line and the code of a problem of the configuration, which may be unreadable', async () => {
    const problems = [
      ['conf:12: error: "key\\" [COTERIE_E_CONFIG_SYNTAX]', 'conf:12: error [COTERIE_E_CONFIG_SYNTAX]'],
      ['a "conf": warning: key [COTERIE_W_CONFIG_KEY]', 'a "conf": warning [COTERIE_W_CONFIG_KEY]'],
      ['a: error: b [COTERIE_E_OTHER]', 'a: error: b [COTERIE_E_OTHER]'],
    ];
    const [given, kept] = [0, 1].map((side) => problems.map((each) => ({ what: each[side] })));
    const files = await reported(JSON.stringify(given));
    assert.deepEqual(JSON.parse(files['doctor.json']!), kept);
    assert.match(files['corosync.conf']!, /^cannot be read/);
  });
});
