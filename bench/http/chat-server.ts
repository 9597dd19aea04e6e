// A chat room whose readers receive the last 50 messages. With the argument `bare`, it is a plain Node.js server that
// serialises each result once. Otherwise it is a member. It sends its port to its parent.
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { join } from '@coterie/member';
import { chat, messageOf, SHOWN, type Message } from './chat.js';

function bare(): RequestListener {
  const readers = new Set<ServerResponse>();
  const messages: Message[] = [];
  return (request, response) => {
    if (request.method === 'GET') {
      response
        .writeHead(200, { 'content-type': 'text/event-stream' })
        .write(`data: ${JSON.stringify(messages)}\n\n`);
      return void readers.add(response.on('close', () => readers.delete(response)));
    }
    void json(request).then((args) => {
      messages.unshift(messageOf('author', (args as [string])[0], Date.now()));
      messages.splice(SHOWN);
      const text = `data: ${JSON.stringify(messages)}\n\n`;
      for (const reader of readers) reader.write(text);
      response.end('null');
    });
  };
}

async function member(): Promise<RequestListener> {
  const [node] = await join.local(1, { engines: [chat], thread: 'worker', log: () => undefined });
  await node!.ready;
  return node!.http({
    engines: [chat],
    authenticate: ({ headers }) => ({ id: headers.authorization!.slice('Bearer '.length) }),
  });
}

const server = createServer({ keepAliveTimeout: 0 }, process.argv[2] === 'bare' ? bare() : await member());
server.listen(0, '127.0.0.1', () => process.send!((server.address() as AddressInfo).port));
process.on('disconnect', () => process.exit());
