import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { injectedParameters } from '@coterie/sdk/host';
import { validateManifest } from '@coterie/sdk/manifest';
import { plugin } from '@coterie/metrics';

describe('the plugin', () => {
  it('agrees with its manifest', () => {
    const file = new URL('../package.json', import.meta.url);
    const { coterie } = JSON.parse(readFileSync(file, 'utf8')) as { coterie: unknown };
    const checked = validateManifest(coterie);
    assert.ok('manifest' in checked, JSON.stringify(checked));
    assert.equal(checked.manifest.kind, 'ipc');
    const [type] = plugin.frontEnds;
    assert.equal(injectedParameters(type!).length, type!.length);
  });

  it('does not load prom-client before it is needed', () => {
    const entry = new URL('../dist/plugin.js', import.meta.url).href;
    const program = `
      import { createRequire } from 'node:module';
      await import(${JSON.stringify(entry)});
      console.log(Object.keys(createRequire(import.meta.url).cache).filter((path) => /prom-client/.test(path)).length);
      createRequire(${JSON.stringify(entry)})('prom-client');
      console.log(Object.keys(createRequire(import.meta.url).cache).some((path) => /prom-client/.test(path)));`;
    const said = execFileSync(process.execPath, ['--input-type=module', '-e', program], { encoding: 'utf8' });
    assert.equal(said, '0\ntrue\n');
  });
});
