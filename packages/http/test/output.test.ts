import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import type { ServerResponse } from 'node:http';
import { Output } from '../dist/output.js';

/** A peer that reads only at `drain`. */
class Peer extends EventEmitter {
  destroyed = false;
  got = '';
  readonly response = this as unknown as ServerResponse;

  write(text: string): boolean {
    this.got += text;
    return false;
  }

  destroy(): void {
    this.destroyed = true;
    this.emit('close');
  }
}

describe('the output of streams', () => {
  it('bounds all backlogs together, and disconnects the peers that have stalled longest', () => {
    const output = new Output(100);
    const peers = Array.from({ length: 5 }, () => new Peer());
    const [reader] = peers;
    for (let round = 0; round < 9; round++) {
      for (const { response } of peers) output.write(response, `${round}`.repeat(10));
      reader!.emit('drain');
    }
    assert.deepEqual(
      peers.map(({ destroyed }) => destroyed),
      [false, true, true, true, false],
    );
    assert.equal(reader!.got.length, 90);
    for (const peer of peers) peer.destroy();
  });

  it('keeps only the latest result of a watch, unless the peer has it already', () => {
    const output = new Output(3);
    const peer = new Peer();
    for (const results of ['abc', 'dc']) {
      for (const result of results) output.replace(peer.response, result);
      peer.emit('drain');
    }
    assert.deepEqual([peer.got, peer.destroyed], ['ac', false]);
  });
});
