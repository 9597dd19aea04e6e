import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { started } from './defined-engines.js';

const notes = defineEngine({
  name: 'notes',
  tables: { rows: table<string>() },
  commands: {
    set: ({ rows }, key: string, text: string) => void rows.set(key, text),
    erase: ({ rows }, key: string) => rows.delete(key),
  },
});

describe('The backup of a node', () => {
  it('contains the present rows, and none that was deleted or overwritten', async () => {
    const c = await started([notes], { nodes: 1 });
    const client = c.use(notes);
    const texts = ['kept-text', 'deleted-text', 'overwritten-text', 'latest-text'];
    const inBackup = (): string[] => {
      const records = c.node(1).backup()!.get('notes')!;
      const bytes = Buffer.concat(records.map(([, value]) => value));
      return texts.filter((text) => bytes.includes(text));
    };
    for (const at of [0, 1, 2]) await client.set(`${at}`, texts[at]!);
    assert.deepEqual(inBackup(), texts.slice(0, 3));
    await client.erase('1');
    await client.set('2', 'latest-text');
    assert.deepEqual(inBackup(), ['kept-text', 'latest-text']);
  });
});
