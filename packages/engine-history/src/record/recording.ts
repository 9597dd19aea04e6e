import {
  Clock,
  History,
  Logger,
  Observations,
  Storage,
  definePlugin,
  inject,
  provide,
  token,
  type FrontEnd,
  type KeptLines,
  type LinePage,
  type LinesWanted,
} from '@coterie/sdk';
import { HistoryFiles, HistoryStore } from '@coterie/sdk/history';
import { MemoryHistory } from './memory.js';
import { HistoryRecorder } from './recorder.js';

/** The store of this node: that of the host, or else files if there is a state folder. */
class OwnStore {
  readonly lines: HistoryStore;

  constructor(
    @inject(Storage) { folder }: Storage,
    @inject(Clock) clock: Clock,
    @inject(Logger) log: Logger,
    @inject(HistoryStore, { optional: true }) ofHost?: HistoryStore,
  ) {
    this.lines =
      ofHost ?? (folder === undefined ? new MemoryHistory() : new HistoryFiles(folder, clock, log));
  }
}
const Own = token<OwnStore>('OwnHistoryStore');

/** Other plugins may read, and not write. */
class HistoryReader implements KeptLines {
  constructor(@inject(Own) private readonly own: OwnStore) {}

  read(wanted: LinesWanted, bytes: number): Promise<LinePage> {
    return this.own.lines.read(wanted, bytes);
  }
}

/**
 * A front-end starts before the engines and stops after them, so it sees the whole life of the node, whatever they do.
 */
class Recording implements FrontEnd {
  constructor(
    @inject(Own) private readonly own: OwnStore,
    @inject(Observations) private readonly node: Observations,
    @inject(Clock) private readonly clock: Clock,
  ) {}

  async start(): Promise<void> {
    const recorder = new HistoryRecorder(this.clock, this.own.lines, this.node);
    this.node.follow((event) => recorder.follow(event));
  }

  async stop(): Promise<void> {
    await this.own.lines.close?.();
  }
}

/** The part of the plugin that records. It sends no message. */
export const recording = definePlugin({
  frontEnds: [Recording],
  provides: [
    provide(Own, { useClass: OwnStore, scope: 'plugin' }),
    provide(History, { useClass: HistoryReader }),
  ],
});
