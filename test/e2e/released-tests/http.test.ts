import { describePart } from './describe-part.js';

describePart('HTTP and members', ['packages/http/', 'packages/member/']);
