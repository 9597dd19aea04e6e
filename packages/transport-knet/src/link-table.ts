import type { CoterieError, KnetSettings, Logger, TransportContext } from '@coterie/sdk';
import { Link, type LinkOwner } from './link.js';
import { endOn } from './member-end.js';

/** Errors that may be temporary, because the address of a link may appear later. */
const TEMPORARY: readonly string[] = ['COTERIE_E_UDP_ADDRESS', 'COTERIE_E_KNET_ADDRESS'];

/** The links of this node, by number. */
export class LinkTable {
  readonly links = new Map<number, Link>();
  /** The code of the problem that was logged last for a link. */
  private readonly reported = new WeakMap<Link, string>();

  constructor(
    private readonly owner: LinkOwner,
    private readonly log: Logger,
  ) {}

  /** Replaces the links by those of the settings. A link whose address and port are unchanged keeps its socket. */
  arrange({ nodeId, members, totem }: TransportContext, settings: KnetSettings): void {
    const own = members.find((member) => member.nodeId === nodeId);
    const before = new Map(this.links);
    this.links.clear();
    for (const one of settings.links) {
      const end = own && endOn(own, one.link);
      if (end === undefined) continue;
      const { address } = end;
      const port = end.port || one.port;
      const old = before.get(one.link);
      if (old?.address === address && old.port === port) {
        old.settings = one;
        old.totem = totem;
        this.links.set(one.link, old);
        before.delete(one.link);
      } else {
        this.links.set(one.link, new Link(nodeId, one, address, port, totem, this.owner));
      }
    }
    for (const link of before.values()) link.close();
  }

  /** Opens the links whose addresses are there. @throws CoterieError if a link has a permanent error */
  async open(): Promise<void> {
    const links = [...this.links.values()];
    const results = await Promise.all(links.map((link) => link.open()));
    const mistake = results.find((problem) => problem !== undefined && !TEMPORARY.includes(problem.code));
    if (mistake) throw mistake;
    links.forEach((link, i) => this.report(link, results[i]));
  }

  /** Tries again to open the links that are closed. A slow lookup for one of them does not delay the others. */
  async retry(): Promise<void> {
    const attempts = Array.from(this.links.values(), async (link) => {
      if (link.isOpen) await link.checkAddress();
      if (link.isOpen) return;
      const problem = await link.open();
      this.report(link, problem);
      if (problem === undefined && link.isOpen)
        this.log.info(`Link ${link.number} is open at ${link.addressOf(link.ownId)}`);
    });
    await Promise.all(attempts);
  }

  close(): void {
    for (const link of this.links.values()) link.close();
  }

  private report(link: Link, problem: CoterieError | undefined): void {
    if (problem === undefined || this.reported.get(link) === problem.code) return;
    this.reported.set(link, problem.code);
    this.log.warn(`${problem.message}: link ${link.number} will be opened as soon as that is possible`);
  }
}
