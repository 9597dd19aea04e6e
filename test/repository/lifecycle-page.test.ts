import assert from 'node:assert/strict';
import { definePlugin, provide, ServiceEngine, token, type Engine } from '@coterie/sdk';
import { text } from '@coterie/test-support/sources';
import { cluster } from '@coterie/testkit';

const SERVICE = 2100;

describe('The page on the life of a plugin', () => {
  it('lists the hooks in the order in which a node first calls them', async () => {
    const called = new Set<string>();
    const hook = (name: string) => (): void => void called.add(name);
    const asyncHook = (name: string) => async (): Promise<void> => hook(name)();

    class Recorder implements Engine {
      start = hook('engine start');
      onView = hook('engine onView');
      sync = { init() {}, abort() {}, process: () => 'done' as const, activate: hook('engine sync') };
      onSynchronised = hook('engine onSynchronised');
      onConnect = hook('engine onConnect');
      quiesce = asyncHook('engine quiesce');
      onDisconnect = hook('engine onDisconnect');
      leaving = hook('engine leaving');
      stop = hook('engine stop');
    }
    ServiceEngine({ name: 'recorder', service: SERVICE })(Recorder);
    class FrontEnd {
      start = asyncHook('front-end start');
      stop = asyncHook('front-end stop');
    }
    const service = provide(token('recorder'), {
      useValue: {},
      start: hook('service start'),
      ready: hook('service ready'),
      quiesce: hook('service quiesce'),
      stop: hook('service stop'),
    });
    const plugin = definePlugin({ engines: [Recorder], frontEnds: [FrontEnd], provides: [service] });

    const c = cluster({ nodes: 1, plugins: [{ name: 'recorder', plugin }] });
    c.start();
    await c.runUntil(() => called.has('service ready'));
    c.node(1).connect(SERVICE);
    await c.runUntil(() => called.has('engine onConnect'));
    c.node(1).leave();
    await c.runUntil(() => called.has('service stop'));

    const rows = text('docs/reference/lifecycle.md').matchAll(/^\| ([a-z-]+) +\| `(\w+)`/gm);
    assert.deepEqual(
      [...called],
      Array.from(rows, ([, part, name]) => `${part} ${name}`),
    );
  });
});
