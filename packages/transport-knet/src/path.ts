import type { KnetSettings, NodeId } from '@coterie/sdk';
import type { Candidate } from './choice.js';
import type { Link } from './link.js';
import { Loss } from './loss.js';
import { MtuReport } from './mtu-report.js';
import { MAX_IDLE_PROBE_BYTES, MIN_MTU, MtuSearch } from './mtu-search.js';
import { DATA_HEADER, MAX_FRAME_BYTES, MAX_FRAGMENTS, PacketKind, PING_SIZE } from './packet.js';
import { Pings } from './pings.js';
import { RecentLatency } from './recent-latency.js';
import { Route } from './route.js';
import { ProbeTag, SegmentationCheck } from './segmentation.js';
import type { Signals } from './signals.js';
import { Traffic } from './traffic.js';

/** The largest probe of the segmentation check, in bytes. Two of them exceed the usual MTU, which some faults need. */
const SEGMENT = 1280;

/**
 * A smaller MTU is certain after this many consecutive answered pings, because lost probes alone could also be packet
 * loss.
 */
const PINGS_TO_CONFIRM_MTU = 6;

/**
 * The MTU of a path without much traffic is verified at most this often, because a probe can be as large as 600 pings.
 */
const IDLE_PROBE_INTERVAL_MS = 3000;

/** The transport, as its paths see it. */
export interface PathOwner {
  readonly signals: Signals;
  settings(): KnetSettings;
  /** Called when the path has become usable or unusable, or its packet size has changed. */
  changed(): void;
  /** Called when the path has gone up or down. */
  wentUpOrDown(path: Path): void;
}

/** The path to one member over one link. */
export class Path implements Candidate {
  readonly pings: Pings;
  traffic = new Traffic();
  readonly loss = new Loss();
  readonly recentLatency = new RecentLatency();
  /** The index of the member in the list of the link; -1 if its address there is not known. */
  target = -1;
  /** The route of pings, probes and answers over this path. */
  route: Route;
  /** The address of the member on this link, if it is known. */
  end: { readonly address: string; readonly port: number } | undefined;
  /** When the last packet that no key opens came from the member's address. */
  lastUnopened = -Infinity;
  /** The number of the member's newest frame, from its last ping or data packet over this path. */
  announcedNumber = 0;
  /** The number of the member's newest frame, from its last ping over this path. */
  pingedNumber = 0;
  private mtu: MtuSearch;
  /**
   * Whether the system has refused a packet as too long for the interface, so that the size in use may be too large.
   */
  private mtuDoubted = false;
  /** When the MTU was verified last, and the number of data bytes that had been sent then. */
  private verifiedAt = -Infinity;
  private sentAtVerify = 0;
  /** The number of pings that have been answered since a probe of the size in use was lost. */
  private sinceShrink = Infinity;
  private readonly mtuReport: MtuReport;
  private readonly segmentation: SegmentationCheck;

  constructor(
    readonly nodeId: NodeId,
    readonly link: Link,
    private readonly owner: PathOwner,
    /** Whether the member has no other path that answers. */
    private readonly isAlone: (path: Path) => boolean,
  ) {
    this.pings = new Pings(link.settings);
    this.route = new Route([this], 0);
    this.mtu = this.newSearch();
    this.mtuReport = new MtuReport(`Link ${link.number} to node ${nodeId}`, link.log);
    this.segmentation = new SegmentationCheck(nodeId, link.segmentation, () =>
      owner.signals.probeSegmentation(this, Math.min(this.mtu.size, SEGMENT)),
    );
  }

  get up(): boolean {
    return this.pings.up;
  }

  get doubtful(): boolean {
    return this.pings.doubtful;
  }

  get lossy(): boolean {
    return this.owner.settings().avoidsLoss === true && this.loss.rate !== undefined;
  }

  get number(): number {
    return this.link.number;
  }

  get priority(): number {
    return this.link.settings.priority;
  }

  /** The number of bytes of a frame that fit into a packet on this path. */
  get content(): number {
    const length = this.owner.signals.contentOf(this, this.mtu.size) - DATA_HEADER;
    return Math.max(length, Math.ceil(MAX_FRAME_BYTES / MAX_FRAGMENTS));
  }

  /**
   * The MTU that libknet would show. It is smaller than {@link content}, because libknet reserves room for its longest
   * header.
   */
  get shownMtu(): number {
    return this.content - (PING_SIZE - DATA_HEADER);
  }

  /** Whether packet loss may be the reason why the MTU is not larger. */
  get mtuUncertain(): boolean {
    const { loss, pings, sinceShrink } = this;
    // Heavy loss looks like outages, which `loss` does not count.
    return (
      loss.recent ||
      sinceShrink < PINGS_TO_CONFIRM_MTU ||
      (pings.downs > 0 && loss.streak < PINGS_TO_CONFIRM_MTU)
    );
  }

  /** Sets the index of the member in the list of the link (-1 if it has no address there), and its address. */
  setTarget(target: number, end: { readonly address: string; readonly port: number } | undefined): void {
    const moved = end?.address !== this.end?.address || end?.port !== this.end?.port;
    this.target = target;
    this.end = end;
    this.route = new Route([this], 0);
    if (moved) this.restart();
  }

