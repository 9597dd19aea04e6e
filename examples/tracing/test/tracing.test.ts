import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster, pluginIn } from '@coterie/testkit';
import { context, propagation, ROOT_CONTEXT, SpanStatusCode, trace } from '@opentelemetry/api';
import { W3CTraceContextPropagator } from '@opentelemetry/core';
import {
  BasicTracerProvider,
  InMemorySpanExporter,
  SimpleSpanProcessor,
} from '@opentelemetry/sdk-trace-base';
import { activeTrace } from '../dist/tracing.js';

const seats = defineEngine({
  name: 'seats',
  tables: { taken: table<boolean>() },
  expose: { calls: ['take'] },
  schemas: { take: [{ type: 'string' }] },
  commands: {
    take({ taken }, seat: string) {
      if (taken.has(seat)) throw new Error('taken');
      taken.set(seat, true);
    },
  },
});

describe('tracing', () => {
  const exporter = new InMemorySpanExporter();

  before(() => {
    propagation.setGlobalPropagator(new W3CTraceContextPropagator());
    trace.setGlobalTracerProvider(
      new BasicTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }),
    );
  });
  afterEach(() => exporter.reset());
  after(() => [trace, propagation, context].forEach((api) => api.disable()));

  it('continues the trace of the span that is active when a call is made', async () => {
    let active = ROOT_CONTEXT;
    context.setGlobalContextManager({
      active: () => active,
      with: (_, work, self, ...args) => work.apply(self, args),
      bind: (_, target) => target,
      enable() {
        return this;
      },
      disable() {
        return this;
      },
    });
    const c = cluster({ nodes: 3, plugins: [seats, await pluginIn(new URL('..', import.meta.url))] });
    c.start();
    await c.settled();
    const client = c.use(seats, 1).withOptions({ trace: activeTrace });
    const parents = ['1A', '1B'].map((seat) => trace.getTracer('shop').startSpan(seat));
    await Promise.all(
      parents.map((span, at) => {
        active = trace.setSpan(ROOT_CONTEXT, span);
        return client.take(`${at}`);
      }),
    );
    await c.run(10);
    assert.deepEqual(
      exporter.getFinishedSpans().map((span) => [span.spanContext().traceId, span.parentSpanContext?.spanId]),
      parents.map((span) => [span.spanContext().traceId, span.spanContext().spanId]),
    );
  });

  it('creates one span for each call, and records the user and the outcome', async () => {
    const c = cluster({ nodes: 3, plugins: [seats, await pluginIn(new URL('..', import.meta.url))] });
    c.start();
    await c.settled();
    await c
      .use(seats, 1)
      .withOptions({ auth: { id: 'ada' } })
      .take('7A');
    await assert.rejects(c.use(seats, 2).take('7A'), /taken/);
    await c.run(10);
    assert.deepEqual(
      exporter
        .getFinishedSpans()
        .map(({ name, attributes, status }) => [
          name,
          attributes['enduser.id'],
          attributes['coterie.outcome'],
          status.code,
        ]),
      [
        ['seats/take', 'ada', 'ok', SpanStatusCode.UNSET],
        ['seats/take', undefined, 'failed', SpanStatusCode.ERROR],
      ],
    );
  });
});
