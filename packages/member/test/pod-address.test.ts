import assert from 'node:assert/strict';
import { podAddress } from '../dist/pod-address.js';

const HOSTS = `# Kubernetes-managed hosts file.
127.0.0.1\tlocalhost
::1\tlocalhost ip6-localhost ip6-loopback
10.244.0.5\tshop-1.shop.default.svc.cluster.local\tshop-1
`;

describe('the address of a pod', () => {
  it('is found by each beginning of its full name, in any case', () => {
    for (const name of ['shop-1.shop', 'Shop-1.Shop.default', 'shop-1.shop.default.svc.cluster.local'])
      assert.equal(podAddress(name, HOSTS), '10.244.0.5', name);
  });

  it('is left to the resolver for other names, other hosts and two IP versions', () => {
    const aliases = `${HOSTS}\n# Entries added by HostAliases.\n192.0.2.1\tshop-2.shop\n`;
    for (const name of ['shop-2.shop', 'shop-1.sho', 'shop', 'localhost'])
      assert.equal(podAddress(name, aliases), undefined, name);
    assert.equal(podAddress('shop-1.shop', HOSTS.replace('Kubernetes', 'Puppet')), undefined);
    assert.equal(
      podAddress('shop-1.shop', `${HOSTS}fd00::5\tshop-1.shop.default.svc.cluster.local\n`),
      undefined,
    );
  });
});
