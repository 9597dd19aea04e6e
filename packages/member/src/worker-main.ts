/** The first module of a member's thread. */
import { useBundles } from '@coterie/platform/bundles';
import { recordModules } from '@coterie/platform/modules';

recordModules(useBundles());
await import('./worker.js');
