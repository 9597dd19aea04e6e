import type { IncomingMessage, ServerResponse } from 'node:http';
import { invalidArgument } from '@coterie/sdk/portable';
import {
  EXPIRES_HEADER,
  KEY_HEADER,
  LINEARIZABLE_HEADER,
  SUSPECT_HEADER,
  USER_HEADER,
} from '../client/protocol.js';
import { Refusal } from '../problem.js';

const PREFLIGHT = {
  'access-control-allow-methods': 'GET, POST',
  'access-control-allow-headers': `authorization, content-type, traceparent, tracestate, baggage, sentry-trace, ${KEY_HEADER}, ${EXPIRES_HEADER}, ${LINEARIZABLE_HEADER}, ${SUSPECT_HEADER}, ${USER_HEADER}`,
  'access-control-max-age': '7200',
};

/** Decides which other sites may call from a browser: CORS, and the defence against cross-site request forgery. */
export class Origins {
  private readonly trusted: ReadonlySet<string>;
  /** Whether any site may call with a bearer token. */
  private readonly isOpen: boolean;

  /** @throws TypeError for what is no origin */
  constructor(origins: readonly string[] = []) {
    const all = [origins].flat();
    this.isOpen = all.includes('*');
    this.trusted = new Set(all.filter((origin) => origin !== '*').map(originOf));
  }

  /** Sets the headers of CORS. Returns true if the request was a preflight, and has its answer. */
  applyCors({ method, headers }: IncomingMessage, response: ServerResponse): boolean {
    const { origin } = headers;
    if (origin === undefined || !(this.isOpen || this.trusted.has(origin))) return false;
    response.setHeader('access-control-allow-origin', origin);
    response.setHeader('access-control-expose-headers', `retry-after, ${USER_HEADER}`);
    if (this.trusted.has(origin)) response.setHeader('access-control-allow-credentials', 'true');
    response.setHeader('vary', [response.getHeader('vary') ?? [], 'Origin'].flat().join(', '));
    if (method !== 'OPTIONS' || headers['access-control-request-method'] === undefined) return false;
    response.writeHead(204, PREFLIGHT).end();
    return true;
  }

  /** Refuses a cross-site request with credentials that a browser adds by itself, such as cookies. @throws Refusal */
  refuseForgery(request: IncomingMessage): void {
    if (this.trusted.has(request.headers.origin ?? '') || isOfOwnPage(request)) return;
    throw new Refusal(
      403,
      'the request comes from a site that "origins" does not list, or a proxy has changed its Host',
    );
  }
}

function isOfOwnPage({ headers }: IncomingMessage): boolean {
  const site = headers['sec-fetch-site'];
  if (site !== undefined) return site === 'same-origin' || site === 'none';
  // Over plain HTTP a browser sends no `Sec-Fetch-Site`, and with a GET it may send neither of these.
  const source = headers.origin ?? headers.referer;
  if (source === undefined) return headers['user-agent']?.startsWith('Mozilla/') !== true;
  return URL.canParse(source) && new URL(source).host === headers.host;
}

function originOf(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || url.host === '' || url.pathname.length > 1 || text.includes('*'))
    throw invalidArgument(`"${text}" is no origin, such as https://shop.example`);
  return `${url.protocol}//${url.host}`;
}
