import { CsError, type Clock, type KeptLines, type Logger } from '@coterie/sdk';
import { Direction, Kind, type Lines, type LinesQuery } from './wire.js';

export type Found = { readonly error: CsError; readonly lines: Lines };

const nothing: Lines = { time: 0, begin: 0, end: 0, text: new Uint8Array() };

/** The lines that this node keeps. */
export class LocalLines {
  constructor(
    private readonly kept: readonly [
      history: KeptLines | undefined,
      log: KeptLines | undefined,
      plugins?: KeptLines | undefined,
    ],
    private readonly clock: Clock,
    private readonly log: Logger,
  ) {}

  /** Never rejects. `NOT_SUPPORTED`: the node does not keep such lines. */
  async read({ kind, direction, position }: LinesQuery, bytes: number): Promise<Found> {
    const lines = this.kept[kind];
    if (lines === undefined)
      return { error: kind in this.kept ? CsError.NOT_SUPPORTED : CsError.INVALID_PARAM, lines: nothing };
    try {
      const wanted = direction === Direction.from ? { from: position } : { before: position };
      const page = await lines.read(wanted, bytes);
      const text = Buffer.from([page.head, ...page.lines].join('\n'));
      const { begin, end } = page;
      return { error: CsError.OK, lines: { time: this.clock.wall(), begin, end, text } };
    } catch (error) {
      const what = kind === Kind.history ? 'history' : 'log';
      this.log.warn(`cannot read the ${what} of this node: ${(error as Error).message}`);
      return { error: CsError.FAILED_OPERATION, lines: nothing };
    }
  }
}
