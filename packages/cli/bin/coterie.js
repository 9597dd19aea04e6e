#!/usr/bin/env node
import { completeUser } from '../dist/user-without-entry.js';

completeUser(process.env);
// oclif looks for the user's home as soon as it is loaded.
const { main } = await import('../dist/bundle/main.js');
await main(process.argv.slice(2));
