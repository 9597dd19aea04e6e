/**
 * `node dist/example.js [NAME [ROOM]]` sends each line that you type to the room, and prints the lines of all
 * participants. Press Ctrl-D to leave.
 */
import { createInterface } from 'node:readline';
import { CpgClient, type Process } from '@coterie/engine-cpg/client';
import { decode, encode } from './line.js';

const [, , name = 'somebody', room = 'lobby'] = process.argv;
await using cpg = await CpgClient.connect();
const group = await cpg.join(`chat/${room}`);
const typed = createInterface({ input: process.stdin });
typed.on('line', (text) => void group.send(encode({ name, text: text.replace(/\p{Cc}/gu, ' ') })));
typed.on('close', () => void group.leave());

const names = new Map<string, string>();
for await (const event of group) {
  if (event.type === 'deliver') {
    const line = decode(event.data);
    if (line === undefined) continue;
    names.set(key(event.from), line.name);
    console.log(`${line.name}: ${line.text}`);
  } else if (event.type === 'configuration') {
    for (const process of event.joined) console.log(`* ${called(process)} came`);
    for (const process of event.left) console.log(`* ${called(process)} went (${process.reason})`);
    console.log(`* ${event.members.length} in ${group.name}`);
  }
}

/** Returns the name that the process used in its latest line, or its node id and pid if it has not sent a line. */
function called(process: Process): string {
  return names.get(key(process)) ?? key(process);
}

function key({ nodeId, pid }: Process): string {
  return `${nodeId}:${pid}`;
}
