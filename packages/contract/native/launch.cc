#include "launch.h"

#include <grp.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace coterie {
namespace {

/** The values of the variables whose names have this prefix, in order, and then nullptr. */
char** Values(const char* prefix) {
  size_t count = 0;
  while (environ[count] != nullptr) count++;
  auto** values = static_cast<char**>(calloc(count + 1, sizeof(char*)));
  for (size_t i = 0, found = 0; values != nullptr && i < count; i++) {
    if (strncmp(environ[i], prefix, strlen(prefix)) == 0) values[found++] = strchr(environ[i], '=') + 1;
  }
  return values;
}

bool ChangeUser(int output) {
  const char* account = getenv("ACCOUNT");
  if (account == nullptr) return true;
  uid_t uid;
  gid_t gid;
  if (sscanf(account, "%u %u", &uid, &gid) != 2) return false;
  // Only the owner of the pipe can open /dev/stderr.
  [[maybe_unused]] const int owned = fchown(output, uid, gid);
  const char* login = getenv("LOGIN");
  const int grouped = login == nullptr ? setgroups(0, nullptr) : initgroups(login, gid);
  // An unprivileged supervisor may name its own user.
  if (grouped != 0 && errno != EPERM) return false;
  return setgid(gid) == 0 && setuid(uid) == 0;
}

/** Returns the step that has failed. */
const char* Execute(int output) {
  if (output >= 0 && (dup2(output, STDOUT_FILENO) < 0 || dup2(output, STDERR_FILENO) < 0)) return "spawn";
  if (!ChangeUser(output)) return "setuid";
  const char* directory = getenv("DIRECTORY");
  if (directory != nullptr && chdir(directory) != 0) return "chdir";
  char** arguments = Values("ARG_");
  char** variables = Values("ENV_");
  if (arguments == nullptr || variables == nullptr) return "spawn";
  environ = variables;
  execvp(arguments[0], arguments);
  return "spawn";
}

}  // namespace

void Launch(int output, int errors) {
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  const char* step = Execute(output);
  dprintf(errors, "error %d %s", errno, step);
  _exit(127);
}

}  // namespace coterie
