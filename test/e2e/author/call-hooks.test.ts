import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { remote } from '@coterie/http/client';
import { describeEngine, use, type Watchable } from '@coterie/sdk/define';
import { freeTcpPort, freeUdpPort, ROOT, temporaryFolder, until } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { startRing } from '@coterie/test-support/cluster/with-ring';
import { joining, MemberProject, onPorts, PATIENCE } from '@coterie/test-support/members/member-program';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import { coterieOn, writePlugin, type SmallPlugin } from './small-plugins.js';

const ADA = 'the-token-that-ada-holds-1';
const UNNAMED = 'a-token-without-a-name-1';

const TILL: SmallPlugin = {
  name: 'till',
  manifest: { kind: 'engine', service: { number: 2001, wire: { min: 1, max: 1 } } },
  code: `export const plugin = define.defineEngine({
      name: 'till', service: 2001, tables: { paid: define.table() }, expose: { calls: ['pay'] },
      schemas: { pay: true },
      commands: { pay: ({ paid }, cents) => (paid.set('last', cents), cents), wipe: ({ paid }) => paid.clear() },
      queries: { hello: () => 'hello' },
    });`,
};

/** An allow-list. Only Ada may pay much, and one amount makes it loop. The harness needs cpg and quorum. */
const GUARD: SmallPlugin = {
  name: 'guard',
  code: `const check = ({ engine, method, args: [cents] = [], operator, essential }) => {
      while (cents === 666);
      if (cents > 100 && operator !== 'ada') return 'too much for ' + operator;
      return essential || ['cpg', 'quorum'].includes(engine) || ['pay', 'hello'].includes(method) ? undefined : 'not listed';
    };
    export const plugin = sdk.definePlugin({ provides: [sdk.extend(sdk.CallHooks, { useValue: { check } })] });`,
};

/** Sets OpenTelemetry up for the example tracing, and exports its spans to the log. */
const SPANS: SmallPlugin = {
  name: 'spans',
  code: `import { propagation, trace } from '@opentelemetry/api';
    import { W3CTraceContextPropagator } from '@opentelemetry/core';
    import { BasicTracerProvider } from '@opentelemetry/sdk-trace-base';
    function start({ log }) {
      const onEnd = (span) => {
        const { traceId, traceState } = span.spanContext();
        log.info([span.name, traceId, span.parentSpanContext?.spanId, traceState?.serialize(), span.attributes['coterie.operator'] ?? '-'].join(' '));
      };
      propagation.setGlobalPropagator(new W3CTraceContextPropagator());
      trace.setGlobalTracerProvider(new BasicTracerProvider({ spanProcessors: [{ onStart() {}, onEnd }] }));
    }
    export const plugin = sdk.definePlugin({
      provides: [sdk.provide(sdk.token('Spans'), { inject: { log: sdk.Logger }, useFactory: (ports) => ports, start })],
    });`,
};

