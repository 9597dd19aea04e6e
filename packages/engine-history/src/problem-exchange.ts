import { type Database, type NodeId, type Outbox, type Timer, type Timers, value } from '@coterie/sdk';
import { PROBLEM_KEYS } from '@coterie/sdk/host';
import { runningPlugins } from './plugin-lines.js';
import { HistoryMessage, Problems } from './wire.js';

const OWN = 'runtime.';
/** Before a node id, and the rest of that node's key. */
const PEERS = 'runtime.peers.';
/** The most severe first, because a message has only {@link MAX_KEYS} problems. */
const WATCHED = ['runtime.state.problem.', 'runtime.services.', PROBLEM_KEYS];
const SHARED = /^(?:(?:state\.)?problem\.[\w-]{1,100}\.\w{1,40}|services\.[\w-]{1,100}\.(?:held|failure))$/;
const VERSION = /^plugins\.[\w-]{1,100}\.version$/;
/** A state that passes within this time, such as a short transfer, is not worth a message. */
const DELAY_MS = 1000;
/** The limit for the problems in a message, and likewise for the versions. */
const MAX_KEYS = 100;
const MAX_CHARS = 2000;
const utf8 = new TextDecoder();

type Entries = readonly { readonly key: string; readonly text: string }[];

/**
 * Copies to all members the keys that say what is wrong with a node's plugins, and the versions of these plugins. A
 * node without problems sends one message for each ring.
 */
export class ProblemExchange {
  private readonly timer: Timer;
  /** The problems that the members have from this node. */
  private sent: Entries = [];

  constructor(
    private readonly me: NodeId,
    private readonly database: Database,
    private readonly outbox: Outbox,
    timers: Timers,
  ) {
    this.timer = timers.timer(() => this.sendChanges());
    database.onChange(WATCHED, (keys) => {
      if ([...keys].some(isShared)) this.schedule();
    });
  }

  /** A node that has left may have started again since, and one that has joined knows nothing. */
  ringChanged(left: readonly NodeId[]): void {
    for (const node of left) this.heard(node, []);
    const versions = this.versions();
    if (this.sent.length + versions.length > 0) this.send(versions);
    this.schedule();
  }

  heard(node: NodeId, keys: Problems): void {
    if (node === this.me) return;
    const { database } = this;
    const prefix = `${PEERS}${node}.`;
    const texts = new Map<string, string>();
    for (const { key, text } of keys.slice(0, 2 * MAX_KEYS)) {
      const name = utf8.decode(key);
      if (SHARED.test(name) || VERSION.test(name)) texts.set(prefix + name, utf8.decode(text));
    }
    database.change(() => {
      for (const key of database.keys(prefix)) if (!texts.has(key)) database.delete(key);
      for (const [key, text] of texts)
        database.set(key, value.string(text.replaceAll('\0', ' ').slice(0, MAX_CHARS)));
    });
  }

  private schedule(): void {
    if (!this.timer.running) this.timer.start(DELAY_MS);
  }

  private sendChanges(): void {
    const problems = this.read(WATCHED.flatMap((prefix) => this.database.keys(prefix).filter(isShared)));
    if (JSON.stringify(problems) === JSON.stringify(this.sent)) return;
    this.sent = problems;
    this.send(this.versions());
  }

  private send(versions: Entries): void {
    const encoded = [...this.sent, ...versions].map(({ key, text }) => ({
      key: Buffer.from(key),
      text: Buffer.from(text),
    }));
    this.outbox.send(HistoryMessage.problems, Problems, encoded);
  }

  private versions(): Entries {
    return this.read(runningPlugins(this.database).map((name) => `${OWN}plugins.${name}.version`));
  }

  private read(keys: readonly string[]): Entries {
    return keys.slice(0, MAX_KEYS).map((key) => ({
      key: key.slice(OWN.length),
      text: String(this.database.get(key)?.value ?? '').slice(0, MAX_CHARS),
    }));
  }
}

function isShared(key: string): boolean {
  return SHARED.test(key.slice(OWN.length));
}
