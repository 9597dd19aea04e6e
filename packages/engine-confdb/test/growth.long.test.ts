import assert from 'node:assert/strict';
import { MemoryDatabase } from '@coterie/observe';
import { CsError, value } from '@coterie/sdk';
import { FakeClient } from '@coterie/test-support';
import { NO_GUARD } from '../dist/map-channel.js';
import { ObjectsEngine } from '../dist/objects.js';
import { ROOT } from '../dist/objects-wire.js';
import { ReplicatedMap } from '../dist/replicated-map.js';

const ONE = value.u8(1);
/** A job has so many parts in its small form. Quadratic work costs as many times more in one piece. */
const PARTS = 20;
/** The margin for caches, logarithms and the garbage collector. */
const MAX_RATIO = 5;

class Node {
  readonly database = new MemoryDatabase((error) => assert.ifError(error));
  readonly engine = new ObjectsEngine(this.database, new ReplicatedMap(this.database), undefined);
  readonly client = this.connect();

  connect(): FakeClient {
    const client = new FakeClient();
    this.engine.onConnect(client);
    return client;
  }

  /** Sets keys below `app` in scattered order, and returns that object. */
  fill(count: number, nameOf = (n: number) => `item.${n}.key`): bigint {
    for (let n = 0; n < count; n++) this.database.set(`app.${nameOf((n * 7919) % count)}`, ONE);
    return this.find(ROOT, 'app')[0]!;
  }

  find(object: bigint, name: string): bigint[] {
    const { engine, client } = this;
    engine.search({ object, name, guard: NO_GUARD }, client);
    const search = client.answer().view.getUint32(24, true);
    for (const found: bigint[] = []; ;) {
      engine.next({ search }, client);
      const { error, view } = client.answer();
      if (error !== CsError.OK) return found;
      found.push(view.getBigUint64(24, true));
    }
  }

  succeeded(): void {
    assert.equal(this.client.answer().error, CsError.OK);
  }
}

function isLinear(title: string, size: number, job: (node: Node, count: number) => void): void {
  const cpuMs = (parts: number): number => {
    const before = process.cpuUsage();
    for (let part = 0; part < parts; part++) job(new Node(), size / parts);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1000;
  };
  it(title, () => {
    const [inParts, atOnce] = [cpuMs(PARTS), cpuMs(1)];
    assert.ok(atOnce < MAX_RATIO * inParts, `${atOnce} ms at once, and ${inParts} ms in ${PARTS} parts`);
  });
}

describe('The CPU time of the database grows no faster than the job:', () => {
  isLinear('keys are added before all others, and deleted', 100_000, ({ database }, count) => {
    for (let n = count; n > 0; n--) database.set(`key${1e6 + n}`, ONE);
    for (const key of database.keys('key')) assert.ok(database.delete(key));
  });

  isLinear('each key has a tracker', 10_000, (node, count) => {
    let changes = 0;
    for (let n = 0; n < count; n++) node.database.track(`app.item.${n}.key`, n % 2 === 0, () => changes++);
    node.fill(count);
    assert.equal(changes, count);
  });

  isLinear('objects are found', 20_000, (node, count) => {
    assert.equal(node.find(node.fill(count), 'item').length, count);
  });

  isLinear('objects of one name are created', 4000, (node, count) => {
    const object = node.fill(count);
    for (let n = 0; n < count; n++) {
      node.engine.create({ object, name: 'item' }, node.client);
      node.succeeded();
    }
  });

  isLinear('tracked objects are destroyed', 5000, (node, count) => {
    const objects = node.find(node.fill(count), 'item');
    const trackers = Array.from({ length: count / 250 }, () => node.connect());
    objects.forEach((object, n) =>
      node.engine.track({ object, recursive: 1 }, trackers[n % trackers.length]!),
    );
    for (const object of objects) {
      node.engine.destroy({ object }, node.client);
      node.succeeded();
    }
    assert.equal(
      trackers.flatMap((each) => each.take()).filter(({ kind }) => kind === 'event').length,
      count,
    );
  });

  isLinear('the keys of an object are listed', 4000, (node, count) => {
    const object = node.fill(count, (n) => `key${n}`);
    for (let position = 0; position < count; position++) {
      node.engine.keyAt({ object, position, guard: NO_GUARD }, node.client);
      node.succeeded();
    }
  });
});
