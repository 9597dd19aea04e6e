/** Writes the CommonJS form of each entry point of the package `coterie`, for Jest and for TypeScript before 5.8. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join, posix } from 'node:path';

/** @param {string} root of the clone */
export function writeCommonJsEntries(root) {
  for (const source of readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' })) {
    const entry = join(root, 'dist', source.replace(/\.ts$/, ''));
    if (!existsSync(`${entry}.js`)) continue;
    const module = `./${basename(entry)}.js`;
    const fallback = `./${posix.relative(posix.dirname(source), 'require.cjs')}`;
    // Bundlers follow only a literal path.
    update(
      `${entry}.cjs`,
      `try {\n  module.exports = require('${module}');\n} catch (error) {\n` +
        `  module.exports = require('${fallback}')(error, __filename, '${module}');\n}\n`,
    );
    update(
      `${entry}.d.cts`,
      `// @ts-ignore Node.js can require an ES module, which older compilers do not know.\nexport * from '${module}';\n`,
    );
  }
}

/** A running test may be loading the file. */
function update(file, text) {
  if (!existsSync(file) || readFileSync(file, 'utf8') !== text) writeFileSync(file, text);
}
