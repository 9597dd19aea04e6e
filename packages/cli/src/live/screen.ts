import { emitKeypressEvents } from 'node:readline';
import type { ReadStream, WriteStream } from 'node:tty';
import { truncate } from './truncate.js';

const ESC = '\u001b[';
/** The terminal has a second screen. The lines of the first one come back at the end. */
const ENTER = `${ESC}?1049h${ESC}?25l${ESC}?7l`;
const LEAVE = `${ESC}?7h${ESC}?25h${ESC}?1049l`;
const HOME = `${ESC}H`;
const CLEAR_LINE = `${ESC}K`;

/** The size of a terminal that does not tell it. */
const USUAL = { columns: 80, rows: 24 };

export type Output = Pick<WriteStream, 'write' | 'on' | 'off'> &
  Partial<Pick<WriteStream, 'columns' | 'rows'>>;
export type Input = Pick<ReadStream, 'isTTY' | 'setRawMode' | 'on' | 'off' | 'resume' | 'pause'>;

/** Makes the lines of a view for a terminal with this many columns. */
export type Render = (columns: number) => readonly string[];

/** A whole terminal that shows the same view again and again. */
export class LiveScreen implements Disposable {
  private render: Render = () => [];
  private readonly resized = () => this.draw(this.render);
  private readonly typed = (text: string | undefined, { ctrl, name }: { ctrl?: boolean; name?: string }) =>
    this.pressed(ctrl === true ? `ctrl-${name}` : (text ?? ''));

  /** @param pressed gets each key: its character, or for example `ctrl-c`, which the terminal no longer handles */
  constructor(
    private readonly output: Output,
    private readonly input: Input,
    private readonly pressed: (key: string) => void,
  ) {
    output.write(ENTER);
    output.on('resize', this.resized);
    if (!input.isTTY) return;
    emitKeypressEvents(input as ReadStream);
    input.setRawMode(true);
    input.on('keypress', this.typed);
    input.resume();
  }

  /** Lines that do not fit are cut, and those below the last row are left out. */
  draw(render: Render): void {
    this.render = render;
    const { columns = USUAL.columns, rows = USUAL.rows } = this.output;
    const lines = render(columns);
    const fitting =
      lines.length <= rows ? lines : [...lines.slice(0, rows - 1), `… ${lines.length - rows + 1} more lines`];
    // Each row is cleared just before it is written, so that the view does not flicker.
    const all = Array.from({ length: rows }, (_, row) => CLEAR_LINE + truncate(fitting[row] ?? '', columns));
    this.output.write(HOME + all.join('\r\n'));
  }

  [Symbol.dispose](): void {
    this.output.off('resize', this.resized);
    if (this.input.isTTY) {
      this.input.off('keypress', this.typed);
      this.input.setRawMode(false);
      this.input.pause();
    }
    this.output.write(LEAVE);
  }
}
