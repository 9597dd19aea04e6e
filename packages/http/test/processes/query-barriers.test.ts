import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { httpHandler } from '@coterie/http';
import type { DaemonOptions } from '@coterie/sdk/client';
import { notes } from './notes.js';
import { Site } from './site.js';

const COUNT = 64;
/** The end of a query's header, and the mark of a linearizable one. */
const BARRIER = `${'\0'.repeat(7)}^`;

describe("queries that wait for their user's turn", function () {
  this.timeout(90_000);

  it('share one barrier, and see what another node has answered', async () => {
    const site = await Site.start(2);
    let barriers = 0;
    const open: DaemonOptions['open'] = (options) => {
      const stream = site.members[0]!.open(options);
      const write = stream.write.bind(stream);
      mock.method(stream, 'write', (...args: Parameters<typeof write>) => {
        barriers += Buffer.from(args[0]).toString('latin1').split(BARRIER).length - 1;
        return write(...args);
      });
      return stream;
    };
    const arrived: (() => void)[] = [];
    const authenticate = (): Promise<{ id: string }> =>
      new Promise((resolve) => {
        if (arrived.push(() => resolve({ id: 'ann' })) === COUNT) for (const admit of arrived) admit();
      });
    const api = httpHandler({ engines: [notes], authenticate }, { open });
    try {
      const url = `${await site.serve(api)}/notes/titles`;
      await site.members[1]!.use(notes)
        .withOptions({ auth: { id: 'ann' } })
        .write('one');
      const get = async (): Promise<string> =>
        (await fetch(url, { headers: { authorization: 'Bearer ann' } })).text();
      for (const text of await Promise.all(Array.from({ length: COUNT }, get)))
        assert.match(text, /\["one"\]/);
      assert.equal(barriers, 8 + 1, "one for each place in the user's window, and one for the rest");
    } finally {
      await api.close();
      await site.close();
    }
  });
});
