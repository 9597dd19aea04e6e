import { setTimeout as delay } from 'node:timers/promises';
import { CoterieError } from '@coterie/sdk';

export interface BoardLine {
  readonly number: number;
  readonly node: number;
  readonly text: string;
}

/** The parts of the generated engine's client that these tests use. */
export interface Board extends AsyncDisposable {
  say(text: string): Promise<number>;
  lines(options: { limit: number }): AsyncIterable<BoardLine>;
}

export interface BoardClient {
  connect(options: { runDir: string }): Promise<Board>;
}

/** Milliseconds between two lines, and between two attempts to connect. */
const PACE = 15;
const LONGEST_BOARD = 10_000;

/** A program that writes lines to the board without a pause, and connects again after it was disconnected. */
export class Talker {
  /** The number of each acknowledged line, by its text. */
  readonly acknowledged = new Map<string, number>();
  /** The number of the last acknowledged line. */
  last = 0;
  private said = 0;
  private ending = false;
  private readonly over: Promise<void>;

  constructor(
    readonly node: number,
    private readonly client: BoardClient,
    private readonly runDir: string,
  ) {
    this.over = this.talk();
    this.over.catch(() => undefined);
  }

  /** @throws the first error that is not a CoterieError */
  end(): Promise<void> {
    this.ending = true;
    return this.over;
  }

  private async talk(): Promise<void> {
    while (!this.ending) {
      try {
        await using board = await this.client.connect({ runDir: this.runDir });
        while (!this.ending) {
          // A line without an acknowledgement may still be on the board, so the program does not repeat it.
          const text = `${this.node}.${++this.said}`;
          this.last = await board.say(text);
          this.acknowledged.set(text, this.last);
          await delay(PACE);
        }
      } catch (error) {
        if (!(error instanceof CoterieError)) throw error;
        await delay(PACE);
      }
    }
  }
}

/** Reads the lines of the board on one node, up to the number `end`. */
export async function boardOf(client: BoardClient, runDir: string, end: number): Promise<BoardLine[]> {
  await using board = await client.connect({ runDir });
  const lines: BoardLine[] = [];
  for await (const line of board.lines({ limit: LONGEST_BOARD })) {
    lines.push(line);
    if (line.number >= end) break;
  }
  return lines;
}
