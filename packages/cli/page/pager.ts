import { element, setText } from './element.js';

const TURNS = ['First', 'Previous', 'Next', 'Last'] as const;
export type Turn = (typeof TURNS)[number];

/** The buttons below a table that has several pages. */
export class Pager {
  private readonly bar = element('div', '', 'pager');
  private readonly buttons = TURNS.map((name) => element('button', name));
  private readonly place = element('span', '', 'quiet');

  /** @param turn shows the page that a button names */
  constructor(table: HTMLElement, turn: (to: Turn) => void | Promise<void>) {
    const region = table.parentElement!;
    const go = async (to: Turn): Promise<void> => {
      await turn(to);
      region.focus({ preventScroll: true });
      region.parentElement!.scrollIntoView();
    };
    this.buttons.forEach((button, i) => button.addEventListener('click', () => void go(TURNS[i]!)));
    this.bar.append(...this.buttons, this.place);
    this.bar.hidden = true;
    region.after(this.bar);
  }

  show(place: string, hasPrevious: boolean, hasNext: boolean, hasFirst = hasPrevious): void {
    setText(this.place, place);
    const enabled = [hasFirst, hasPrevious, hasNext, hasNext];
    this.buttons.forEach((button, i) => (button.disabled = !enabled[i]));
    this.bar.hidden = !enabled.includes(true);
  }
}
