import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster, pluginIn } from '@coterie/testkit';
import { SpanStatusCode, trace } from '@opentelemetry/api';
import {
  BasicTracerProvider,
  InMemorySpanExporter,
  SimpleSpanProcessor,
} from '@opentelemetry/sdk-trace-base';

const seats = defineEngine({
  name: 'seats',
  tables: { taken: table<boolean>() },
  expose: { calls: ['take'] },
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
    trace.setGlobalTracerProvider(
      new BasicTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }),
    );
  });
  after(() => trace.disable());

  it('makes one span for each call, with its user and outcome', async () => {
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
