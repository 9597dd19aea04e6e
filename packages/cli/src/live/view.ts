import { interruption, paint, printable, readerGone } from '@coterie/cli-kit';
import { wrap } from '../width.js';
import { LiveScreen, type Render } from './screen.js';

/**
 * What a command shows again and again: on the whole terminal, or for a file or a program as one text after the other.
 */
export class LiveView implements Disposable {
  /** Aborts when the user wants to end the command, or nobody reads its output any more. */
  readonly signal: AbortSignal;
  private readonly screen: LiveScreen | undefined;
  private render: Render = () => [];

  /** @param pressed gets the keys, except for those that end the command */
  constructor(terminal: boolean, pressed: (key: string) => void = () => undefined) {
    const quit = new AbortController();
    this.signal = interruption(AbortSignal.any([readerGone, quit.signal]));
    if (!terminal) return;
    this.screen = new LiveScreen(process.stdout, process.stdin, (key) =>
      key === 'q' || key === 'ctrl-c' ? quit.abort() : pressed(key),
    );
  }

  show(render: Render): void {
    this.render = render;
    if (this.screen === undefined) process.stdout.write(`${render(Infinity).join('\n')}\n`);
    else this.screen.draw(render);
  }

  /** Says above the last lines that they are old. */
  lost({ message }: Error): void {
    const trouble: Render = (columns) => [
      ...wrap(printable(message), columns).map(paint.bad),
      '  The command reconnects when the daemon is back.',
    ];
    if (this.screen === undefined) process.stderr.write(`${trouble(Infinity).join('\n')}\n`);
    else this.screen.draw((columns) => [...trouble(columns), '', ...this.render(columns)]);
  }

  [Symbol.dispose](): void {
    this.screen?.[Symbol.dispose]();
  }
}
