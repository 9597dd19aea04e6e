import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { text } from 'node:stream/consumers';
import type { EngineClient } from '@coterie/sdk/define';
import { Deployment, NAME, TOKEN } from '@coterie/test-support/members/deployment';
import { loneMember } from '../lone-member.js';
import { processorTime } from '../processor-time.js';
import { plugin } from './engine.js';

const PATIENCE_MS = 600_000;

export interface Product {
  call(name: string, ...args: unknown[]): Promise<unknown>;
  /** The CPU time that the product has used outside of this process. */
  otherMs(): number;
  close(): Promise<void>;
}

export async function startMember(folder: string): Promise<Product> {
  const member = await loneMember(folder, plugin);
  const client = member.use(plugin).withOptions({ timeout: PATIENCE_MS }) as unknown as EngineClient;
  return {
    call: (name, ...args) => client.call(name, ...args),
    otherMs: () => 0,
    close: () => member.close(),
  };
}

/** Runs a daemon, which this process calls over its socket or over HTTP. */
export function withDaemon(isHttp: boolean, work: (product: Product) => Promise<void>): Promise<void> {
  const source = readFileSync(new URL('engine.js', import.meta.url), 'utf8');
  return Deployment.of('daemon', source, { size: 1, patience: PATIENCE_MS }, (deployment) => {
    const client = deployment.client(1, PATIENCE_MS);
    const agent = new Agent({ keepAlive: true });
    const options = { method: 'POST', agent, headers: { authorization: `Bearer ${TOKEN}` } };
    const post = async (name: string, ...args: unknown[]): Promise<unknown> => {
      for (;;) {
        const [status, body] = await new Promise<[number, string]>((resolve, reject) =>
          request(`${deployment.url(1)}/${NAME}/${name}`, options, (response) => {
            text(response).then((all) => resolve([response.statusCode!, all]), reject);
          })
            .on('error', reject)
            .end(JSON.stringify(args)),
        );
        if (status < 300) return body === '' ? undefined : JSON.parse(body);
        // A query times out if it waits too long for a large table to be cleared.
        assert.ok(name === 'size' && status === 503, body);
      }
    };
    return work({
      call: isHttp ? post : (name, ...args) => client.call(name, ...args),
      otherMs: () => processorTime([deployment.process(1)]),
      close: async () => agent.destroy(),
    });
  });
}
