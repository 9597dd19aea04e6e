import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '@coterie/test-support';
import type { System } from './system.js';

/** The file that comes with the package. */
export const CONFIGURATION = '/etc/coterie/corosync.conf';

/** Waits until the daemon has told systemd that it is ready, and asks it for the state of the cluster. */
export async function isReady(system: System): Promise<void> {
  const unit = (): string => system.attempt('systemctl', 'status', '--no-pager', 'coterie');
  await until(() => /Active: active \(running\)/.test(unit()), unit, 60_000);
  assert.equal(system.run('systemctl', 'show', '--property=Type', 'coterie'), 'Type=notify\n');
  assert.match(
    system.run('coterie', 'status'),
    /^All is well\.\n\nRing 1\.\w+ of cluster coterie: 1 of 1 nodes/,
  );
}

export function mainProcess(system: System, unit = 'coterie'): string {
  return system.run('systemctl', 'show', '--property=MainPID', '--value', unit).trim();
}

/** `systemctl reload` fails for a file with errors, and applies a good one without a restart. */
export async function reloads(system: System, unit: string, configuration: string): Promise<void> {
  const file = join(system.folder, configuration);
  const original = readFileSync(file, 'utf8');
  const before = mainProcess(system, unit);
  try {
    writeFileSync(file, `${original}totem {\n`);
    assert.throws(() => system.run('systemctl', 'reload', unit));
    writeFileSync(file, original.replace('totem {', 'totem {\n  token: 7654'));
    system.run('systemctl', 'reload', unit);
    const token = (): string => system.attempt('coterie', 'db', 'get', 'totem.token');
    await until(() => token().includes('7654'), token, 60_000);
    assert.equal(mainProcess(system, unit), before);
  } finally {
    writeFileSync(file, original);
  }
}
