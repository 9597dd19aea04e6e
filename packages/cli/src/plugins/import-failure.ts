/** The codes with which Node.js fails to find or load a module, or the SDK refuses a definition. */
const DEFECT_CODES =
  /^(MODULE_NOT_FOUND|COTERIE_E_ARGUMENT|ERR_(MODULE_NOT_FOUND|PACKAGE_\w+|INVALID_(PACKAGE|MODULE)_\w+|UNSUPPORTED_\w+|UNKNOWN_(BUILTIN_MODULE|FILE_EXTENSION)|IMPORT_\w+|REQUIRE_\w+|DLOPEN_FAILED))$/;

/** Whether this import would fail on any host. An error of the plugin's own code may only mean a missing variable. */
export function isDefect(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  if ('code' in error) return DEFECT_CODES.test(String(error.code));
  // A SyntaxError has no code. It is from the compiler unless its first frame is the plugin's, as with JSON.parse.
  const frame = /^ +at .*:\d+:\d+\)?$/m.exec(error.stack ?? '')?.[0];
  return error instanceof SyntaxError && (frame?.includes('node:internal/') ?? true);
}
