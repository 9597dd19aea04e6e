import { describeManager } from './describe-manager.js';

describeManager('npm 12');
