import { IncomingMessage, ServerResponse, type IncomingHttpHeaders } from 'node:http';
import { Socket } from 'node:net';

/** Returns a request that has no connection. */
export function requestWith(headers: IncomingHttpHeaders = {}, method = 'GET'): IncomingMessage {
  return Object.assign(new IncomingMessage(new Socket()), { headers, method });
}

export function responseTo(request: IncomingMessage): ServerResponse {
  return new ServerResponse(request);
}
