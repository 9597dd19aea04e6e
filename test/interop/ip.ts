export { ip } from '@coterie/test-support';
