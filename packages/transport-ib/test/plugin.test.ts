import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Clock, Logger, Timers, TransportContext } from '@coterie/sdk';
import { injectedParameters } from '@coterie/sdk/host';
import { validateManifest } from '@coterie/sdk/manifest';
import { IbTransport, plugin } from '@coterie/transport-ib';

describe('the plugin', () => {
  it('agrees with its manifest', () => {
    const file = new URL('../package.json', import.meta.url);
    const { coterie } = JSON.parse(readFileSync(file, 'utf8')) as { coterie: unknown };
    const checked = validateManifest(coterie);
    assert.deepEqual('manifest' in checked && checked.manifest.transports, Object.keys(plugin.transports));
  });

  it('has an injection token for each constructor parameter', () => {
    const tokens = injectedParameters(IbTransport).map((parameter) => parameter?.token);
    assert.deepEqual(tokens, [TransportContext, Logger, Timers, Clock]);
    assert.equal(IbTransport.length, tokens.length);
  });
});
