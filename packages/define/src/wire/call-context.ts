import type { EngineCall, TraceContext } from '@coterie/contract';
import { inSlots, slots } from './layout.js';
import { callsIn } from './lines.js';

/*
 * What call hooks learn about a call beyond its line. A command learns the operator too. The context goes only to the
 * caller's node, as one line: the operator, the traceparent and the tracestate, with tabs between them.
 */

/** A later version of W3C Trace Context may append fields. */
const TRACEPARENT =
  /^(?!ff|00.{54})[\da-f]{2}-(?!0{32})[\da-f]{32}-(?!0{16})[\da-f]{16}-[\da-f]{2}(-[!-~]{0,100})?$/;
/** The length that the specification asks everybody to pass on. */
const TRACESTATE = /^[ -~]{1,512}$/;
const OPERATOR = /^[!-~]{1,100}$/;

/** The contexts of the calls in the client's next request, in their order. */
export const CallContexts = inSlots<readonly string[]>(
  (contexts) => slots(0, 0, contexts.join('\n')),
  ({ text }) => callsIn(text),
);

export function isOperatorName(name: unknown): name is string {
  return matches(OPERATOR, name);
}

/** Returns the empty string if there is nothing to say. */
export function encodeContext(operator = '', given: TraceContext | undefined): string {
  const trace = validTrace(given?.traceparent, given?.tracestate);
  return trace === undefined ? operator : `${operator}\t${trace.traceparent}\t${trace.tracestate ?? ''}`;
}

export function hasOperator(context: string): boolean {
  return context !== '' && context[0] !== '\t';
}

export function decodeContext(line: string): Pick<EngineCall, 'operator' | 'trace'> {
  const [operator, traceparent, tracestate] = line.split('\t', 3);
  const trace = validTrace(traceparent, tracestate);
  return { ...(isOperatorName(operator) && { operator }), ...(trace && { trace }) };
}

/** An invalid header is ignored, as the specification demands. */
function validTrace(traceparent: unknown, tracestate: unknown): TraceContext | undefined {
  if (!matches(TRACEPARENT, traceparent)) return undefined;
  return matches(TRACESTATE, tracestate) ? { traceparent, tracestate } : { traceparent };
}

function matches(pattern: RegExp, text: unknown): text is string {
  return typeof text === 'string' && pattern.test(text);
}
