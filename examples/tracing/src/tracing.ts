import { type CallHook, CallHooks, definePlugin, extend } from '@coterie/sdk';
import { SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';

const tracing: CallHook = {
  observe({ engine, method, caller, user }) {
    const span = trace.getTracer('@acme/tracing').startSpan(`${engine}/${method}`, {
      kind: SpanKind.SERVER,
      attributes: { 'coterie.caller.pid': caller.pid, ...(user && { 'enduser.id': user.id }) },
    });
    return ({ status, error }) => {
      span.setAttribute('coterie.outcome', status);
      if (error !== undefined) span.setStatus({ code: SpanStatusCode.ERROR, message: error });
      span.end();
    };
  },
};

export const plugin = definePlugin({ provides: [extend(CallHooks, { useValue: tracing })] });
