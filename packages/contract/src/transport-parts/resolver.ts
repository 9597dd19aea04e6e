import { isIP } from 'node:net';
import { type HostNames, hostNames, type IpVersion } from './host-names.js';
import { families, type Family, type Resolve } from './resolve.js';

/** Milliseconds for which a lookup of the own name is waited for. */
const LOOKUP_TIMEOUT_MS = 3000;

/**
 * Chooses the addresses of the nodes on one link. Like corosync, it uses the first address of the link's family that
 * the system's resolver returns.
 */
export class Resolver {
  /** The answers that were used last, by name. */
  private readonly used = new Map<string, readonly string[]>();
  private readonly chosen = new Map<string, string>();

  constructor(
    private readonly version: IpVersion,
    private readonly names: HostNames = hostNames,
  ) {}

  /**
   * Resolves a host name for an `AddressBook`. A name keeps its chosen address for as long as the results include that
   * address, because round-robin DNS returns them in a different order each time.
   */
  readonly resolve: Resolve = async (name, family) => {
    const found = this.unused(name) ?? (await this.names.lookUp(name, this.version).addresses);
    this.used.set(name, found);
    const alike = found.filter((address) => isIP(address) === family);
    const address = alike.find((each) => each === this.chosen.get(name)) ?? alike[0];
    if (address === undefined) throw new Error(`it has only ${found.join(', ')}`);
    this.chosen.set(name, address);
    return address;
  };

  /**
   * Resolves this node's address, which determines the address family of the link. If the system's resolver is slow,
   * the promise rejects after a few seconds, and a later call receives the result.
   */
  async own(name: string): Promise<{ address: string; family: Family }> {
    const found = isIP(name) === 0 ? (this.unused(name) ?? (await this.promptly(name))) : [name];
    this.used.set(name, found);
    for (const family of families[this.version]) {
      const address = found.find((each) => isIP(each) === family);
      if (address !== undefined) return { address, family };
    }
    throw new Error('it is of the other IP version');
  }

  /** An answer that has arrived for another caller, or after this one gave up. */
  private unused(name: string): readonly string[] | undefined {
    const last = this.names.last(name, this.version);
    return last === this.used.get(name) ? undefined : last;
  }

  private promptly(name: string): Promise<readonly string[]> {
    const { addresses, began } = this.names.lookUp(name, this.version);
    return new Promise((resolve, reject) => {
      const left = Math.max(0, began + LOOKUP_TIMEOUT_MS - performance.now());
      const timer = setTimeout(() => reject(new Error('the resolver has not answered yet')), left);
      void addresses.then(resolve, reject).finally(() => clearTimeout(timer));
    });
  }
}
