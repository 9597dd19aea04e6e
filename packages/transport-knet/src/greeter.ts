import type { NodeId } from '@coterie/sdk';
import { plain } from '@coterie/udp-sockets';
import { encodeGreeting, type Greeting, type Holder } from './greeting.js';
import type { IntroductionOwner } from './introductions.js';
import type { Link } from './link.js';
import type { Outbox } from './outbox.js';
import type { Peers } from './peers.js';

/** Connects the discovery of addresses to the transport's first link. */
export class Greeter implements IntroductionOwner {
  constructor(
    private readonly ownId: NodeId,
    private readonly link: () => Link | undefined,
    private readonly peers: Peers,
    private readonly outbox: Outbox,
    readonly changed: () => void,
  ) {}

  self(): Holder | undefined {
    const link = this.link();
    const address = link?.isOpen ? link.addressOf(this.ownId) : undefined;
    return address === undefined ? undefined : { nodeId: this.ownId, address, port: link!.port };
  }

  paths(): (Holder & { readonly up: boolean })[] {
    const link = this.link();
    return [...this.peers.all()].flatMap(({ nodeId, isUp, paths }) => {
      const end = link && paths.get(link.number)?.end;
      if (end === undefined) return [];
      return { nodeId, address: plain(end.address), port: end.port || link!.settings.port, up: isUp };
    });
  }

  send(to: Holder, greeting: Greeting): void {
    const { outbox } = this;
    const link = this.link()!;
    const packet = encodeGreeting(greeting);
    outbox.flush();
    const offset = outbox.add({ hops: [{ link, target: 0 }], paths: [], content: 0 }, packet.length);
    outbox.bytes.set(packet, offset);
    link.sendTo(to, () => outbox.flush());
  }
}
