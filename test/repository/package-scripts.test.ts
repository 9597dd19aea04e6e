/* The scripts that upgrade the system packages, on a machine whose folders and programs are in a temporary folder. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ROOT, temporaryFolder } from '@coterie/test-support';

const FLAGS = '-f -c /etc/other.conf --project /opt/*';

describe('An upgrade of the system package', () => {
  let root: string;

  function program(path: string, text: string): void {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  }
  const moved = (source: string): string =>
    readFileSync(join(ROOT, 'packaging/coterie', source), 'utf8').replaceAll(/\/(usr|run)\//g, `${root}$&`);
  const recorded = (name: string): string | undefined =>
    existsSync(join(root, name)) ? readFileSync(join(root, name), 'utf8').trim() : undefined;

  beforeEach(() => {
    root = temporaryFolder('coterie-upgrade-');
    mkdirSync(join(root, 'run/systemd/system'), { recursive: true });
    program('usr/lib/coterie/may-restart', moved('files/usr/lib/coterie/may-restart'));
    program('bin/deb-systemd-helper', 'exit 0');
    program('bin/deb-systemd-invoke', `echo "$*" >${root}/invoked`);
  });
  afterEach(() => rmSync(root, { recursive: true }));

  const formats = {
    deb: { script: 'deb/postinst', args: ['configure', '0.1.11'] },
    rpm: { script: 'rpm/post', args: ['2'] },
  };
  const restarts = {
    deb: () => recorded('invoked') === 'try-restart coterie.service',
    rpm: () => recorded('run/systemd/system/coterie.service.d/hold-during-upgrade.conf') === undefined,
  };

  for (const format of ['deb', 'rpm'] as const)
    for (const [title, isRunning, isValid] of [
      ['restarts a daemon whose configuration the new release accepts', true, true],
      ['leaves a daemon running whose configuration the new release refuses', true, false],
      ['does not check the configuration of a daemon that is down', false, false],
    ] as const)
      it(`as ${format} ${title}`, () => {
        program('usr/sbin/coteried', `echo "$*" >${root}/checked; exit ${isValid ? 0 : 1}`);
        program(
          'bin/systemctl',
          `case "$*" in
            *MainPID*coterie.service) echo ${isRunning ? process.pid : 0} ;;
            *ExecStart*) echo 'ExecStart={ path=/usr/sbin/coteried ; argv[]=/usr/sbin/coteried ${FLAGS} ; ignore_errors=no }' ;;
          esac`,
        );
        const { script, args } = formats[format];
        program('script', moved(script));
        const env = { PATH: `${root}/bin:/usr/bin:/bin` };
        const { status, stderr } = spawnSync(join(root, 'script'), args, { env, encoding: 'utf8' });
        const isHeld = isRunning && !isValid;
        assert.deepEqual(
          [status, restarts[format](), stderr.includes('was not restarted'), recorded('checked')],
          [0, !isHeld, isHeld, isRunning ? `-t ${FLAGS}` : undefined],
        );
      });
});
