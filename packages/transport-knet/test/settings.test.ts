import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { declarationsOf, loadConfiguration, type Settings } from '@coterie/config';
import { validateManifest } from '@coterie/sdk/manifest';
import { Pings } from '../dist/pings.js';
import { settingsOf } from '../dist/settings.js';

function load(totem: Settings) {
  const json = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as {
    coterie: unknown;
  };
  const checked = validateManifest(json.coterie);
  assert.ok('manifest' in checked);
  const node = { nodeid: 1, name: 'one', ring0_addr: '10.0.0.1', ring1_addr: '10.0.1.1' };
  const { configuration } = loadConfiguration({
    file: 'test',
    sections: { totem: { version: 2, ...totem }, nodelist: { node: [node] } },
    host: { hostname: 'one', addresses: [] },
    ...declarationsOf({ found: [{ manifest: checked.manifest, schema: undefined }] }),
  });
  assert.ok(configuration);
  return settingsOf(configuration.transportSettings);
}

describe('the settings of knet', () => {
  it('have the defaults of corosync', () => {
    const settings = load({ knet_pmtud_interval: 0 });
    const link = { priority: 1, pingInterval: 750, pingTimeout: 1500, pingPrecision: 2048, pongCount: 2 };
    assert.deepEqual(settings, {
      ...{ cipher: 'none', hash: 'none', linkMode: 'passive', mtu: 0, mtuInterval: 30_000 },
      compression: { model: 'none', threshold: 100, level: 0 },
      links: [
        { link: 0, port: 5405, ...link },
        { link: 1, port: 5406, ...link },
      ],
    });
  });

  it('follow each key', () => {
    const settings = load({
      ...{
        token: 1001,
        link_mode: 'rr',
        knet_mtu: 900,
        knet_pmtud_interval: 4,
        secauth: 'on',
        key: 'k'.repeat(130),
      },
      ...{ knet_compression_model: 'zlib', knet_compression_threshold: 50, knet_compression_level: 6 },
      interface: [
        { linknumber: 0, knet_pong_count: 3, knet_link_priority: 7, knet_ping_precision: 10 },
        { linknumber: 1, knet_ping_interval: 40, knet_ping_timeout: 90, mcastport: 7000 },
      ],
    });
    const derived = { pingInterval: 166, solePingInterval: 750, pingTimeout: 333 };
    const explicit = { pingInterval: 40, pingTimeout: 90 };
    assert.deepEqual(settings, {
      ...{ cipher: 'aes256', hash: 'sha256', linkMode: 'rr', mtu: 900, mtuInterval: 4000 },
      compression: { model: 'zlib', threshold: 50, level: 6 },
      links: [
        { link: 0, port: 5405, priority: 7, pingPrecision: 10, pongCount: 3, ...derived },
        { link: 1, port: 7000, priority: 1, pingPrecision: 2048, pongCount: 2, ...explicit },
      ],
    });
  });

  it('ping the only link to a member every 750 ms, unless it is down or an answer is late', () => {
    const pings = new Pings(load({ token: 400 }).links[0]!);
    pings.sent(0);
    assert.equal(pings.due(true), 100);
    pings.up = true;
    assert.deepEqual([pings.due(true), pings.due(false)], [750, 100]);
    pings.judge(30, true);
    assert.equal(pings.due(true), 25);
  });
});
