import { setTimeout } from 'node:timers/promises';
import { unlessHung } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import { LiveNode } from './node.js';

/** Milliseconds between two attempts to reach a daemon that has gone. */
const PAUSE = 1000;

/**
 * Gives `use` a connection to the node, and a new one whenever the daemon has gone and come back, until `use` returns.
 * @param place the run folder, or a function that finds it before each attempt
 * @param lost is told why the daemon does not answer
 * @param patient waits for the daemon also if it does not answer at first
 * @throws CoterieError COTERIE_E_CLIENT_* if the daemon does not answer at first
 */
export async function keepConnected(
  place: string | (() => string),
  signal: AbortSignal,
  use: (node: LiveNode) => Promise<void>,
  lost: (error: CoterieError) => void,
  patient = false,
): Promise<void> {
  let reached = patient;
  while (!signal.aborted) {
    const runDir = typeof place === 'string' ? place : place();
    try {
      await using node = await unlessHung(runDir, (hung) =>
        LiveNode.connect(runDir, AbortSignal.any([signal, hung])),
      );
      reached = true;
      return await unlessHung(
        runDir,
        () => use(node),
        () => node.ping(),
      );
    } catch (error) {
      if (signal.aborted) return;
      if (!reached || !(error instanceof CoterieError)) throw error;
      lost(error);
    }
    await setTimeout(PAUSE, undefined, { signal }).catch(() => undefined);
  }
}
