import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errors } from '@coterie/sdk';
import { ROOT, Workshop } from '../author/workshop.js';

interface Release {
  /** For each entry of each package: the names that it exported, separated by spaces. */
  readonly entries: Readonly<Record<string, { readonly values: string; readonly types: string }>>;
  readonly errors: string;
}

/** Taken from a build of 8205474. Never remove a name. */
const release = JSON.parse(readFileSync(join(ROOT, 'test/released/exports.json'), 'utf8')) as Release;
const entries = Object.entries(release.entries);
const names = (list: string): readonly string[] => list.match(/\S+/g) ?? [];

describe('Every package exports what it exported in 8205474', function () {
  this.timeout(120_000);

  it('at run time', async () => {
    const gone: string[] = [];
    for (const [entry, { values }] of entries) {
      for (const name of names(values)) {
        const module = (await import(entry)) as object;
        if (!(name in module)) gone.push(`${entry}: ${name}`);
      }
    }
    assert.deepEqual(gone, []);
  });

  it('as types', () => {
    const workshop = new Workshop();
    try {
      const write = (file: string, text: string) => writeFileSync(join(workshop.folder, file), text);
      entries.forEach(([entry, { types }], i) => {
        const lines = names(types).map((name) => `export type { ${name} } from '${entry}';`);
        write(`${i}.mts`, lines.join('\n'));
      });
      const compilerOptions = { module: 'NodeNext', types: ['node'], skipLibCheck: true, noEmit: true };
      write('tsconfig.json', JSON.stringify({ compilerOptions, include: ['*.mts'] }));
      workshop.run(workshop.folder, 'tsc');
    } finally {
      workshop.remove();
    }
  });

  it("and the SDK's table of errors is frozen: a package declares its new codes itself", () => {
    assert.deepEqual(Object.keys(errors), names(release.errors));
  });
});
