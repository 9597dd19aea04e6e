import assert from 'node:assert/strict';
import { withOwnAddresses } from '../dist/doctor/addresses.js';
import type { NetworkSettings } from '../dist/doctor/checks.js';

describe('the addresses that the doctor checks', function () {
  this.timeout(20_000);

  it('are those to which the names of this node resolve', async () => {
    // A label of this length is refused without a name server.
    const unknown = `${'x'.repeat(64)}.invalid`;
    const links = ['localhost', '192.0.2.1', unknown].map((address, link) => ({ link, address, port: 0 }));
    const settings = { local: { address: 'localhost', links }, transportSettings: { ipVersion: 'ipv4' } };
    const { local } = await withOwnAddresses(settings as unknown as NetworkSettings);
    assert.equal(local.address, '127.0.0.1');
    assert.deepEqual(
      local.links?.map(({ address }) => address),
      ['127.0.0.1', '192.0.2.1', unknown],
    );
  });
});
