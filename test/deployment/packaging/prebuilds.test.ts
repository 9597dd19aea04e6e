import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { accessSync, constants, existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, program, ROOT } from '@coterie/test-support';

/** The newest versions that the binaries of Node.js 20 need too. */
const newest: Readonly<Record<string, string>> = { GLIBC: '2.28', GLIBCXX: '3.4.25' };
const machines: Readonly<Record<string, string>> = { x64: 'X86-64', arm64: 'AArch64' };

const packages = readdirSync(join(ROOT, 'packages')).filter((name) =>
  existsSync(join(ROOT, 'packages', name, 'native')),
);

describeWith([program('readelf')], 'The prebuilt native part', () => {
  it('is there for some packages', () => {
    assert.deepEqual(packages, [
      'contract',
      'create-coterie',
      'ipc-qb',
      'platform',
      'transport-ib',
      'transport-knet',
      'udp-sockets',
    ]);
  });

  for (const [architecture, machine] of Object.entries(machines)) {
    for (const [name, executable] of [
      ['udp-sockets', 'coterie-goodbye'],
      ['contract', 'coterie-keeper'],
    ] as const)
      it(`of ${name} for ${architecture} has an executable ${executable} that needs only an old glibc`, () => {
        const file = join(ROOT, 'packages', name, 'native/prebuilds', `linux-${architecture}`, executable);
        accessSync(file, constants.X_OK);
        const told = execFileSync('readelf', ['--wide', '--file-header', '--version-info', file], {
          encoding: 'utf8',
        });
        assert.match(told, new RegExp(`Machine: .*${machine}$`, 'm'));
        const versions = Array.from(told.matchAll(/\b(GLIBC|GLIBCXX)_([\d.]+)/g));
        assert.notEqual(versions.length, 0);
        for (const [whole, library, version] of versions)
          assert(library === 'GLIBC' && !isNewer(version!, newest[library]!), whole);
      });
  }

  for (const name of packages) {
    const native = join(ROOT, 'packages', name, 'native');
    for (const [architecture, machine] of Object.entries(machines)) {
      const file = join(
        native,
        'prebuilds',
        `linux-${architecture}`,
        name === 'contract' ? 'coterie-keeper' : `${name}.glibc.node`,
      );

      it(`of ${name} for ${architecture} needs no newer libraries than Node.js`, () => {
        const told = execFileSync('readelf', ['--wide', '--file-header', '--version-info', file], {
          encoding: 'utf8',
        });
        assert.match(told, new RegExp(`Machine: .*${machine}$`, 'm'));
        const versions = Array.from(told.matchAll(/\b(GLIBC|GLIBCXX)_([\d.]+)/g));
        assert.notEqual(versions.length, 0);
        const tooNew = versions.filter(([, library, version]) => isNewer(version!, newest[library!]!));
        assert.deepEqual(
          tooNew.map(([whole]) => whole),
          [],
        );
      });

      it(`of ${name} for ${architecture} was built from the current sources (else: npm run build:native)`, () => {
        const hash = execFileSync(process.execPath, [join(ROOT, 'scripts/build/source-hash.mjs'), native], {
          encoding: 'utf8',
        });
        assert(readFileSync(file).includes(`${hash.trim()}\0`));
      });
    }
  }
});

function isNewer(version: string, than: string): boolean {
  return version.localeCompare(than, 'en', { numeric: true }) > 0;
}
