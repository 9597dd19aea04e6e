import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { ClientRouter, Clock, Database, Logger, Timers } from '@coterie/sdk';
import { injectedParameters } from '@coterie/sdk/host';
import { validateManifest } from '@coterie/sdk/manifest';
import { plugin } from '@coterie/ipc-qb';

describe('the plugin', () => {
  it('agrees with its manifest', () => {
    const file = new URL('../package.json', import.meta.url);
    const { coterie } = JSON.parse(readFileSync(file, 'utf8')) as { coterie: unknown };
    const checked = validateManifest(coterie);
    assert.ok('manifest' in checked, JSON.stringify(checked));
    assert.equal(checked.manifest.kind, 'ipc');
    assert.equal(plugin.frontEnds.length, 1);
  });

  it('has an injection token for each constructor parameter', () => {
    const [type] = plugin.frontEnds;
    const tokens = injectedParameters(type!).map((parameter) => parameter?.token);
    assert.deepEqual(tokens, [ClientRouter, Database, Logger, Clock, Timers]);
    assert.equal(type!.length, tokens.length);
    const ofCredentials = injectedParameters(plugin.provides[0]!.useClass);
    assert.deepEqual(
      ofCredentials.map((parameter) => parameter?.token),
      [Logger],
    );
  });
});
