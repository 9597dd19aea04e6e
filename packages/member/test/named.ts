/** `named.js NODE PORT`: one of three members that know each other by name. Prints the members whenever they change. */
import { QuorumClient } from '@coterie/engine-quorum/client';
import { join } from '@coterie/member';

const [node, port] = process.argv.slice(2).map(Number);
const members = Object.fromEntries([1, 2, 3].map((id) => [id, `replica-${id}`]));
const member = await join({ cluster: 'named', members, node: node!, port: port!, key: false });
const quorum = await QuorumClient.connect(member);
for await (const state of quorum.watch()) console.log(state.members.join(' '));
