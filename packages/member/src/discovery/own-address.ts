import { isIP } from 'node:net';
import { networkInterfaces, type NetworkInterfaceInfo } from 'node:os';

/** The address of this host among those behind the name. */
export function listedAddress(found: readonly string[]): string | undefined {
  const own = interfaces().map(({ address }) => address);
  return preferred(found.filter((address) => own.includes(address)));
}

/**
 * The address with which this host will appear behind the name, which caches hide for up to 30 s on Kubernetes. Returns
 * undefined if the name has none yet, or the host has several to choose from.
 */
export function expectedAddress(found: readonly string[]): string | undefined {
  const family = isIP(preferred(found) ?? '');
  const own = interfaces().filter((each) => !each.internal && !each.scopeid && isIP(each.address) === family);
  return own.length === 1 ? own[0]!.address : undefined;
}

/** All replicas of a network with both families choose the same one. */
function preferred(addresses: readonly string[]): string | undefined {
  return addresses.find((address) => isIP(address) === 4) ?? addresses[0];
}

function interfaces(): readonly NetworkInterfaceInfo[] {
  return Object.values(networkInterfaces()).flatMap((each) => each ?? []);
}
