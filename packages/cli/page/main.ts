import { Charts } from './charts.js';
import { DataView } from './data.js';
import { DatabaseView } from './database.js';
import { byId, setText } from './element.js';
import { moment } from './numbers.js';
import type { State, Update } from './update.js';
import { here, showEngines, showRing } from './views.js';

/** Milliseconds without news after which something is wrong: there is some each second. */
const PATIENCE = 5000;
/** Milliseconds for which a page goes on in the background, where it would keep the daemon busy forever. */
const BACKGROUND = 600_000;

const views = Array.from(document.querySelectorAll<HTMLElement>('[data-view]'));
const links = Array.from(document.querySelectorAll<HTMLAnchorElement>('nav a'));
const charts = new Charts(byId('charts'));
const engineData = new DataView();
const database = new DatabaseView();

let state: State | undefined;
/** When the daemon has told the state, by the clock of this page. */
let heard = performance.now();
let heardAt = '';
let trouble: string | undefined;
let updates: EventSource | undefined;
let leaving: number | undefined;

function chosen(): string {
  const wanted = location.hash.slice(1);
  return views.find(({ dataset }) => dataset['view'] === wanted)?.dataset['view'] ?? 'ring';
}

function draw(): void {
  const view = chosen();
  for (const link of links) {
    if (link.hash === `#${view}`) link.setAttribute('aria-current', 'page');
    else link.removeAttribute('aria-current');
  }
  byId('waiting').hidden = state !== undefined;
  for (const each of views) each.hidden = state === undefined || each.dataset['view'] !== view;
  if (state === undefined) return;
  setText(byId('cluster'), state.cluster || 'Unnamed cluster');
  document.title = `${state.quorate ? '' : '(!) '}${state.cluster || 'Cluster'} – Coterie`;
  setText(byId('source'), `Seen from ${here(state)} at ${heardAt}. This page is read-only.`);
  if (view === 'ring') showRing(state);
  else if (view === 'engines') showEngines(state);
  else if (view === 'data') engineData.open();
  else database.open();
}

/** Says above the last state that it is old, and why. */
function warn(): void {
  const silent = performance.now() - heard > PATIENCE;
  const reason = trouble ?? (silent ? 'The daemon is not responding.' : undefined);
  const target = byId('trouble');
  const old = state === undefined ? '' : ` Last update at ${heardAt}.`;
  setText(target, reason === undefined ? '' : `${reason}${old} The page reconnects automatically.`);
  target.hidden = reason === undefined;
  document.body.classList.toggle('old', reason !== undefined);
}

function listen(): void {
  const source = new EventSource('updates');
  updates = source;
  source.addEventListener('message', ({ data }: MessageEvent<string>) => take(JSON.parse(data) as Update));
  source.addEventListener('error', () => {
    trouble = 'The command "coterie dashboard" is not responding.';
    draw();
    warn();
    // The browser only tries again by itself if the connection broke, and not after a refusal.
    if (source.readyState === EventSource.CLOSED) setTimeout(listen, PATIENCE);
  });
}

function take(update: Update): void {
  trouble = update.trouble && `The daemon is not responding: ${update.trouble}.`;
  if (trouble === undefined && update.state !== undefined) {
    state = update.state;
    heard = performance.now() - (update.now - state.at);
    heardAt = moment(state.at);
  }
  draw();
  charts.take(update.points, update.now);
  warn();
}

function leave(): void {
  updates?.close();
  updates = undefined;
}

document.addEventListener('visibilitychange', () => {
  clearTimeout(leaving);
  if (document.hidden) leaving = setTimeout(leave, BACKGROUND);
  else if (updates === undefined) listen();
});
addEventListener('hashchange', draw);
setInterval(warn, 1000);
draw();
listen();
