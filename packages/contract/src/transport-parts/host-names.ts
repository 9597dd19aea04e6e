import type { TotemTransportSettings } from '../ports/transport.js';
import { getaddrinfo, type GetAddrInfo } from './lookup-process.js';

export type IpVersion = TotemTransportSettings['ipVersion'];

/** A host name lookup that is in progress. */
export interface Lookup {
  readonly addresses: Promise<readonly string[]>;
  /** The value of `performance.now()` when the lookup began. */
  readonly began: number;
}

/**
 * Looks up host names with the same query as corosync's `totemip_parse`, and remembers the last result for each name.
 */
export class HostNames {
  private readonly inFlight = new Map<string, Lookup>();
  private readonly answers = new Map<string, readonly string[]>();

  constructor(private readonly query: GetAddrInfo) {}

  /**
   * Begins a lookup, or returns the lookup that is already in progress for this name. A lookup does not keep the
   * process alive.
   */
  lookUp(name: string, version: IpVersion): Lookup {
    const key = keyOf(name, version);
    const running = this.inFlight.get(key);
    if (running !== undefined) return running;
    const addresses = this.query(name, familyOf(version))
      .then((found) => {
        const answer = [...found];
        this.answers.set(key, answer);
        return answer;
      })
      .finally(() => this.inFlight.delete(key));
    const lookup = { addresses, began: performance.now() };
    this.inFlight.set(key, lookup);
    return lookup;
  }

  /** Returns the result of the last successful lookup. Each lookup produces a new array. */
  last(name: string, version: IpVersion): readonly string[] | undefined {
    return this.answers.get(keyOf(name, version));
  }
}

/**
 * With two families there is one query for both. A query for each would go to the name server for the family that
 * /etc/hosts does not have.
 */
function familyOf(version: IpVersion): 0 | 4 | 6 {
  return version === 'ipv4' ? 4 : version === 'ipv6' ? 6 : 0;
}

function keyOf(name: string, version: IpVersion): string {
  return `${familyOf(version)} ${name}`;
}

/**
 * The `HostNames` instance that queries this machine's resolver. The executive and the transports share it, so that
 * they use the same addresses.
 */
export const hostNames = new HostNames(getaddrinfo);
