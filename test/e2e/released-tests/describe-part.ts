import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ALL_VARIANTS, describeWith, oneIn, program, ROOT, temporaryFolder } from '@coterie/test-support';
import { releasedProject } from '@coterie/test-support/projects/released';
import { previousRelease } from '@coterie/test-support/projects/releases';
import { compiled, overlay, publicTests } from './overlay.js';
import { isUnchanged } from './unchanged.js';

/** The tests of the previous release that have to fail now, each with the wrong result that it demands. */
const DIFFERENCES = JSON.parse(
  readFileSync(join(ROOT, 'test/released/differences.json'), 'utf8'),
) as Readonly<Record<string, Readonly<Record<string, string>> | undefined>>;

interface Report {
  readonly passes: readonly { readonly fullTitle: string }[];
  readonly failures: readonly { readonly fullTitle: string; readonly err: { readonly stack?: string } }[];
}

/**
 * @param prefixes those of the paths of the release's tests
 * @param omitted returns a pattern of the titles that need not run, given the folder with the release's tests and manual
 */
export function describePart(
  part: string,
  prefixes: readonly string[],
  omitted?: (folder: string) => string | undefined,
): void {
  describeWith([program('setpriv')], 'The unchanged tests of the previous release', function () {
    this.timeout(1_200_000);
    const differences = DIFFERENCES[previousRelease.name] ?? {};
    let folder: string;

    before(async () => {
      folder = temporaryFolder('coterie-released-tests-');
      overlay(await releasedProject(), folder);
    });
    after(() => rmSync(folder, { recursive: true, force: true }));

    it(`pass on this build, apart from listed corrections: ${part}`, async () => {
      const all = publicTests(folder).filter((file) => prefixes.some((prefix) => file.startsWith(prefix)));
      const repeated = all.filter((file) => isUnchanged(folder, file));
      // Today's suite runs these too. They still take turns here, because only here all of them load the bundles.
      const picked = oneIn(10, repeated);
      const files = all.filter((file) => !repeated.includes(file) || picked.includes(file));
      const output = join(folder, 'report.json');
      const pattern = ALL_VARIANTS ? undefined : omitted?.(folder);
      const args = [
        ...['--exit', '--timeout', '300000', '--reporter', 'json', '--reporter-option', `output=${output}`],
        // This replaces the flags of .mocharc.json, so that they load the bundles, as users do.
        ...['--node-option', 'enable-source-maps'],
        ...(pattern === undefined ? [] : ['--invert', '--grep', pattern]),
      ];
      const mocha = join(ROOT, 'node_modules/mocha/bin/mocha.js');
      const child = spawn(process.execPath, [mocha, ...args, ...files.map(compiled)], {
        cwd: folder,
        stdio: ['ignore', 'ignore', 'inherit'],
      });
      await once(child, 'exit');
      const { passes, failures } = JSON.parse(readFileSync(output, 'utf8')) as Report;
      rmSync(output);
      const unexpected = failures.filter(({ fullTitle }) => !Object.hasOwn(differences, fullTitle));
      assert.ok(
        unexpected.length === 0,
        unexpected.map(({ fullTitle, err }) => `${fullTitle}\n${err.stack}`).join('\n\n'),
      );
      assert.deepEqual(
        passes.filter(({ fullTitle }) => Object.hasOwn(differences, fullTitle)),
        [],
      );
      assert.ok(passes.length > 0, `none of these has run: ${files.join(' ')}`);
    });
  });
}
