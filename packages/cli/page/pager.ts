import { element, setText } from './element.js';

/** The buttons below a table that has several pages. */
export class Pager {
  private readonly bar = element('div', '', 'pager');
  private readonly previous = element('button', 'Previous');
  private readonly next = element('button', 'Next');
  private readonly place = element('span', '', 'quiet');

  /** @param turn shows the next page, or with -1 the previous one */
  constructor(table: HTMLElement, turn: (step: number) => void | Promise<void>) {
    const region = table.parentElement!;
    const go = async (step: number): Promise<void> => {
      await turn(step);
      region.focus({ preventScroll: true });
      region.parentElement!.scrollIntoView();
    };
    this.previous.addEventListener('click', () => void go(-1));
    this.next.addEventListener('click', () => void go(1));
    this.bar.append(this.previous, this.next, this.place);
    this.bar.hidden = true;
    region.after(this.bar);
  }

  show(place: string, hasPrevious: boolean, hasNext: boolean): void {
    setText(this.place, place);
    this.previous.disabled = !hasPrevious;
    this.next.disabled = !hasNext;
    this.bar.hidden = !hasPrevious && !hasNext;
  }
}
