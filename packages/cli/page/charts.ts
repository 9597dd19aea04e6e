import uPlot from './uplot.js';
import { element, setText } from './element.js';
import { megabytes, milliseconds, rate } from './numbers.js';
import type { Point } from './update.js';

/** Seconds that the charts cover at least, and at most. */
const SHORTEST = 60;
const SPAN = 600;
/** Seconds without a point after which a line is broken: nobody looked, or the daemon did not answer. */
const GAP = 4;
const HEIGHT = 150;
/** The pixels that a time needs. It is centred on its tick, which can be at the end of the axis. */
const LABEL_WIDTH = 64;

interface Chart {
  readonly name: string;
  readonly value: (point: Point) => number | undefined;
  readonly text: (point: Point) => string;
}

const charts: readonly Chart[] = [
  {
    name: 'Token rotation',
    value: ({ token }) => token,
    text: ({ token }) => (token === undefined ? 'no token' : `${milliseconds(token)} ms`),
  },
  {
    name: 'Messages per second',
    value: ({ messages }) => messages,
    text: ({ messages, bytes }) => `${rate(messages)}, ${megabytes(bytes)} MB`,
  },
  { name: 'Retransmissions per second', value: ({ resent }) => resent, text: ({ resent }) => rate(resent) },
  { name: 'Send queue (packets)', value: ({ queue }) => queue, text: ({ queue }) => rate(queue) },
];

/** Line charts over the same time. The pointer shows the values of a moment in all of them. */
export class Charts {
  private points: Point[] = [];
  private readonly drawn: { readonly chart: Chart; readonly plot: uPlot; readonly now: HTMLElement }[];

  constructor(private readonly parent: HTMLElement) {
    this.drawn = charts.map((chart) => this.add(chart));
    new ResizeObserver(() => this.resize()).observe(parent);
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => {
      for (const { plot } of this.drawn) plot.redraw();
    });
  }

  take(points: readonly Point[], now: number): void {
    // The clock may have been set back.
    this.points = this.points.filter(({ at }) => at <= now);
    const last = this.points.at(-1)?.at ?? 0;
    this.points.push(...points.filter(({ at }) => at > last));
    this.points = this.points.filter(({ at }) => at > now - SPAN * 1000);
    // A gap is a moment without values.
    const moments = this.points.flatMap((point, i): (Point | { at: number })[] => {
      const before = this.points[i - 1];
      return before !== undefined && point.at - before.at > GAP * 1000
        ? [{ at: before.at + 1 }, point]
        : [point];
    });
    const times = moments.map(({ at }) => at / 1000);
    const max = now / 1000;
    const min = Math.max(max - SPAN, Math.min(times[0] ?? max, max - SHORTEST));
    for (const { chart, plot } of this.drawn) {
      plot.setData(
        [times, moments.map((each) => ('messages' in each ? (chart.value(each) ?? null) : null))],
        false,
      );
      plot.setScale('x', { min, max });
    }
    this.tell();
  }

  private add(chart: Chart): Charts['drawn'][number] {
    const figure = element('figure', '', 'card');
    const caption = element('figcaption', `${chart.name} `);
    const now = element('strong', '…');
    caption.append(now);
    const place = element('div');
    place.setAttribute('role', 'img');
    place.setAttribute('aria-label', `${chart.name} in the last ten minutes`);
    figure.append(caption, place);
    this.parent.append(figure);
    const colour = (name: string) => () => getComputedStyle(this.parent).getPropertyValue(name);
    const axis = {
      stroke: colour('--quiet'),
      grid: { stroke: colour('--line'), width: 1 },
      ticks: { show: false },
    };
    const options: uPlot.Options = {
      width: this.width(),
      height: HEIGHT,
      padding: [8, LABEL_WIDTH / 2, 0, 0],
      legend: { show: false },
      cursor: { sync: { key: 'charts' }, y: false, drag: { x: false } },
      scales: { x: { auto: false }, y: { range: (_, _min, max) => [0, Math.max(1, max * 1.1)] } },
      series: [
        {},
        { stroke: colour('--accent'), fill: colour('--accent-soft'), width: 1.5, points: { show: false } },
      ],
      axes: [
        {
          ...axis,
          size: 24,
          space: LABEL_WIDTH,
          values: (_, ticks, _axis, _space, step) => ticks.map((tick) => clock(tick, step)),
        },
        { ...axis, size: 48, space: 36, values: (_, ticks) => ticks.map(short) },
      ],
      hooks: { setCursor: [() => this.tell()] },
    };
    return { chart, plot: new uPlot(options, [[], []], place), now };
  }

  /** Says the values at the pointer, or else the last ones. */
  private tell(): void {
    for (const { chart, plot, now } of this.drawn ?? []) {
      const { idx } = plot.cursor;
      const at = typeof idx === 'number' ? plot.data[0][idx] : undefined;
      const point = this.points.find((each) => each.at / 1000 === at) ?? this.points.at(-1);
      setText(now, point === undefined ? '…' : chart.text(point));
    }
  }

  private resize(): void {
    for (const { plot } of this.drawn) plot.setSize({ width: this.width(), height: HEIGHT });
  }

  /** The width of a chart without the padding around it. */
  private width(): number {
    const figure = this.parent.querySelector('figure');
    return Math.max(120, (figure?.clientWidth ?? 320) - 24);
  }
}

/** The seconds are only there if the ticks differ in them. */
function clock(time: number, step: number): string {
  const second = step < 60 ? ({ second: '2-digit' } as const) : {};
  const format = { hour: '2-digit', minute: '2-digit', ...second, hourCycle: 'h23' } as const;
  return new Date(time * 1000).toLocaleTimeString('en', format);
}

function short(value: number): string {
  return value.toLocaleString('en', { notation: 'compact' });
}
