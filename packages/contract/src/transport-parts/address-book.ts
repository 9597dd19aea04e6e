import { isIP } from 'node:net';
import type { Logger } from '../ports/runtime.js';
import type { NodeId } from '../ring.js';
import type { Member } from '../ports/transport.js';
import type { Family, Resolve } from './resolve.js';

/** After this many retries without an answer, a lookup is reported as slow. */
const SLOW = 2;

interface Entry {
  member: Member;
  /** The last address that was found. */
  address: string | undefined;
  resolving: boolean;
  /** The number of retries that found a lookup in flight. */
  waited: number;
  /** What the log says about the name. */
  complained: 'slow' | 'failed' | undefined;
}

/** A member and its resolved IP address. */
export interface ResolvedMember {
  readonly nodeId: NodeId;
  readonly address: string;
  readonly port: number;
}

/**
 * Keeps the IP addresses of the other members, and resolves their host names in the background. If a name can no longer
 * be resolved, its last known address stays in use.
 */
export class AddressBook {
  private entries = new Map<NodeId, Entry>();

  constructor(
    private readonly family: Family,
    private readonly resolve: Resolve,
    private readonly log: Logger,
    private readonly changed: () => void,
  ) {}

  /**
   * Replaces the list of members, which must not include this node. Host names are resolved again, except for members
   * that are connected. An unchanged member keeps its address and any lookup that is in progress.
   */
  set(members: readonly Member[]): void {
    const entries = new Map<NodeId, Entry>();
    for (const member of members) {
      const old = this.entries.get(member.nodeId);
      const entry: Entry =
        old?.member.address === member.address
          ? old
          : { member, address: this.literal(member), resolving: false, waited: 0, complained: undefined };
      entry.member = member;
      entries.set(member.nodeId, entry);
    }
    this.entries = entries;
    this.changed();
    for (const entry of entries.values()) {
      const isInUse = entry.member.connected === true && entry.address !== undefined;
      if (!isInUse && isIP(entry.member.address) === 0) void this.lookUp(entry);
    }
  }

  /** Resolves the names that have no address yet. Call it about once a second. */
  retry(): void {
    for (const entry of this.entries.values()) {
      const { nodeId, address: name } = entry.member;
      if (entry.address !== undefined || isIP(name) !== 0) continue;
      if (!entry.resolving) void this.lookUp(entry);
      else if (++entry.waited === SLOW && entry.complained === undefined) {
        entry.complained = 'slow';
        this.log.warn(`Node ${nodeId}: the resolver has not answered for ${name} yet: nothing is sent to it`);
      }
    }
  }

  /** Returns a member's address, or undefined if it is not known. */
  addressOf(nodeId: NodeId): string | undefined {
    return this.entries.get(nodeId)?.address;
  }

  resolved(): ResolvedMember[] {
    const list: ResolvedMember[] = [];
    for (const { member, address } of this.entries.values()) {
      if (address !== undefined) list.push({ nodeId: member.nodeId, address, port: member.port });
    }
    return list;
  }

  /** Removes all members. Name lookups that are still running have no effect. */
  clear(): void {
    this.entries.clear();
  }

  private literal(member: Member): string | undefined {
    const family = isIP(member.address);
    if (family === this.family) return member.address;
    if (family !== 0) {
      this.log.error(
        `Node ${member.nodeId} has the address ${member.address}, but this ring runs over IPv${this.family}: nothing is sent to it`,
      );
    }
    return undefined;
  }

  private async lookUp(entry: Entry): Promise<void> {
    if (entry.resolving) return;
    entry.resolving = true;
    entry.waited = 0;
    const { nodeId, address: name } = entry.member;
    try {
      const address = await this.resolve(name, this.family);
      if (this.entries.get(nodeId) !== entry) return;
      if (entry.complained) this.log.info(`Node ${nodeId}: ${name} resolves to ${address} now`);
      entry.complained = undefined;
      if (entry.address === address) return;
      entry.address = address;
      this.changed();
    } catch (error) {
      if (this.entries.get(nodeId) !== entry || entry.complained === 'failed') return;
      entry.complained = 'failed';
      const instead = entry.address === undefined ? 'nothing is sent to it' : `${entry.address} stays in use`;
      this.log.warn(`Node ${nodeId}: ${name} does not resolve to an IPv${this.family} address: ${instead}`, {
        reason: (error as Error).message,
      });
    } finally {
      entry.resolving = false;
    }
  }
}
