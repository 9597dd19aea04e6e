import type { Member, NodeId } from '@coterie/sdk';
import { ahead } from './frame-window.js';
import { type FrameSink, IncomingFrames } from './incoming-frames.js';
import type { Link } from './link.js';
import { Path, type PathOwner } from './path.js';

/** Another member, with the paths to it and the frames from it. */
export class Peer {
  readonly frames: IncomingFrames;
  /** The paths by number of the link. */
  readonly paths = new Map<number, Path>();
  /** The frame number in the last ping that was sent only to announce it. */
  private lastAnnouncedNumber = -1;
  /** Whether data has arrived since that ping. */
  private gotData = false;

  constructor(
    public member: Member,
    sink: FrameSink,
    private readonly owner: PathOwner,
  ) {
    this.frames = new IncomingFrames(member.nodeId, sink);
  }

  get nodeId(): NodeId {
    return this.member.nodeId;
  }

  get isUp(): boolean {
    for (const { up } of this.paths.values()) if (up) return true;
    return false;
  }

  /** Sets the links. Paths over links that remain are kept. */
  setLinks(links: ReadonlyMap<number, Link>): void {
    for (const [number, path] of this.paths) if (links.get(number) !== path.link) this.paths.delete(number);
    for (const [number, link] of links) {
      if (!this.paths.has(number))
        this.paths.set(number, new Path(this.nodeId, link, this.owner, this.isAlone));
    }
  }

  /**
   * Records the number of the member's newest frame from a ping. A member that has restarted reports 0 until it sends a
   * frame. If none of its frames arrives while the numbers wrap around, new ones would look like old ones. The window
   * is then cleared (libknet: process_ping).
   */
  numberReceived(path: Path, number: number, regular: boolean): void {
    if (regular) {
      // Pings on one link arrive in order, so a late ping on another link does not count as a restart. If all pings
      // with 0 were lost, the number still goes backwards.
      const isNew = number === 0 ? path.announcedNumber !== 0 : ahead(number, path.pingedNumber) < 0;
      if (isNew) this.frames.forget();
      path.announcedNumber = path.pingedNumber = number;
    } else if (number !== this.lastAnnouncedNumber) {
      this.lastAnnouncedNumber = number;
      if (!this.gotData) this.frames.forget();
      this.gotData = false;
    }
  }

  /** Records a data packet of the frame with this number. */
  dataReceived(path: Path, number: number): void {
    this.gotData = true;
    path.announcedNumber = number;
  }

  private readonly isAlone = (path: Path): boolean => {
    for (const other of this.paths.values()) if (other !== path && other.up && !other.doubtful) return false;
    return true;
  };
}
