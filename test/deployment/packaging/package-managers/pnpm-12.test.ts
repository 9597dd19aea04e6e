import { describeManager } from './describe-manager.js';

describeManager('pnpm 12');
