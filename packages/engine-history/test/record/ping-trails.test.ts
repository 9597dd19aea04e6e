import assert from 'node:assert/strict';
import type { LinkStatus } from '@coterie/sdk';
import { PingTrails } from '../../dist/record/ping-trails.js';

type Totals = readonly [sent: number, answered: number, received: number];

/** The trail to node 2 after these samples of each link. */
function trailOf(...links: readonly (readonly Totals[])[]): string | undefined {
  const trails = new PingTrails();
  for (const second of links[0]!.keys())
    trails.sample(
      links.map((samples, link) => {
        const [sent, answered, received] = samples[second]!;
        const peers = [{ nodeId: 2, address: '', up: true, pings: { sent, answered, received } }];
        return { link, up: true, peers } as unknown as LinkStatus;
      }),
    );
  return trails.troubled()?.[2];
}

// prettier-ignore
const [failing, sound, late, replaced]: readonly Totals[][] = [
  [[0, 0, 0], [1, 1, 1], [3, 2, 2], [4, 2, 3], [5, 2, 3], [5, 2, 3]],
  [[0, 0, 0], [1, 1, 1], [2, 2, 2], [3, 3, 3], [4, 4, 4], [5, 5, 5]],
  [[0, 0, 0], [1, 0, 0], [2, 0, 1], [3, 3, 3], [5, 4, 4], [6, 6, 6]],
  [[9, 1, 1], [10, 2, 2], [0, 0, 0], [1, 1, 1]],
];

describe('The trail of the pings to a peer', () => {
  it('tells loss, a one-way path and silence apart', () => assert.equal(trailOf(failing!), '+~<-.'));
  it('does not count a late answer as lost', () => assert.equal(trailOf(late!), undefined));
  it('shows no loss while another link works', () => assert.equal(trailOf(failing!, sound!), undefined));
  it('begins anew with the totals', () => assert.equal(trailOf(replaced!), undefined));
});
