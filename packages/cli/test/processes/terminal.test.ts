import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { describeWith, program } from '@coterie/test-support';
import { Coterie } from '../coterie.js';
import { Project } from '../project.js';

const bin = fileURLToPath(new URL('../../bin/coterie.js', import.meta.url));
const COLOUR = /\u001b\[\d+m/;

describeWith([program('script')], 'On a terminal', function () {
  this.timeout(120_000);
  let project: Project;
  let dev: Coterie;

  before(async () => {
    project = new Project();
    dev = new Coterie(['dev', '--nodes', '1', '--no-demo'], project.folder);
    await dev.says(/stays up/);
  });

  after(async () => {
    dev.child.kill('SIGTERM');
    await dev.code();
    project.remove();
  });

  /** Runs the command on a terminal of its own, types `keys` once it has written `text`, and returns all it has written. */
  async function typed(
    command: string,
    text: RegExp,
    keys: string,
    env: NodeJS.ProcessEnv = {},
  ): Promise<string> {
    // Node.js shows no colours where CI is set, whatever the terminal can do.
    const { COTERIE_RUN_DIR: _, NO_COLOR: __, CI: ___, ...others } = process.env;
    const line = `stty cols 80 rows 24; exec ${process.execPath} ${bin} ${command}`;
    const child = spawn('script', ['-qec', line, '/dev/null'], {
      cwd: project.folder,
      env: { ...others, TERM: 'xterm', ...env },
    });
    let out = '';
    let isTyped = false;
    child.stdout.on('data', (chunk: Buffer) => {
      out += chunk.toString();
      if (isTyped || !text.test(out)) return;
      isTyped = true;
      child.stdin.write(keys);
    });
    const [code] = (await once(child, 'close')) as [number];
    assert.equal(code, 0, out);
    return out;
  }

  for (const [command, text] of [
    ['status --watch', /All is well/],
    ['top', /q quit/],
  ] as const) {
    it(`coterie ${command} takes the whole screen until q, and gives it back`, async () => {
      const out = await typed(command, text, 'q');
      assert.match(out, /^\u001b\[\?1049h/);
      assert.match(out, /\u001b\[\?25h\u001b\[\?1049l$/);
      assert.match(out, COLOUR);
    });
  }

  it('coterie top ends at Ctrl-C, too, and has no colours with NO_COLOR', async () => {
    const out = await typed('top', /q quit/, '\u0003', { NO_COLOR: '1' });
    assert.doesNotMatch(out, COLOUR);
  });

  it('coterie quorum watch and cpg listen print the time in front of each line', async () => {
    const time = /^(\u001b\[\d+m)?[A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d\.\d{3}/m;
    for (const command of ['quorum watch', 'cpg listen chat'])
      assert.match(await typed(command, /ring \d|members/, '\u0003'), time);
  });
});
