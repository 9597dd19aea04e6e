import { type CallHook, CallHooks, definePlugin, extend, type TraceContext } from '@coterie/sdk';
import { context, propagation, ROOT_CONTEXT, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';

/**
 * Returns the trace context of the active span. A program passes this function to
 * `client.withOptions({ trace: activeTrace })`, so that its calls continue that trace.
 */
export function activeTrace(): TraceContext {
  const carrier = {};
  propagation.inject(context.active(), carrier);
  return carrier;
}

const tracing: CallHook = {
  observe({ engine, method, caller, user, operator, essential, trace: parent = {} }) {
    // Skip diagnostic calls, because a single "coterie status" would create hundreds of spans.
    if (essential) return undefined;
    const span = trace.getTracer('@acme/tracing').startSpan(
      `${engine}/${method}`,
      {
        kind: SpanKind.SERVER,
        attributes: {
          'coterie.caller.pid': caller.pid,
          'coterie.operator': operator,
          'enduser.id': user?.id,
        },
      },
      propagation.extract(ROOT_CONTEXT, parent),
    );
    return ({ status, error }) => {
      span.setAttribute('coterie.outcome', status);
      if (error !== undefined) span.setStatus({ code: SpanStatusCode.ERROR, message: error });
      span.end();
    };
  },
};

export const plugin = definePlugin({ provides: [extend(CallHooks, { useValue: tracing })] });
