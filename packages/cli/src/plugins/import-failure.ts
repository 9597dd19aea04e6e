/** Node.js cannot find or load a module, or the SDK refuses a definition. */
const DEFECT_CODES =
  /^(MODULE_NOT_FOUND|COTERIE_E_ARGUMENT|ERR_(MODULE_NOT_FOUND|PACKAGE_\w+|INVALID_(PACKAGE|MODULE)_\w+|UNSUPPORTED_\w+|UNKNOWN_(BUILTIN_MODULE|FILE_EXTENSION)|IMPORT_\w+|REQUIRE_\w+|DLOPEN_FAILED))$/;

/** Whether an import fails whatever the environment is, unlike with an error that the plugin's own code throws. */
export function isDefect(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  if ('code' in error) return DEFECT_CODES.test(String(error.code));
  // The SyntaxError of the compiler has no code. That of a plugin's JSON.parse has a frame in the plugin's file first.
  const frame = /^ +at .*:\d+:\d+\)?$/m.exec(error.stack ?? '')?.[0];
  return error instanceof SyntaxError && (frame?.includes('node:internal/') ?? true);
}
