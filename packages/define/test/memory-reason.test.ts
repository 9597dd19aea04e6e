import assert from 'node:assert/strict';
import { memoryReasonOf, missingStoreOf } from '../dist/ring/durability.js';

describe('A node keeps an engine in memory', () => {
  const specOf = (durable: boolean | undefined): never => ({ name: 'desk', durable }) as never;
  const portsOf = (agreement?: object, value?: string, more: object = {}): never =>
    ({
      Cluster: { agreement },
      Database: new Map(value ? [['system.memory_engines', { value }]] : []),
      ...more,
    }) as never;
  const NO_FOLDER = { custody: { volatile: true } };

  it('as its definition says, whatever the node prefers', () => {
    assert.equal(memoryReasonOf(specOf(true), portsOf(NO_FOLDER, 'desk')), undefined);
    assert.equal(memoryReasonOf(specOf(false), portsOf(NO_FOLDER, 'desk')), 'definition');
  });

  it('otherwise if the node has no folder', () => {
    assert.equal(memoryReasonOf(specOf(undefined), portsOf(NO_FOLDER, 'desk')), 'noFolder');
    for (const agreement of [undefined, {}, { custody: {} }, { custody: { volatile: false } }])
      assert.equal(memoryReasonOf(specOf(undefined), portsOf(agreement)), undefined);
  });

  it('otherwise if the setting lists exactly its name', () => {
    assert.deepEqual(
      ['desk', 'web, desk', 'desk\tweb', 'desks des my-desk'].map((names) =>
        memoryReasonOf(specOf(undefined), portsOf({}, names)),
      ),
      ['setting', 'setting', 'setting', undefined],
    );
  });

  it('or else needs a plugin that stores data, and names the remedies that would work', () => {
    const faults = (durable: boolean | undefined, ports = portsOf()): string =>
      missingStoreOf(specOf(durable), ports)
        .map(({ code, message }) => `${code}: ${message}`)
        .join();
    assert.match(
      faults(undefined),
      /^COTERIE_E_PLUGIN_REQUIRES: .*store-leveldb.*"durable: false".*system\.memory_engines$/,
    );
    assert.match(faults(true), /store-leveldb.*"durable: false" in its definition$/);
    assert.equal(faults(false), '');
    assert.equal(faults(undefined, portsOf({}, undefined, { DurableStores: {} })), '');
    assert.equal(faults(undefined, portsOf({}, 'desk')), '');
  });
});
