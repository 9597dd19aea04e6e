/** The work of a member's program on its own client. It runs in that program, and reports through a file. */
import { randomUUID } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Pacer } from './pacer.js';
import { Tally } from './tally.js';
import { checkBalance, listen, TIMEOUT_MS, watch, Writer, type Client } from './work.js';

/** It never deletes its writer's row, so each start of a member adds some 50 bytes to the live data. */
export function loadMember(own: Client, folder: string, rate: number): void {
  const client = own.withOptions({ timeout: TIMEOUT_MS });
  const inline = client.withOptions({ inline: true });
  const name = randomUUID();
  const writer = new Writer(name);
  const tally = new Tally();
  const pacer = new Pacer(tally, rate);
  pacer.repeat('own transfer', 1, async () => {
    await writer.transfer(client);
    await writer.verify(inline);
  });
  pacer.repeat('own query', 2, () => checkBalance(client));
  pacer.repeat('own inline query', 5, () => checkBalance(inline));
  pacer.repeat('own watch', 0.5, () => watch(client));
  pacer.repeat('own listener', 0.5, () => listen(client));
  const file = join(folder, name);
  setInterval(() => {
    writeFileSync(file, JSON.stringify(tally));
    renameSync(file, `${file}.json`);
  }, 1000);
}
