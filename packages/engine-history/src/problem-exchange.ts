import { type Database, type NodeId, type Outbox, type Timer, type Timers, value } from '@coterie/sdk';
import { PROBLEM_KEYS } from '@coterie/sdk/host';
import { HistoryMessage, Problems } from './wire.js';

const OWN = 'runtime.';
/** Before a node id, and the rest of that node's key. */
const PEERS = 'runtime.peers.';
/** The most severe first, because a message has only {@link MAX_KEYS}. */
const WATCHED = ['runtime.state.problem.', 'runtime.services.', PROBLEM_KEYS];
const SHARED = /^(?:(?:state\.)?problem\.[\w-]{1,100}\.\w{1,40}|services\.[\w-]{1,100}\.(?:held|failure))$/;
/** A state that passes within this time, such as a short transfer, is not worth a message. */
const DELAY_MS = 1000;
const MAX_KEYS = 100;
const MAX_CHARS = 2000;
const utf8 = new TextDecoder();

/**
 * Copies the keys that say what is wrong with a node's plugins to all members. A node without problems sends nothing.
 */
export class ProblemExchange {
  private readonly timer: Timer;
  /** What the members have from this node, as JSON. */
  private sent = '[]';

  constructor(
    private readonly me: NodeId,
    private readonly database: Database,
    private readonly outbox: Outbox,
    timers: Timers,
  ) {
    this.timer = timers.timer(() => this.send());
    database.onChange(WATCHED, (keys) => {
      if ([...keys].some(isShared)) this.schedule();
    });
  }

  /** A node that has left may have started again since, and one that has joined knows nothing. */
  ringChanged(left: readonly NodeId[]): void {
    for (const node of left) this.heard(node, []);
    if (this.sent !== '[]') this.sent = '';
    this.schedule();
  }

  heard(node: NodeId, keys: Problems): void {
    if (node === this.me) return;
    const { database } = this;
    const prefix = `${PEERS}${node}.`;
    const texts = new Map<string, string>();
    for (const { key, text } of keys.slice(0, MAX_KEYS))
      if (SHARED.test(utf8.decode(key))) texts.set(prefix + utf8.decode(key), utf8.decode(text));
    database.change(() => {
      for (const key of database.keys(prefix)) if (!texts.has(key)) database.delete(key);
      for (const [key, text] of texts)
        database.set(key, value.string(text.replaceAll('\0', ' ').slice(0, MAX_CHARS)));
    });
  }

  private schedule(): void {
    if (!this.timer.running) this.timer.start(DELAY_MS);
  }

  private send(): void {
    const { database } = this;
    const keys = WATCHED.flatMap((prefix) => database.keys(prefix).filter(isShared))
      .slice(0, MAX_KEYS)
      .map((key) => ({
        key: key.slice(OWN.length),
        text: String(database.get(key)!.value).slice(0, MAX_CHARS),
      }));
    const json = JSON.stringify(keys);
    if (json === this.sent) return;
    this.sent = json;
    const encoded = keys.map(({ key, text }) => ({ key: Buffer.from(key), text: Buffer.from(text) }));
    this.outbox.send(HistoryMessage.problems, Problems, encoded);
  }
}

function isShared(key: string): boolean {
  return SHARED.test(key.slice(OWN.length));
}
