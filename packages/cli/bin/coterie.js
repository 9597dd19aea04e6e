#!/usr/bin/env node
import { useBundles } from '@coterie/platform/bundles';
import { completeUser } from '../dist/user-without-entry.js';

useBundles();
completeUser(process.env);
// oclif looks for the user's home as soon as it is loaded.
const { main } = await import('../dist/main.js');
await main(process.argv.slice(2));
