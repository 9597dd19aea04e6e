export { columns, paint, printable } from '@coterie/cli-kit';
