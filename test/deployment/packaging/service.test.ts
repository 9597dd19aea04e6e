import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { machineService, type Service } from '@coterie/cli-kit/internal';
import { ROOT } from '@coterie/test-support';

type Texts = Readonly<Record<string, string>>;

const packaged = (file: string): string => readFileSync(join(ROOT, 'packaging', file), 'utf8');
const UNIT = { '/usr/lib/systemd/system/coterie.service': packaged('coterie.service') };
const DROP_IN = {
  '/usr/lib/systemd/system/corosync.service.d/coterie.conf': packaged('coterie-corosync/coterie.conf'),
};
const OWN: Service = {
  unit: 'coterie.service',
  configuration: '/etc/coterie/corosync.conf',
  stateDir: '/var/lib/coterie',
  runDir: '/run/coterie',
};
const IN_PLACE: Service = {
  unit: 'corosync.service',
  configuration: '/etc/corosync/corosync.conf',
  stateDir: '/var/lib/corosync',
  runDir: '/run/coterie',
};

function find(files: Texts, units: Texts = {}): Service | undefined {
  return machineService({ read: (path) => files[path], show: (unit) => units[unit] });
}

/** As `systemctl show` prints a unit. */
function shown(command: string, state: string, ...more: readonly string[]): string {
  const start = `{ path=${command.split(' ')[0]} ; argv[]=${command} ; ignore_errors=no ; pid=0 }`;
  return [`ExecStart=${start}`, `ActiveState=${state}`, ...more, ''].join('\n');
}

describe("The system's daemon", () => {
  const own = (state: string): string =>
    shown('/usr/sbin/coteried -f -c /etc/coterie/corosync.conf', state, 'StateDirectory=coterie');

  it('is not found on a machine without the packages', () => {
    const units = { 'corosync.service': shown('/usr/sbin/corosync -f', 'active'), 'coterie.service': '' };
    assert.equal(find({}, units), undefined);
  });

  it('has the files of coterie.service', () => assert.deepEqual(find(UNIT), OWN));

  it("has corosync's files under coterie-corosync", () => {
    assert.deepEqual(find({ ...UNIT, ...DROP_IN }), IN_PLACE);
  });

  it('is that of corosync.service, unless coterie.service runs', () => {
    const corosync = shown('/usr/sbin/coteried -f', 'failed', 'StateDirectory=corosync');
    const units = (state: string): Texts => ({ 'corosync.service': corosync, 'coterie.service': own(state) });
    assert.deepEqual(find({}, units('inactive')), IN_PLACE);
    assert.deepEqual(find({}, units('active')), OWN);
  });

  it('follows the overrides of an administrator', () => {
    const command = '/usr/bin/env ./coteried -fc my.conf --state-dir=/srv/state --run-dir /run/my';
    assert.deepEqual(
      find(UNIT, { 'coterie.service': shown(command, 'inactive', 'WorkingDirectory=/opt/my') }),
      {
        unit: 'coterie.service',
        configuration: '/opt/my/my.conf',
        stateDir: '/srv/state',
        runDir: '/run/my',
      },
    );
  });

  it('has the state folder that its configuration names, even one with errors', () => {
    const text = 'system {\n\t# state_dir: /old\n\tstate_dir: /srv/my state \n';
    assert.equal(find({ ...DROP_IN, [IN_PLACE.configuration]: text })?.stateDir, '/srv/my state');
  });

  it("stays in corosync's place until it stops, if coterie-corosync is removed", () => {
    const left = { ...UNIT, '/run/coterie/coteried.pid': '77\n' };
    assert.deepEqual(find({ ...left, '/proc/77/cgroup': '0::/system.slice/corosync.service\n' }), IN_PLACE);
    assert.deepEqual(find(left), OWN);
  });
});
