import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeWith, program, ROOT } from '@coterie/test-support';

const unit = readFileSync(join(ROOT, 'packaging/coterie.service'), 'utf8');
/** The exposure that `systemd-analyze security` finds, times ten. It may only become less. */
const EXPOSURE = 60;

describe('The unit of the packages', () => {
  it('has the settings of the unit that "generate daemon" writes', () => {
    const own = /^(Also|Description|Documentation|ExecStart|ExecReload|ReadWritePaths|WorkingDirectory)=/;
    const settings = (text: string): string[] =>
      text.split('\n').filter((line) => /^\w+=/.test(line) && !own.test(line));
    const template = readFileSync(join(ROOT, 'templates/daemon/__name__.service'), 'utf8');
    assert.deepEqual(settings(unit), settings(template));
  });

  it("lets the daemon lock its code, and outlive a child that is killed for memory, also in corosync's place", () => {
    for (const text of [unit, readFileSync(join(ROOT, 'packaging/coterie-corosync/coterie.conf'), 'utf8')])
      for (const setting of [/^LimitMEMLOCK=infinity$/m, /^OOMPolicy=continue$/m])
        assert.match(text, setting);
  });
});

describeWith([program('systemd-analyze')], 'systemd', function () {
  this.timeout(60_000);
  let folder: string;
  let path: string;

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-unit-'));
    path = join(folder, 'coterie.service');
    // The program is not installed here.
    writeFileSync(path, unit.replaceAll('/usr/sbin/coteried', '/bin/true'));
  });
  after(() => rmSync(folder, { recursive: true }));

  function analyze(...args: string[]): { status: number | null; output: string } {
    const { status, stdout, stderr } = spawnSync('systemd-analyze', args, { encoding: 'utf8' });
    return { status, output: stdout + stderr };
  }

  it('accepts the unit', () => {
    assert.deepEqual(analyze('verify', '--man=no', path), { status: 0, output: '' });
  });

  it("accepts the drop-in for corosync's unit", () => {
    const dropIn = readFileSync(join(ROOT, 'packaging/coterie-corosync/coterie.conf'), 'utf8');
    const both = join(folder, 'both.service');
    writeFileSync(both, `[Service]\nType=notify\n${dropIn.replaceAll('/usr/sbin/coteried', '/bin/true')}`);
    assert.deepEqual(analyze('verify', '--man=no', both), { status: 0, output: '' });
  });

  it('finds the unit no more exposed than it was', () => {
    const { status, output } = analyze('security', '--offline=true', `--threshold=${EXPOSURE}`, path);
    assert.equal(status, 0, output);
  });
});
