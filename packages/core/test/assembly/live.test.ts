import assert from 'node:assert/strict';
import { LiveNodelist, LiveSection } from '../../dist/assembly/live.js';

describe("A plugin's view of the configuration", () => {
  const text = (line: string): string => line.toUpperCase();
  const failed = (error: unknown): never => assert.fail(error as Error);

  /** Each key of the section `pg` that begins with "pass" is secret. */
  const configurationOf = (pg?: object): never =>
    ({
      section: (name: string) => ({ ...(name === 'pg' && pg) }),
      lineOf: (name: string) => Number(name === 'pg' && pg !== undefined),
      secrets: {
        keysOf: (name: string) =>
          Object.keys(name === 'pg' ? (pg ?? {}) : {}).filter((key) => key.startsWith('pass')),
        redactor: { text },
      },
    }) as never;
  const sectionOf = (pg?: object): LiveSection => new LiveSection(configurationOf(pg), () => 'pg', failed);

  it('knows the secrets of its section, and how to redact them', () => {
    const { section, present, secretKeys, redact } = sectionOf({ password: 'a', port: 1 });
    assert.deepEqual(
      [section, present, secretKeys, redact],
      [{ password: 'a', port: 1 }, true, ['password'], text],
    );
    assert.equal(sectionOf().present, false);
  });

  it('tells its listeners of each change, and knows a new secret by then', () => {
    const live = sectionOf();
    const told: unknown[] = [];
    live.onReload((section) => told.push([section, live.present, live.secretKeys]));
    for (const pg of [undefined, {}, {}, { password: 'a' }, { password: 'a' }, undefined])
      live.reload(configurationOf(pg));
    assert.deepEqual(told, [
      [{}, true, []],
      [{ password: 'a' }, true, ['password']],
      [{}, false, []],
    ]);
  });

  it('lets validators refuse a section that is not yet in force', () => {
    const live = sectionOf({ port: 1 });
    const stop = live.onValidate((section, refuse) => refuse(section as never));
    assert.deepEqual(
      [live.validate(configurationOf({ port: 2 })), live.section],
      [[{ port: 2 }], { port: 1 }],
    );
    stop();
    assert.deepEqual(live.validate(configurationOf()), []);
  });

  it('tells the listeners of the nodelist only of changes to the nodes', () => {
    const of = (local: number, ...nodes: number[]): never => ({ local, nodes }) as never;
    const live = new LiveNodelist(of(1, 1), failed);
    const told: unknown[] = [];
    live.onReload(() => told.push([live.local, live.nodes]));
    for (const next of [of(1, 1), of(2, 1, 2), of(2, 1, 2)]) live.reload(next);
    assert.deepEqual(told, [[2, [1, 2]]]);
  });
});
