import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, temporaryFolder } from '@coterie/test-support';

const PROJECT = process.env['SCENARIO_PROJECT'] ?? ROOT;
const BASE =
  'totem {\nversion: 2\ncluster_name: shop\ncrypto_cipher: none\n}\nnodelist {\nnode {\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}\n';

describe('config check', function () {
  this.timeout(120_000);
  let folder: string;

  function check(sections: string): string {
    const file = join(folder, 'corosync.conf');
    writeFileSync(file, BASE + sections);
    const args = [
      join(PROJECT, 'packages/cli/bin/coterie.js'),
      'config',
      'check',
      file,
      '--project',
      PROJECT,
    ];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    return `${status} ${stdout}${stderr}`;
  }

  before(() => void (folder = temporaryFolder('coterie-check-')));
  after(() => rmSync(folder, { recursive: true }));

  it('finds what only the code of an engine finds', () => {
    const sam = 'sam {\nprocess {\nname: web\ncommand: true\nafter: typo\n}\n}\n';
    assert.match(check(sam), /^1 .*corosync.conf:16.*COTERIE_E_SAM_ORDER/);
  });

  it('only warns of a log file that this user cannot write', () => {
    const logging = `logging {\nto_logfile: yes\nlogfile: ${folder}/corosync.conf/log\n}\n`;
    assert.match(check(logging), /^0 .*COTERIE_E_LOG_FILE/);
  });
});
