import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { stripVTControlCharacters } from 'node:util';
import { columns } from '@coterie/cli-kit';
import { duration } from '../dist/live/duration.js';
import { LiveScreen, type Input, type Output } from '../dist/live/screen.js';
import { truncate } from '../dist/live/truncate.js';
import { wrap } from '../dist/width.js';

/** A terminal that keeps what is written to it. */
class Terminal extends EventEmitter {
  text = '';
  raw: boolean | undefined;
  readonly input = Object.assign(new PassThrough(), {
    isTTY: true,
    setRawMode: (on: boolean) => void (this.raw = on),
  }) as unknown as Input & PassThrough;

  constructor(
    public columns: number,
    public rows: number,
  ) {
    super();
  }

  write(text: string): boolean {
    this.text += text;
    return true;
  }

  resize(width: number, height: number): void {
    [this.columns, this.rows] = [width, height];
    this.emit('resize');
  }

  /** The rows of the last frame. */
  get shown(): string[] {
    const frame = this.text.slice(this.text.lastIndexOf('\u001b[H'));
    return frame.split('\r\n').map(stripVTControlCharacters);
  }
}

function open(terminal: Terminal, pressed: (key: string) => void = () => undefined): LiveScreen {
  return new LiveScreen(terminal as unknown as Output, terminal.input, pressed);
}

describe('A live screen', () => {
  it('fills the rows that the terminal has, and no more columns', () => {
    const terminal = new Terminal(10, 4);
    const screen = open(terminal);
    screen.draw(() => ['short', 'exactly 10', 'more than 10']);
    assert.deepEqual(terminal.shown, ['short', 'exactly 10', 'more than…', '']);
    screen.draw(() => ['1', '2', '3', '4', '5', '6']);
    assert.deepEqual(terminal.shown, ['1', '2', '3', '… 3 more l…'.slice(0, 9) + '…']);
  });

  it('is drawn again for the new width when the window changes', () => {
    const terminal = new Terminal(80, 5);
    open(terminal).draw((width) => wrap('one two three', width));
    assert.deepEqual(terminal.shown, ['one two three', '', '', '', '']);
    terminal.resize(8, 3);
    assert.deepEqual(terminal.shown, ['one two', 'three', '']);
  });

  it('passes keys on, and leaves the terminal as it was', async () => {
    const terminal = new Terminal(80, 5);
    const pressed: string[] = [];
    const screen = open(terminal, (key) => pressed.push(key));
    assert.equal(terminal.raw, true);
    terminal.input.write('sß\u0003');
    await new Promise((resolve) => setImmediate(resolve));
    assert.deepEqual(pressed, ['s', 'ß', 'ctrl-c']);
    screen[Symbol.dispose]();
    assert.equal(terminal.raw, false);
    assert.match(terminal.text, /^\u001b\[\?1049h\u001b\[\?25l\u001b\[\?7l/);
    assert.match(terminal.text, /\u001b\[\?7h\u001b\[\?25h\u001b\[\?1049l$/);
    const { length } = terminal.text;
    terminal.resize(40, 5);
    assert.equal(terminal.text.length, length);
  });
});

describe('The width of a text', () => {
  it('counts two columns for a wide character and none for a colour', () => {
    assert.deepEqual(
      columns([
        ['节点', 'a'],
        ['node', 'b'],
      ]),
      ['  节点  a', '  node  b'],
    );
    assert.deepEqual(
      columns(
        [
          ['a', '1'],
          ['b', '20'],
        ],
        '',
        1,
      ),
      ['a   1', 'b  20'],
    );
    assert.equal(truncate('节点节点', 8), '节点节点');
    assert.equal(truncate('节点节点', 7), '节点节…');
    assert.equal(truncate('节点节点', 6), '节点…');
    assert.equal(truncate('\u001b[31mred and\u001b[39m plain', 6), '\u001b[31mred a…\u001b[39m');
    assert.equal(truncate('👩‍👩‍👧 family', 4), '👩‍👩‍👧 …');
    assert.equal(truncate('abc', 0), '');
  });

  it('divides a text between its words, also one with long words', () => {
    assert.deepEqual(wrap('  Check the firewall there.', 12), ['  Check the', '  firewall', '  there.']);
    assert.deepEqual(wrap('unbreakable is', 5), ['unbreakable', 'is']);
    assert.deepEqual(wrap('', 5), ['']);
    assert.deepEqual(wrap('as it is', Infinity), ['as it is']);
  });
});

describe('A duration', () => {
  it('has its two largest units', () => {
    const spans = [-5, 999, 59_999, 60_000, 3_605_000, 7_500_000, 90_000_000, 8.64e9 + 60_000];
    assert.deepEqual(spans.map(duration), [
      ...['0 s', '0 s', '59 s', '1 min', '1 h', '2 h 5 min', '1 d 1 h', '100 d'],
    ]);
  });
});
