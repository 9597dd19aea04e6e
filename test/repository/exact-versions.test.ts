import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { files, text } from '@coterie/test-support/sources';

/** The libraries whose internals the project uses, and where. Even a patch release of them may change those. */
const LIBRARIES = {
  '@oclif/core': 'scripts/build/oclif.mjs',
  'prom-client': 'packages/metrics/src/exposition.ts',
};

const LISTS = ['dependencies', 'devDependencies', 'peerDependencies', 'optionalDependencies'] as const;
type Manifest = { version?: string } & { [List in (typeof LISTS)[number]]?: Record<string, string> };

describe('The manifests and the lock file', () => {
  for (const [library, user] of Object.entries(LIBRARIES))
    it(`name one exact version of ${library}, because ${user} relies on its internals`, () => {
      const { packages } = JSON.parse(text('package-lock.json')) as { packages: Record<string, Manifest> };
      const manifests = [
        ...files(/^(?!templates\/)(.*\/)?package\.json$/).map((path) => JSON.parse(text(path)) as Manifest),
        ...Object.values(packages),
      ];
      const ranges = manifests.flatMap((each) => LISTS.flatMap((list) => each[list]?.[library] ?? []));
      assert.deepEqual([...new Set(ranges)], [packages[`node_modules/${library}`]?.version]);
    });

  it('accept no earlier release of our own packages, which would be refused at run time', () => {
    const { version } = JSON.parse(text('package.json')) as Manifest;
    const { packages } = JSON.parse(text('package-lock.json')) as { packages: Record<string, Manifest> };
    const outdated = files(/^packages\/[^/]+\/package\.json$/).flatMap((path) =>
      [JSON.parse(text(path)) as Manifest, packages[dirname(path)]!]
        .flatMap((manifest) => LISTS.flatMap((list) => Object.entries(manifest[list] ?? {})))
        .filter(([name, range]) => name.startsWith('@coterie/') && range.replace(/^\^/, '') !== version)
        .map(([name, range]) => `${path}: ${name} ${range}`),
    );
    assert.deepEqual(outdated, []);
  });
});
