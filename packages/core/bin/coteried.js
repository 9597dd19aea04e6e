#!/usr/bin/env node
import { setTimeout } from 'node:timers/promises';
import { recordModules } from '@coterie/platform/modules';
import { stopOptimizing } from '@coterie/platform/tiering';
import { otherThreadsWork } from '../dist/adapters/threads.js';

/** Milliseconds in which what V8 optimises on other threads comes to its end: it may need this thread. */
const SETTLING = 50;
/** On a busy machine that takes longer, but the daemon ends after this time in any case. */
const LONGEST = 2000;

recordModules();
const { main } = await import('../dist/bundle/adapters/daemon.js');
const code = await main(process.argv.slice(2), process.argv[1]);
// At once, Node.js could wait for those threads, and they for it, without end (nodejs/node#54918).
stopOptimizing();
let waited = 0;
do waited += await setTimeout(SETTLING, SETTLING);
while (waited < LONGEST && otherThreadsWork());
process.exit(code);
