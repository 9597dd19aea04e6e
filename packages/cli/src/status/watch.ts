import { setTimeout } from 'node:timers/promises';
import { printableJson } from '@coterie/sdk/portable';
import { keepConnected } from '../live/keep-connected.js';
import { LiveView } from '../live/view.js';
import { findings } from './findings.js';
import { liveScreen } from './live-screen.js';
import type { Snapshot } from './snapshot.js';

/** Milliseconds after which the ages on the screen are wrong. */
const SECOND = 1000;
/** Milliseconds for further changes that belong to the first one. */
const SETTLING = 100;

/** Shows the state of a node until the user ends it. For a file or a program, it only writes what has changed. */
export async function watchStatus(runDir: string, json: boolean): Promise<void> {
  const terminal = process.stdout.isTTY && !json;
  using view = new LiveView(terminal);
  let before = '';
  await keepConnected(
    runDir,
    view.signal,
    async (node) => {
      while (!view.signal.aborted) {
        const now = await node.snapshot();
        const state = essence(now);
        if (terminal || state !== before) {
          const at = Date.now();
          view.show((columns) =>
            json
              ? [printableJson(JSON.stringify({ ...now, findings: findings(now) }))]
              : liveScreen(now, at, columns),
          );
        }
        before = state;
        await node.changed.wait(SECOND);
        await setTimeout(SETTLING, undefined, { signal: view.signal }).catch(() => undefined);
      }
    },
    (error) => view.lost(error),
  );
}

/** The state without what changes all the time. */
function essence({ counters: _, links, slow, starved, ...others }: Snapshot): string {
  return JSON.stringify({
    ...others,
    slow: slow?.map(({ from, to }) => [from, to]),
    starved: starved?.map(({ node }) => node),
    links: links.map((link) => ({
      ...link,
      latency: undefined,
      mtuUncertain: undefined,
      loss: link.loss !== undefined,
    })),
  });
}
