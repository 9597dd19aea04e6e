import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPort, killAll, launch, temporaryFolder, until } from '@coterie/test-support';
import type { Build } from './build.js';

/** More than three nodes have. */
const VOTES = 6;

/** Runs the daemon of a build until it has formed a ring, and stops it. */
export async function writeDaemonState(build: Build, stateDir: string): Promise<void> {
  const folder = temporaryFolder('coterie-pin-');
  const [file, log] = [join(folder, 'corosync.conf'), join(folder, 'log')];
  const sections = {
    totem: `version: 2\ncluster_name: pinned\ntransport: udpu\ncrypto_cipher: none\ncrypto_hash: none\ninterface {\nmcastport: ${await freeUdpPort()}\n}`,
    nodelist: `node {\nname: one\nring0_addr: 127.0.0.1\nnodeid: 1\nquorum_votes: ${VOTES}\n}`,
    quorum: 'provider: corosync_votequorum\nexpected_votes_tracking: 1',
    logging: 'to_stderr: yes\nto_syslog: no',
  };
  const text = Object.entries(sections).map(([name, lines]) => `${name} {\n${lines}\n}\n`);
  writeFileSync(file, text.join(''));
  const places = ['-c', file, '--run-dir', join(folder, 'run'), '--state-dir', stateDir, '--node', '1'];
  const command = [process.execPath, build.path('core/bin/coteried.js'), '-f', ...places] as const;
  const daemon = launch([...command], { cwd: build.root, log });
  try {
    const logged = (): string => readFileSync(log, 'utf8');
    await until(() => /ready/.test(logged()), logged, 60_000);
    daemon.kill('SIGTERM');
    await once(daemon, 'exit');
  } finally {
    await killAll([daemon]);
  }
}
