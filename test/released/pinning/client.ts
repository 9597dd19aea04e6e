import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build as bundle } from 'rolldown';
import type { Build } from './build.js';

/** Bundles the client of process groups with the release's own SDK, so that tests can run it without a build. */
export async function pinClient(build: Build, pins: string): Promise<void> {
  const { output } = await bundle({
    cwd: build.root,
    input: build.path('engine-cpg/dist/client/index.js'),
    platform: 'node',
    tsconfig: false,
    write: false,
    output: { minify: true, keepNames: true, codeSplitting: false },
  });
  writeFileSync(join(pins, 'cpg-client.mjs.gz'), gzipSync(output[0].code, { level: 9 }));
}
