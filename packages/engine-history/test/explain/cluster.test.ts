import assert from 'node:assert/strict';
import type { HistoryClient, HistoryNode, HistoryPage } from '@coterie/engine-history/client';
import { CsError } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { askNodes } from '../../dist/cli/cluster.js';
import { beginOfIncident } from '../../dist/explain/changes.js';

const HOUR = 3_600_000;

/** A line a page, as if lines were long. */
function pagesOf(node: number): HistoryPage[] {
  const head = JSON.stringify({
    ...{ at: 0, up: 0, kind: 'node', format: 1, node, cluster: 'test' },
    ...{ names: { [node]: `node-${node}` }, settings: {} },
  });
  const ring = { kind: 'ring', left: [], joined: [2], rounds: 1, took: 9, sent: 1, heard: {} };
  return Array.from({ length: 100 }, (_, hour) => ({
    ...{ time: 0, head, begin: hour, end: hour + 1 },
    lines: [
      JSON.stringify({ at: hour * HOUR, up: hour * HOUR, ...ring, ring: `1.${hour}`, members: [1, 2] }),
    ],
  }));
}

/** The daemon of node 1. */
class Daemon {
  readonly node = 1;
  readonly read = new Map<number, number>();

  constructor(private readonly states: readonly HistoryNode['state'][]) {}

  nodes(): Promise<HistoryNode[]> {
    return Promise.resolve(this.states.map((state, i) => ({ node: i + 1, state })));
  }

  async *pages(node: number): AsyncGenerator<HistoryPage, void> {
    if (node === 3) throw new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.NOT_EXIST, 'gone');
    for (const page of pagesOf(node).reverse()) {
      this.read.set(node, (this.read.get(node) ?? 0) + 1);
      yield page;
    }
  }

  get client(): HistoryClient {
    return this as unknown as HistoryClient;
  }
}

describe('The histories of all nodes', () => {
  it('are read as far back as the change needs, and not further', async () => {
    const daemon = new Daemon(['answers', 'answers']);
    const { own, others } = await askNodes(daemon.client, (history) => beginOfIncident(history));
    assert.deepEqual([own.node, others.map(({ node }) => node)], [1, [2]]);
    assert.deepEqual([...daemon.read.values()], [2, 2]);
  });

  it('go back to the ring that is asked about', async () => {
    const daemon = new Daemon(['answers', 'answers']);
    const { own } = await askNodes(daemon.client, (history) => beginOfIncident(history, '1.90'));
    assert.ok(own.records.some((record) => record.kind === 'ring' && record.ring === '1.90'));
    assert.ok(daemon.read.get(1)! < 20);
  });

  it('lack those of nodes that do not answer, and name them', async () => {
    const daemon = new Daemon(['answers', 'silent', 'answers', 'absent']);
    const { others, missing } = await askNodes(daemon.client, () => HOUR);
    assert.deepEqual(others, []);
    assert.deepEqual(missing, [
      { node: 2, state: 'silent' },
      { node: 3, state: 'absent' },
      { node: 4, state: 'absent' },
    ]);
  });
});
