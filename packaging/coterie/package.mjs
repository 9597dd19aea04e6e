import { execFileSync } from 'node:child_process';
import { copyFileSync, cpSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { shippedDocuments } from '../../scripts/build/documents.mjs';
import { progress } from '../progress.mjs';
import { installation } from './installation.mjs';

const packaging = join(import.meta.dirname, '..');
const CONFIGURATION = '/etc/coterie/corosync.conf';
const PLUGINS = '/etc/coterie/plugins';

/** @type {import('../build.mjs').Package} */
export default {
  name: 'coterie',
  summary: 'cluster engine that works with corosync',
  description: `
Coterie lets programs on several machines act as one: every program receives
the same messages in the same order, knows which machines are there, and
knows whether its part of the cluster may act.

It is the Corosync Cluster Engine rebuilt in TypeScript. Nodes of both kinds
work in one cluster.`,
  anyArchitecture: false,
  deb: {
    Depends: 'nodejs (>= 20.19) | coterie-node, libc6 (>= 2.28), libstdc++6, libgcc-s1',
    // Programs that use corosync's C libraries connect through it.
    Recommends: 'libqb100',
    Suggests: 'npm, librdmacm1, ibverbs-providers, iproute2, iputils-arping',
  },
  rpm: {
    // Fedora gives nodejs the epoch 1, and without it any version would do.
    Requires: '(nodejs >= 1:20.19 or coterie-node)',
    Recommends: 'libqb',
  },
  configuration: [CONFIGURATION, `${PLUGINS}/package.json`],
  install(folder, { architecture }) {
    const project = join(folder, 'usr/lib/coterie');
    cpSync(installation({ plugins: PLUGINS }), project, { recursive: true, verbatimSymlinks: true });
    keepNativePartsFor(`linux-${architecture}`, project);

    cpSync(join(import.meta.dirname, 'files'), folder, { recursive: true });
    place(join(packaging, '../packages/engine-sam/bin/with-address'), join(project, 'with-address'));
    // Messages cite these pages by their paths below this folder.
    for (const path of shippedDocuments())
      place(join(packaging, '..', path), join(folder, 'usr/share/doc/coterie', path));
    place(join(packaging, 'coterie.service'), join(folder, 'usr/lib/systemd/system/coterie.service'));
    progress('writing the manual and the shell completion');
    execFileSync(process.execPath, [join(packaging, 'manual.mjs'), folder], { stdio: 'inherit' });
  },
};

function keepNativePartsFor(platform, project) {
  const packages = join(project, 'node_modules');
  const scoped = readdirSync(join(packages, '@coterie')).map((name) => `@coterie/${name}`);
  for (const name of [...scoped, 'create-coterie']) {
    const prebuilds = join(packages, name, 'native/prebuilds');
    if (!existsSync(prebuilds)) continue;
    for (const other of readdirSync(prebuilds))
      if (other !== platform) rmSync(join(prebuilds, other), { recursive: true });
    if (readdirSync(prebuilds).length === 0)
      console.error(`${name} has no native part for ${platform}: the daemon will run without it.`);
  }
  const level = join(project, 'node_modules/classic-level');
  for (const other of readdirSync(join(level, 'prebuilds')))
    if (other !== platform) rmSync(join(level, 'prebuilds', other), { recursive: true });
  rmSync(join(level, 'prebuilds', platform, 'classic-level.musl.node'), { force: true });
}

function place(file, target) {
  mkdirSync(dirname(target), { recursive: true });
  copyFileSync(file, target);
}