  /** Forgets all that is known of the path. */
  restart(): void {
    const { up } = this;
    this.pings.restart();
    this.mtu.stop();
    this.mtu = this.newSearch();
    if (up) this.announceState();
  }

  /** Applies the MTU that the administrator has set, or searches for one if that setting is gone. */
  resize(now: number): void {
    if (this.up) this.findMtu(now);
  }

  /** Sends the pings and probes that are due, and evaluates the answers. Returns when to call it again. */
  beat(now: number): number {
    if (this.target < 0) return Infinity;
    const { pings, mtu, owner } = this;
    pings.settings = this.link.settings;
    const alone = this.isAlone(this);
    const { up, doubtful } = this;
    pings.judge(now, alone);
    if (up && !pings.up) this.announceState();
    else if (doubtful !== pings.doubtful) owner.changed();
    const pinging = now >= pings.due(alone);
    if (pinging) this.ping(now, true);
    const next = Math.min(pings.due(alone), pings.judgement);
    if (!this.up) return next;
    if (now >= this.loss.due) this.pingForLoss(now);
    const { size } = mtu;
    const probing =
      pinging && (this.isBusy || this.loss.recent || now - this.verifiedAt >= IDLE_PROBE_INTERVAL_MS);
    if (probing || this.mtuDoubted) this.verifyMtu(now);
    if (pinging && this.loss.recent) mtu.probeLarger();
    const { mtu: configured, mtuInterval } = owner.settings();
    mtu.beat(now, pings.latency.mean, pings.answered, mtuInterval);
    if (mtu.size < size) this.sinceShrink = 0;
    if (pinging && !mtu.isSearching && !this.loss.recent)
      this.mtuReport.settled(mtu.size, configured !== 0 && mtu.isLimited ? configured : undefined, now);
    this.segmentation.beat(this.segmentation.isSettled ? probing : pinging);
    return Math.min(next, mtu.due, this.loss.due);
  }

  ping(now: number, regular: boolean): void {
    this.owner.signals.ping(this, now, regular);
    this.pings.sent(now);
    this.loss.sent(now);
    this.link.lastPing = now;
  }

  /** Processes a pong. Returns false if it is too old to be evidence. */
  pongReceived(now: number, sentAt: number): boolean {
    const { up, doubtful, lossy } = this;
    const isExtra = up && this.loss.answered(sentAt, this.link.settings.pingTimeout);
    if (lossy !== this.lossy) this.owner.changed();
    if (isExtra) return true;
    if (!this.pings.pongReceived(now, sentAt)) return false;
    this.recentLatency.add(now, now - sentAt);
    this.link.lastPong = now;
    this.sinceShrink++;
    if (doubtful) this.pings.judge(now, true);
    if (doubtful !== this.doubtful) this.owner.changed();
    if (!up && this.up) this.goUp(now);
    return true;
  }

  probeAnswered(now: number, size: number): void {
    if (!this.up) return;
    if (size === ProbeTag.segmented || size === ProbeTag.control) this.segmentation.replied(size);
    else this.mtu.replied(size, now, this.pings.latency.mean);
  }

  /** Records a ping from the member. */
  pingReceived(now: number): void {
    this.pings.pingReceived(now, this.isAlone(this));
  }

  /** Records data from the member. */
  dataReceived(now: number): void {
    if (this.up) return;
    this.pings.dataReceived();
    if (this.up) this.goUp(now);
  }

  /** Makes the next {@link beat} verify the MTU. */
  doubtMtu(): void {
    this.mtuDoubted = true;
  }

  /** Extends the deadlines by a time in which this process was paused. */
  excusePause(milliseconds: number): void {
    this.pings.excusePause(milliseconds);
    this.mtu.excusePause(milliseconds);
  }

  clearStatistics(): void {
    this.traffic = new Traffic();
    this.pings.clearStatistics();
  }

  /** Sends a ping that measures loss. It never takes the path up or down, so a lossy link fails over as with libknet. */
  private pingForLoss(now: number): void {
    this.owner.signals.ping(this, now, true);
    this.loss.sent(now, true);
  }

  private get isBusy(): boolean {
    return this.traffic.sent.bytes[PacketKind.data]! - this.sentAtVerify > MAX_IDLE_PROBE_BYTES;
  }

  private verifyMtu(now: number): void {
    const busy = this.mtuDoubted || this.isBusy;
    this.verifiedAt = now;
    this.sentAtVerify = this.traffic.sent.bytes[PacketKind.data]!;
    this.mtuDoubted = false;
    this.mtu.verify(now, this.pings.latency.mean, busy);
  }

  private goUp(now: number): void {
    this.loss.wentUp();
    this.recentLatency.clear();
    this.findMtu(now);
    this.segmentation.beat(true);
    this.announceState();
  }

  private findMtu(now: number): void {
    this.mtu.begin(this.owner.settings().mtu, now, this.pings.latency.mean);
  }

  private announceState(): void {
    if (!this.up) {
      this.mtu.stop();
      this.segmentation.reset();
    }
    this.owner.changed();
    this.owner.wentUpOrDown(this);
  }

  private newSearch(): MtuSearch {
    return new MtuSearch(
      MIN_MTU[this.link.family],
      (size) => this.owner.signals.largestWithin(this, size),
      (size) => this.owner.signals.probe(this, size),
      () => this.owner.changed(),
    );
  }
}
