import { describePart } from './describe-part.js';

describePart('the SDK', ['packages/sdk/', 'packages/contract/', 'packages/define/']);
