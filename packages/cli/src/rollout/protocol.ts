/* What the operator's command and a node say to each other: one JSON object on each line of an ssh session. */
import type { Readable, Writable } from 'node:stream';
import { createInterface } from 'node:readline';
import { CoterieError } from '@coterie/sdk';
import { attempt } from '@coterie/sdk/internal';
import '../errors.js';

const VERSION = 1;
/** Begins each line. A login script may print other text. */
const START = '{"coterieRollout":';
/** Milliseconds without a byte after which the other side counts as gone. A sleeping laptop closes no connection. */
const SILENCE = 60_000;

/** What a rollout does to each node. Without tarballs and names, it only restarts the daemon. */
export interface Change {
  /** The data is in base64. */
  readonly tarballs: readonly { readonly file: string; readonly data: string }[];
  readonly remove: readonly string[];
  readonly ignoreScripts: boolean;
  readonly force: boolean;
  /** In milliseconds. */
  readonly timeout: number;
}

/** What a node says of itself before anything changes. */
export interface Survey {
  readonly cluster: string;
  /** The id and the first address of each listed node. */
  readonly nodelist: readonly string[];
  /** The installed release of Coterie. */
  readonly release: string;
  /** Whether the daemon runs the result of the change already. */
  readonly isCurrent: boolean;
  /** The names in `Change.remove` that the node has. */
  readonly removable: readonly string[];
  /** The engines that are installed. */
  readonly engines: readonly string[];
}

export interface Votes {
  readonly own: number;
  /** The votes that a quorum device casts on this node now. */
  readonly device: number;
  readonly total: number;
  readonly needed: number;
  /** Whether the rules of quorum let an engine serve on a ring that lacks most of its voters. */
  readonly isLenient: boolean;
}

/** What a daemon that answers says of itself and its ring. */
export interface View {
  readonly node: number;
  readonly release: string | undefined;
  readonly ring: string;
  /** The daemons in the ring. */
  readonly members: readonly number[];
  /** The voters of the nodelist that are not in the ring. */
  readonly absent: readonly number[];
  /** `all` if every ring is quorate, and `unknown` if the quorum provider counts no votes. */
  readonly votes: Votes | 'all' | 'unknown';
  /** The voters of each replicated engine that runs on this node, and is not retired. */
  readonly voters: Readonly<Record<string, readonly number[]>>;
  /** Whether the disk hangs or is read-only. The node stays ready as long as the disks of the others suffice. */
  readonly hasBadDisk: boolean;
  /** Why the node is not ready. */
  readonly waiting: string | undefined;
  /** Why waiting will not make it ready. */
  readonly blocked: string | undefined;
  readonly bugs: readonly string[];
  /** What the plugins of this node report, by the plugin and the kind of problem. */
  readonly problems: Readonly<Record<string, string>>;
  /** The version of each plugin that does not come with Coterie. */
  readonly plugins: Readonly<Record<string, string>>;
}

export interface Look {
  /** Undefined while the daemon is down. */
  readonly pid: number | undefined;
  readonly view: View | undefined;
  /** Whether the installed plugins have yet to pass. */
  readonly isOnTrial: boolean;
}

/** What the other nodes have shown before a step. */
export interface Background {
  /** The bugs that the earlier code has reported. */
  readonly bugs: readonly string[];
  readonly engines: readonly string[];
}

/** The result of a step. The node has passed if it has neither a failure nor an obstacle. */
export interface Outcome {
  /** What is wrong with the new plugins, or with the restarted daemon. */
  readonly failure?: string | undefined;
  /** Why the node could not go on, or could not go back. */
  readonly obstacle?: string | undefined;
  /** Set if the daemon has kept running its earlier code. */
  readonly isUntried?: true;
  /** The engines that the node did not have before. */
  readonly added: readonly string[];
  /** Stands for the versions in the lock file. */
  readonly lock?: string | undefined;
}

/** What the operator's command can ask of a node. */
export interface Requests {
  survey(change: Change): Promise<Survey>;
  look(): Promise<Look>;
  step(background: Background): Promise<Outcome>;
  /** Takes back a step that has passed. Returns the obstacle, if there is one. */
  undo(): Promise<string | undefined>;
}

/** Why a node wants to stop its daemon. */
export type Direction = 'forward' | 'back';

export interface Message {
  /** A request and its reply have the same id. */
  readonly id?: number;
  readonly request?: keyof Requests;
  readonly value?: unknown;
  readonly error?: string;
  /** A line of progress for the operator. */
  readonly note?: string;
  readonly mayStop?: Direction;
  /** The reply to `mayStop`: an empty text, or the reason against the stop. */
  readonly objection?: string;
}

export function isReady({ view }: Look): boolean {
  return view !== undefined && view.waiting === undefined;
}

export function changesPlugins({ tarballs, remove }: Change): boolean {
  return tarballs.length + remove.length > 0;
}

export function refusal(message: string): CoterieError {
  return new CoterieError('COTERIE_E_ROLLOUT', message);
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** One end of a session. Both ends send heartbeats. */
export class Channel {
  /** Resolves with the reason if it is not the end of the input. */
  readonly ended: Promise<string | undefined>;
  private readonly end: (reason?: string) => void;

  constructor(
    input: Readable,
    private readonly output: Writable,
    receive: (message: Message) => void,
    silence: number = SILENCE,
  ) {
    let end!: (reason?: string) => void;
    this.ended = new Promise((resolve) => (end = resolve));
    this.end = end;
    // Beats are counted, because bytes may be waiting after this process has blocked. A login may take any time.
    let missed = -Infinity;
    const beats = setInterval(() => {
      if (++missed > 6) end(`nothing has arrived for ${silence / 1000} s`);
      else this.send({});
    }, silence / 6);
    void this.ended.then(() => clearInterval(beats));
    output.on('error', () => undefined);
    input.on('data', () => (missed = Math.min(missed, 0)));
    const lines = createInterface({ input });
    lines.on('error', () => end()).on('close', () => end());
    lines.on('line', (line) => {
      const at = line.indexOf(START);
      const message = attempt(() => JSON.parse(line.slice(at)) as Message & { coterieRollout: number });
      if (at < 0 || message === undefined) return;
      missed = 0;
      if (message.coterieRollout === VERSION) receive(message);
      else
        end('its release of Coterie speaks another protocol: run this command with the release of the nodes');
    });
    this.send({});
  }

  send(message: Message): void {
    if (this.output.writable)
      this.output.write(`${JSON.stringify({ coterieRollout: VERSION, ...message })}\n`);
  }

  close(): void {
    this.end();
  }
}
