import { EventEmitter, once } from 'node:events';
import { CpgClient } from '@coterie/engine-cpg/client';
import { HistoryClient } from '@coterie/engine-history/client';
import { askNodes } from '@coterie/engine-history/internal/cli';
import { SamClient } from '@coterie/engine-sam/client';
import { CoterieError, CsError } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { keepConnected } from '../live/keep-connected.js';
import type { LiveNode } from '../live/node.js';
import { sample } from '../top/sample.js';
import type { Sample } from '../top/rates.js';
import type { Point, State, Update } from '../../page/update.js';
import { ChangeReader } from './changes.js';
import { readGroups } from './groups.js';
import { programsOf } from './programs.js';
import { pointOf, stateOf } from './state.js';
import { readSupervised } from './supervised.js';

/** Milliseconds that the daemon needs at most from one refresh of its statistics to the next. */
const REFRESH = 1500;
/** Process groups are read only once in this many refreshes, because each member costs a request. */
const GROUPS_EVERY = 5;
/** Refreshes after a change of the ring with which the nodes are asked for the cause again. They note some of it late. */
const ASKED_AGAIN = 10;
/** Milliseconds that the charts cover. */
const SPAN = 600_000;
/**
 * Milliseconds after the last request at which the connection to the daemon ends. A browser wakes a page in the
 * background only once a minute.
 */
const LINGER = 70_000;

/** Watches a node while somebody looks, with one connection for all who do. */
export class Watcher {
  private points: Point[] = [];
  private state: State | undefined;
  private trouble: string | undefined;
  private watch: AbortController | undefined;
  private leaving: NodeJS.Timeout | undefined;
  private readonly news = new EventEmitter().setMaxListeners(0);

  /** @param failed is told of a defect that ends the watch */
  constructor(
    private readonly runDir: () => string,
    private readonly failed: (error: unknown) => void,
  ) {}

  /** The state, with the points after a time. The first call waits until the daemon has answered, or failed to. */
  async since(time: number): Promise<Update> {
    clearTimeout(this.leaving);
    this.leaving = setTimeout(() => this.end(), LINGER).unref();
    this.watch ??= this.begin();
    if (this.state === undefined && this.trouble === undefined) await once(this.news, 'news');
    const { trouble, state, points } = this;
    const now = Date.now();
    // A time in the future is from before the clock was set back.
    return { now, trouble, state, points: points.filter(({ at }) => at <= now && (at > time || time > now)) };
  }

  end(): void {
    clearTimeout(this.leaving);
    this.watch?.abort();
    this.watch = undefined;
    // Whoever looks next must not take it for the present one.
    this.state = undefined;
    this.trouble = undefined;
  }

  private begin(): AbortController {
    const watch = new AbortController();
    const { signal } = watch;
    const lost = ({ message }: Error) => this.tell(signal, () => (this.trouble = message));
    keepConnected(this.runDir, signal, (node) => this.follow(node, signal), lost, true).catch(this.failed);
    return watch;
  }

  private async follow(node: LiveNode, signal: AbortSignal): Promise<void> {
    const options = { runDir: this.runDir(), signal };
    await using cpg = await CpgClient.connect(options).catch(unlessRefused);
    await using sam = await SamClient.connect(options).catch(unlessRefused);
    await using history = await HistoryClient.connect(options).catch(unlessRefused);
    const causes = new ChangeReader(history && ((since) => askNodes(history, since)));
    let groups: State['groups'];
    let ring = { id: '', refreshes: 0 };
    let before: Sample | undefined;
    for (let i = 0; !signal.aborted; i++) {
      if (i % GROUPS_EVERY === 0) groups = cpg && (await readGroups(cpg));
      const supervised = sam && (await readSupervised(sam).catch(unlessRefused));
      const after = await sample(node);
      const at = Date.now();
      // The quorum can also come and go within one ring.
      const id = `${after.node.ring} ${after.node.quorate}`;
      ring = id === ring.id ? { id, refreshes: ring.refreshes + 1 } : { id, refreshes: 0 };
      const changes = causes.changes(id, after.node);
      if (ring.refreshes === ASKED_AGAIN || (!causes.hasExplained(id) && ring.refreshes % ASKED_AGAIN === 1))
        causes.refresh(id).catch(this.failed);
      this.tell(signal, () => {
        this.trouble = undefined;
        const programs = programsOf(node.keys, process.pid);
        this.state = stateOf({ at, before, after, programs, groups, supervised, changes });
        if (before !== undefined) this.points.push(pointOf(at, before, after));
        this.points = this.points.filter((point) => point.at > at - SPAN && point.at <= at);
      });
      // The first sample is not taken just after a refresh, so rates between it and the next would be wrong.
      before = i === 0 ? undefined : after;
      await node.counted.next(REFRESH);
    }
  }

  private tell(signal: AbortSignal, change: () => void): void {
    if (signal.aborted) return;
    change();
    this.news.emit('news');
  }
}

/** A node refuses the client of an engine that it does not have, and a call hook may refuse a request. */
function unlessRefused(error: unknown): undefined {
  if (error instanceof ServiceError && error.csError === CsError.ACCESS) return;
  if (!(error instanceof CoterieError && error.code === 'COTERIE_E_CLIENT_REFUSED')) throw error;
}
