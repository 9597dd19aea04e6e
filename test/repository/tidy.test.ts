import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { basename, join, normalize } from 'node:path';
import { ROOT } from '@coterie/test-support';
import { files, text } from '@coterie/test-support/sources';

describe('The repository', function () {
  this.timeout(60_000);

  it('runs every test, and skips only those that this machine cannot run', () => {
    const marks = /\b(?:describe|it|context|suite|test)\.(?:only|skip)\b|\bthis\.skip\(/;
    const marked = files(/\.ts$/).filter((path) => marks.test(text(path)));
    // These skip tests with unmet needs, and the scenarios after a failed one.
    assert.deepEqual(marked, ['test/support/cluster/describe-trials.ts', 'test/support/needs.ts']);
  });

  it('has a README for every package', () => {
    const silent = files(/^(packages|examples)\/[^/]+\/package\.json$/)
      .map((path) => join(path, '..', 'README.md'))
      .filter((path) => !existsSync(join(ROOT, path)));
    assert.deepEqual(silent, []);
  });

  it("packs the schema of each plugin's settings", () => {
    type Package = { files?: string[]; coterie?: { config?: string } };
    const unpacked = files(/^(packages|examples)\/[^/]+\/package\.json$/).filter((path) => {
      const { files: packed, coterie: { config } = {} } = JSON.parse(text(path)) as Package;
      // npm packs everything if a package has no list.
      return config !== undefined && packed !== undefined && !packed.includes(normalize(config));
    });
    assert.deepEqual(unpacked, [], 'add the file that "coterie.config" names to "files"');
  });

  it('has every package in the build', () => {
    const built = (JSON.parse(text('tsconfig.json')) as { references: { path: string }[] }).references;
    const paths = new Set(built.map(({ path }) => path));
    const forgotten = files(/^((packages|examples)\/[^/]+(\/test)?|test(\/support)?)\/tsconfig\.json$/)
      .map((path) => join(path, '..'))
      .filter((path) => !paths.has(path));
    assert.deepEqual(forgotten, []);
  });

  it('has no packages that depend on each other, directly or through others', () => {
    type Manifest = { name: string } & Record<string, object>;
    const needs = new Map(
      files(/^packages\/[^/]+\/package\.json$/).map((path) => {
        const json = JSON.parse(text(path)) as Manifest;
        const lists = Object.keys(json).filter((key) => /^(dev|peer|optional)?dependencies$/i.test(key));
        return [json.name, lists.flatMap((key) => Object.keys(json[key]!))];
      }),
    );
    const inCycle = [...needs.keys()].filter((name) => {
      const reached = new Set(needs.get(name));
      for (const other of reached) needs.get(other)?.forEach((next) => reached.add(next));
      return reached.has(name);
    });
    assert.deepEqual(needs.get('@coterie/sdk'), ['@coterie/contract', '@coterie/define']);
    assert.deepEqual(inCycle, []);
  });

  it('has lock files without the addresses of registries', () => {
    for (const lock of files(/(^|\/)package-lock\.json$/)) {
      const fetched = text(lock)
        .split('\n')
        .filter((line) =>
          /"resolved": "(?!packages\/|examples\/|test\/support"|scripts"|docs\/tools")/.test(line),
        );
      assert.deepEqual(fetched, [], lock);
    }
  });

  it('keeps what the packages need where an installation by git URL finds it', () => {
    const { packages } = JSON.parse(text('package-lock.json')) as {
      packages: Record<string, { dev?: boolean }>;
    };
    const nested = Object.entries(packages).filter(
      ([path, { dev }]) => /^packages\/[^/]+\/node_modules\//.test(path) && !dev,
    );
    assert.deepEqual(
      nested.map(([path]) => path),
      [],
      'add the same range to the devDependencies of the root, so that npm installs it there',
    );
  });

  it('names its test files so that they run', () => {
    const lost = files(/^((packages|examples)\/[^/]+\/test|test)\/.*\.ts$/).filter(
      (path) => !/\.(test|guest)\.ts$/.test(path) && /^describe(With)?\(/m.test(text(path)),
    );
    assert.deepEqual(lost, []);
    const forGuest = files(/\.guest\.ts$/).map((path) => basename(path, '.guest.ts'));
    const starter = text('scripts/test/infiniband.mjs');
    assert.deepEqual(
      forGuest.filter((name) => !new RegExp(`'${name}[' ]`).test(starter)),
      [],
    );
  });
});
