import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Clock, Logger, Timers, TransportContext } from '@coterie/sdk';
import { injectedParameters } from '@coterie/sdk/host';
import { validateManifest } from '@coterie/sdk/manifest';
import { plugin } from '@coterie/transport-knet';

describe('the plugin', () => {
  it('agrees with its manifest', () => {
    const file = new URL('../package.json', import.meta.url);
    const { coterie } = JSON.parse(readFileSync(file, 'utf8')) as { coterie: unknown };
    const checked = validateManifest(coterie);
    assert.deepEqual('manifest' in checked && checked.manifest.transports, Object.keys(plugin.transports));
  });

  it('has an injection token for each constructor parameter', () => {
    const tokens = injectedParameters(plugin.transports['knet']!).map((parameter) => parameter?.token);
    assert.deepEqual(tokens, [TransportContext, Logger, Timers, Clock]);
  });
});
