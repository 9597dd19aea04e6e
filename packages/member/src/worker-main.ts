/** The first module of a member's thread. */
import { useBundles } from '@coterie/platform/bundles';

useBundles();
await import('./worker.js');
