import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { readHost } from '@coterie/config';
import { describeWith, file, until } from '@coterie/test-support';
import { accountOf, processName } from '../dist/processes/accounts.js';

describe('the accounts of this machine', () => {
  const folder = mkdtempSync(join(tmpdir(), 'coterie-accounts-'));
  const path = process.env['PATH'];
  /** Stands in for the C library and whatever directory service it asks. */
  const directory = (script: string): void => {
    writeFileSync(join(folder, 'getent'), `#!/bin/sh\n${script}\n`);
    chmodSync(join(folder, 'getent'), 0o755);
  };

  before(() => (process.env['PATH'] = `${folder}${delimiter}${path}`));
  after(() => {
    process.env['PATH'] = path;
    rmSync(folder, { recursive: true });
  });

  it('are looked up while the ring continues', async () => {
    const goes = join(folder, 'on');
    directory(`n=0; until [ -e ${goes} ]; do n=$((n + 1)); [ $n -lt 400 ] || exit 2; sleep 0.05; done
      echo "$3:x:77:78:::"`);
    const host = readHost({ hosts: [], users: ['ann'], groups: ['staff'] });
    setImmediate(() => writeFileSync(goes, ''));
    const { users, groups } = await host;
    assert.deepEqual([users?.get('ann'), groups?.get('staff')], [77, 77]);
  });

  it('are waited for but once, and not for long, where a program is to run as a user', async () => {
    directory('echo "$3:x:77:78:::"');
    // On a busy machine, a lookup may time out.
    await until(() => accountOf('bob') !== undefined);
    assert.deepEqual(accountOf('bob'), { uid: 77, gid: 78, name: 'bob', home: '' });
    // Whoever waits for this answer gets it.
    directory('sleep 10 >/dev/null 2>&1; echo "$3:x:99:99:::"');
    assert.deepEqual(accountOf('bob'), { uid: 77, gid: 78, name: 'bob', home: '' });
    assert.equal(accountOf('cyd'), undefined);
  });
});

describeWith([file('/proc/self/comm')], 'the name of a process', () => {
  it('is node for every version of Node.js', () => assert.equal(processName(process.pid), 'node'));
});
