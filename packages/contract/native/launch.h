// Executes the program that the keeper's environment describes.
#pragma once

namespace coterie {

/**
 * Replaces this process, a child of the keeper.
 * @param output becomes standard output and standard error, unless it is -1
 * @param errors gets "error ERRNO STEP" after a failure
 */
[[noreturn]] void Launch(int output, int errors);

}  // namespace coterie
