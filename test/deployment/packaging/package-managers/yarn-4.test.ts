import { describeManager } from './describe-manager.js';

describeManager('yarn 4');
