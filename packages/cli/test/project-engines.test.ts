import assert from 'node:assert/strict';
import processes from 'node:child_process';
import { EventEmitter } from 'node:events';
import { pretending } from '@coterie/test-support/pretend';
import { projectEngines } from '../dist/dev/project-engines.js';

describe('The engines of a project', () => {
  const pretend = pretending();

  /** Returns the chosen files. Each argument has the form "FILE ENGINE VERSION". */
  async function chosen(...exported: string[]): Promise<string[]> {
    const engines = exported
      .map((each) => each.split(' '))
      .map(([file, name, max]) => ({ file, manifest: { name, service: { wire: { max: Number(max) } } } }));
    const child = new EventEmitter();
    pretend(processes, { spawn: () => child });
    const found = projectEngines('/none', new AbortController().signal);
    child.emit('message', { engines });
    child.emit('close');
    return (await found).map(({ file }) => file);
  }

  it('are the latest version of each, whatever its file is called', async () => {
    assert.deepEqual(await chosen('shop.js shop 9', 'a.js shop 10', 'b.js bank 1'), ['a.js', 'b.js']);
  });

  it('come from the file with their name if several have that version, and are never guessed', async () => {
    assert.deepEqual(await chosen('a.js shop 2', 'src/shop.js shop 2'), ['src/shop.js']);
    await assert.rejects(chosen('a.js shop 2', 'b.js shop 2'), /a\.js and b\.js both define shop/);
  });
});
