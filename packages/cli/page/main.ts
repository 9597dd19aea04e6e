import { ask } from './ask.js';
import { Charts } from './charts.js';
import { DataView } from './data.js';
import { DatabaseView } from './database.js';
import { byId, setText } from './element.js';
import { moment } from './numbers.js';
import { showPrograms } from './programs.js';
import type { State, Update } from './update.js';
import { here, showEngines, showRing, votesText } from './views.js';

/** Milliseconds between two requests. A stream would occupy one of the six connections that all tabs share. */
const INTERVAL = 1000;
/** Milliseconds without news after which something is wrong: there is some each second. */
const PATIENCE = 5000;
/** Milliseconds after which a request is given up. The command needs 8 s to notice a daemon that hangs. */
const TIMEOUT = 15_000;
/** Milliseconds for which a page goes on in the background, where it would keep the daemon busy forever. */
const BACKGROUND = 600_000;

const views = Array.from(document.querySelectorAll<HTMLElement>('[data-view]'));
const links = Array.from(document.querySelectorAll<HTMLAnchorElement>('nav a'));
const charts = new Charts(byId('charts'));
const engineData = new DataView();
const database = new DatabaseView();

let view = 'ring';
let state: State | undefined;
/** When the daemon has told the state, and when the page was last visible, by the clock of this page. */
let heard = performance.now();
let seen = heard;
let trouble: string | undefined;
/** The time of the charts' last point. */
let charted = 0;
let isAsking = false;

/** Opens what the URL names. */
function open(): void {
  const [wanted, query = ''] = location.hash.slice(1).split('?');
  view = views.find(({ dataset }) => dataset['view'] === wanted)?.dataset['view'] ?? 'ring';
  for (const link of links) link.ariaCurrent = link.hash.split('?')[0] === `#${view}` ? 'page' : null;
  if (view === 'data') engineData.open(query);
  else if (view === 'database') database.open();
  draw();
}

function draw(): void {
  const reason =
    trouble ?? (performance.now() - heard > PATIENCE ? 'The daemon is not responding.' : undefined);
  warn(reason);
  byId('waiting').hidden = state !== undefined;
  for (const each of views) each.hidden = state === undefined || each.dataset['view'] !== view;
  if (state === undefined) return;
  setText(byId('cluster'), state.cluster || 'Unnamed cluster');
  const mark = state.quorate && reason === undefined ? '' : '(!) ';
  document.title = `${mark}${state.cluster || 'Cluster'} – Coterie`;
  setText(byId('source'), `Seen from ${here(state)} at ${moment(state.at)}. This page is read-only.`);
  if (view === 'ring') showRing(state, reason !== undefined);
  else if (view === 'engines') showEngines(state);
  else if (view === 'programs') showPrograms(state);
  else (view === 'data' ? engineData : database).reader.follow(reason === undefined ? state.ring : undefined);
}

/** Says above every view that it is old and why, or that the node has no quorum. */
function warn(reason: string | undefined): void {
  const target = byId('trouble');
  const old = state === undefined ? '' : ` Last update at ${moment(state.at)}.`;
  const quorum =
    state?.quorate === false
      ? `There is no quorum on ${here(state)} (${votesText(state)}). Its data may be out of date.`
      : '';
  setText(target, reason === undefined ? quorum : `${reason}${old} The page reconnects automatically.`);
  target.hidden = target.textContent === '';
  document.body.classList.toggle('old', reason !== undefined);
}

async function refresh(): Promise<void> {
  if (!document.hidden) seen = performance.now();
  if (performance.now() - seen > BACKGROUND) return;
  if (isAsking) return draw();
  isAsking = true;
  try {
    take(await ask<Update>(`updates?after=${charted}`, AbortSignal.timeout(TIMEOUT)));
  } catch (error) {
    trouble = (error as Error).message;
  }
  isAsking = false;
  draw();
}

function take(update: Update): void {
  trouble = update.trouble && `The daemon is not responding: ${update.trouble}.`;
  if (trouble === undefined && update.state !== undefined) {
    state = update.state;
    heard = performance.now() - (update.now - state.at);
  }
  charted = update.points.at(-1)?.at ?? charted;
  charts.take(update.points, update.now);
}

// The link's own fragment would replace that of the view.
byId('skip').addEventListener('click', (event) => {
  event.preventDefault();
  byId('content').focus();
});
document.addEventListener('visibilitychange', () => void refresh());
addEventListener('hashchange', open);
setInterval(() => void refresh(), INTERVAL);
open();
void refresh();