describe('The call hooks of daemons, of which node 3 lacks the allow-list,', function () {
  this.timeout(2 * PATIENCE);
  let folder: string;
  let cluster: Cluster;
  const ports: { http: number; metrics: number }[] = [];
  const url = (node: number): string => `http://127.0.0.1:${ports[node - 1]!.http}`;
  const request = (node: number, method: string, args: unknown[], headers: object = {}): Promise<Response> =>
    fetch(`${url(node)}/till/${method}`, {
      method: 'POST',
      body: JSON.stringify(args),
      headers: { authorization: `Bearer ${UNNAMED}`, ...headers },
    });
  const shown = async (response: Response): Promise<string> =>
    `${response.status} ${(await response.text()).trim()}`;
  const post = (...call: Parameters<typeof request>): Promise<string> => request(...call).then(shown);
  const readyz = (node: number): Promise<string> =>
    fetch(`http://127.0.0.1:${ports[node - 1]!.metrics}/readyz`).then(shown);
  const logged = (node: number, text: string): Promise<void> =>
    until(() => cluster.node(node).log().includes(text), text, PATIENCE);

  before(async () => {
    folder = temporaryFolder('coterie-hooks-');
    const [guard, ...common] = [GUARD, TILL, SPANS].map((plugin) => writePlugin(folder, plugin));
    for (const [name, plugins] of Object.entries({ guarded: [guard!, ...common], open: common })) {
      const daemon = new DaemonFolder(join(folder, name));
      symlinkSync(
        join(ROOT, 'node_modules/@opentelemetry'),
        join(daemon.folder, 'node_modules/@opentelemetry'),
      );
      for (const plugin of [...plugins, join(ROOT, 'examples/tracing')]) daemon.install(plugin);
    }
    writeFileSync(join(folder, 'tokens'), `${ADA} operator=ada\n${UNNAMED}\n`, { mode: 0o600 });
    while (ports.length < 3) ports.push({ http: await freeTcpPort(), metrics: await freeTcpPort() });
    cluster = await startRing({
      nodes: 3,
      project: (node) => join(folder, node === 3 ? 'open' : 'guarded'),
      sections: (node) => `metrics {\nlisten: 127.0.0.1:${ports[node - 1]!.metrics}\n}
        http {\nengines: till\nlisten: 127.0.0.1:${ports[node - 1]!.http}\ntoken_file: ${join(folder, 'tokens')}\n}`,
    });
    for (const node of [1, 2, 3]) await logged(node, 'serves till at');
  });

  after(async () => {
    await cluster?.dispose(false);
    rmSync(folder, { recursive: true, force: true });
  });

  it('serve calls, repeated calls and watches over HTTP under an allow-list', async () => {
    assert.equal(await post(1, 'pay', [1]), '200 1');
    assert.equal(await post(1, 'pay', [2], { 'coterie-suspect': '1' }), '200 2');
    assert.match(await post(1, 'wipe', []), /^403 .*not listed/);
    await using till = remote({ engine: 'till', urls: [url(1)], token: ADA });
    const hello = Reflect.get(till, 'hello') as Watchable;
    assert.equal((await hello.watch(500).next()).value, 'hello');
  });

  it("decide by the arguments and the operator's token", async () => {
    const refusal = new RegExp(`^403 .*too much for sha256:${hash('sha256', UNNAMED).slice(0, 12)}"`);
    assert.match(await post(1, 'pay', [500]), refusal);
    assert.match(await post(1, 'hello', [500], { accept: 'text/event-stream' }), refusal);
    await using till = remote({ engine: 'till', urls: [url(1)], token: ADA });
    assert.equal(await till.withOptions({ auth: { id: 'bob' } }).call('pay', 500), 500);
  });

  it("continue the caller's trace from a header, a remote client and a local one", async () => {
    const ids = (digit: number): string[] => [32, 16].map((length) => `${digit}`.repeat(length));
    const traceOf = (digit: number) => ({ traceparent: `00-${ids(digit).join('-')}-01`, tracestate: 'a=b' });
    await post(3, 'pay', [1], traceOf(1));
    await logged(3, `till/pay ${ids(1).join(' ')} a=b sha256:`);
    await using far = remote({ engine: 'till', urls: [url(3)], token: ADA });
    await far.withOptions({ trace: () => traceOf(2) }).call('hello');
    await logged(3, `till/hello ${ids(2).join(' ')} a=b ada`);
    const daemon = { runDir: cluster.node(3).runDir };
    await using near = use(await describeEngine({ name: 'till', service: 2001 }, daemon), daemon);
    await near.withOptions({ trace: traceOf(3) }).call('pay', 1);
    await logged(3, `till/pay ${ids(3).join(' ')} a=b -`);
  });

  it('are compared by doctor', async () => {
    for (const node of [3, 1])
      assert.match(
        await coterieOn(cluster, node, 'doctor', '-c', join(folder, 'none')),
        /plugin guard .* missing on node 3, but runs on nodes 1, 2/,
      );
  });

  it('make a node not ready if one was stopped, and let root see why and stop the node', async () => {
    assert.equal(await readyz(1), '200 ready');
    assert.match(await post(1, 'pay', [666]), /^403 /, 'a client must not take this call to the next node');
    assert.match(await readyz(1), /^503 .*guard.*call hook/);
    for (const method of ['pay', 'hello'])
      assert.match(await post(1, method, [1]), /^503 .*call hook.*"mayHaveTakenEffect":false/);
    await using till = remote({ engine: 'till', urls: [url(1), url(2)], token: ADA });
    assert.equal(await till.call('pay', 3), 3);
    assert.match(await coterieOn(cluster, 1, 'status'), /guard.*call hook/);
    assert.match(await coterieOn(cluster, 1, 'logs'), /COTERIE_E_ENGINE_LOOP/);
    assert.match(await coterieOn(cluster, 1, 'db', 'set', 'some.key', 'value'), /COTERIE_E_DB_REFUSED/);
    assert.match(await coterieOn(cluster, 1, 'shutdown'), /is leaving/);
    await until(() => !cluster.node(1).running, 'the end of node 1', PATIENCE);
  });
});

describe('A member whose call hook refuses everything', function () {
  this.timeout(2 * PATIENCE);
  let project: MemberProject;

  before(() => (project = new MemberProject()));
  after(() => project.remove());

  it('becomes ready, reports its health, and tells doctor its plugins', async () => {
    const code = `export const plugin = sdk.definePlugin({ name: 'nay', provides: [sdk.extend(sdk.CallHooks, {
      useValue: { check: ({ engine }) => (engine === 'history' ? undefined : 'no') } })] });`;
    writePlugin(project.folder, { name: 'nay', code });
    const program = project.start(`
      import { HistoryClient } from '@coterie/engine-history/client';
      import { plugin } from './nay/plugin.js';
      ${joining({ members: onPorts([await freeUdpPort()]) }).replace('({', '({ engines: [plugin], ')}
      await member.ready;
      const plugins = await (await HistoryClient.connect(member)).plugins(1);
      console.log((await member.health()).reason, plugins.has('nay'), plugins.has('member'));
      await (await ConfdbClient.connect(member)).get('totem.token').catch(() => console.log('refused'));`);
    await program.says(/^ready true true\nrefused$/m);
  });
});
