import type { NetworkSettings } from './checks.js';

/** Replaces the names of this node by the addresses that its daemon would use. A name that does not resolve stays. */
export async function withOwnAddresses<Settings extends NetworkSettings>(
  settings: Settings,
): Promise<Settings> {
  const { Resolver } = await import('@coterie/sdk/transport');
  const { local, transportSettings } = settings;
  const resolve = (name: string): Promise<string> =>
    new Resolver(transportSettings.ipVersion).own(name).then(
      ({ address }) => address,
      () => name,
    );
  const [address, links] = await Promise.all([
    resolve(local.address),
    local.links &&
      Promise.all(local.links.map(async (end) => ({ ...end, address: await resolve(end.address) }))),
  ]);
  return { ...settings, local: { ...local, address, ...(links && { links }) } };
}
