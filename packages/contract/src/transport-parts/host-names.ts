import type { TotemTransportSettings } from '../ports/transport.js';
import { getaddrinfo, type GetAddrInfo } from './lookup-process.js';

export type IpVersion = TotemTransportSettings['ipVersion'];

/** A lookup that is in flight. */
export interface Lookup {
  readonly addresses: Promise<readonly string[]>;
  /** When the lookup began, by `performance.now()`. */
  readonly began: number;
}

/** Looks up host names with the query that corosync makes (totemip_parse), and keeps the last answer for each. */
export class HostNames {
  private readonly inFlight = new Map<string, Lookup>();
  private readonly answers = new Map<string, readonly string[]>();

  constructor(private readonly query: GetAddrInfo) {}

  /** Begins a lookup, or returns the one that is in flight. It does not keep the process alive. */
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
 * The names of this machine's resolver. The executive and the transports share them, so both use the same addresses.
 */
export const hostNames = new HostNames(getaddrinfo);
