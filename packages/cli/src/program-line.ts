export { divideAtDashes } from '@coterie/cli-kit';
