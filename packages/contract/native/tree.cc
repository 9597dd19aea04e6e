#include "tree.h"

#include <dirent.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <initializer_list>

namespace coterie {
namespace {

struct Process {
  pid_t pid;
  pid_t parent;
  pid_t group;
};

/** std::vector would load libstdc++ into each keeper. */
template <typename T>
struct Vector {
  T* items = nullptr;
  size_t size = 0;
  size_t capacity = 0;

  ~Vector() { free(items); }
  T* begin() const { return items; }
  T* end() const { return items + size; }

  void Add(T item) {
    if (size == capacity) {
      const size_t larger = 2 * capacity + 16;
      void* grown = realloc(items, larger * sizeof item);
      if (grown == nullptr) return;
      items = static_cast<T*>(grown);
      capacity = larger;
    }
    items[size++] = item;
  }
};

using List = Vector<Process>;

/** The processes that have yet to get the last signal. */
Vector<pid_t> deferred;

/** Calls `read` with the file `name` of each process or thread in a folder of /proc. */
template <typename Read>
void ReadEach(const char* folder, const char* name, Read read) {
  DIR* entries = opendir(folder);
  if (entries == nullptr) return;
  while (const dirent* entry = readdir(entries)) {
    const pid_t id = atoi(entry->d_name);
    char path[96];
    snprintf(path, sizeof path, "%s/%d/%s", folder, id, name);
    if (FILE* file = id > 0 ? fopen(path, "re") : nullptr) {
      read(id, file);
      fclose(file);
    }
  }
  closedir(entries);
}

void AddChildren(pid_t parent, List& list) {
  char threads[32];
  snprintf(threads, sizeof threads, "/proc/%d/task", parent);
  ReadEach(threads, "children", [&](pid_t, FILE* file) {
    for (pid_t pid; fscanf(file, "%d", &pid) == 1;) list.Add({pid, parent, getpgid(pid)});
  });
}

void AddAll(List& list) {
  ReadEach("/proc", "stat", [&](pid_t pid, FILE* file) {
    char stat[256];
    stat[fread(stat, 1, sizeof stat - 1, file)] = '\0';
    // The name is in parentheses, and may contain some.
    const char* fields = strrchr(stat, ')');
    pid_t parent, group;
    if (fields != nullptr && sscanf(fields, ") %*c %d %d", &parent, &group) == 2) list.Add({pid, parent, group});
  });
}

/** Returns false if /proc is missing, or has the process ids of another namespace. */
bool AddDescendants(List& list) {
  char self[16] = {};
  if (readlink("/proc/self", self, sizeof self - 1) < 0 || atoi(self) != getpid()) return false;
  // Only kernels with CONFIG_PROC_CHILDREN have this file.
  const bool indexed = access("/proc/thread-self/children", R_OK) == 0;
  List all;
  if (!indexed) AddAll(all);
  for (size_t i = 0; i <= list.size; i++) {
    const pid_t parent = i == 0 ? getpid() : list.items[i - 1].pid;
    if (indexed) AddChildren(parent, list);
    for (const Process& each : all) {
      if (each.parent == parent) list.Add(each);
    }
  }
  return true;
}

/** Reads the beginning of a file of a process. The text is empty if the process has ended. */
template <size_t Size>
void ReadOf(pid_t pid, const char* name, char (&text)[Size]) {
  snprintf(text, Size, "/proc/%d/%s", pid, name);
  FILE* file = fopen(text, "re");
  text[file == nullptr ? 0 : fread(text, 1, Size - 1, file)] = '\0';
  if (file != nullptr) fclose(file);
}

/** Decides by the first argument. Unlike the executable, any user may read that. */
bool IsShell(pid_t pid) {
  char text[256];
  ReadOf(pid, "cmdline", text);
  const char* slash = strrchr(text, '/');
  for (const char* shell : {"sh", "ash", "bash", "dash", "ksh", "zsh"}) {
    if (strcmp(shell, slash == nullptr ? text : slash + 1) == 0) return true;
  }
  return false;
}

bool Catches(pid_t pid, int signal) {
  char text[8192];
  ReadOf(pid, "status", text);
  const char* mask = strstr(text, "\nSigCgt:");
  return mask != nullptr && (strtoull(strchr(mask, ':') + 1, nullptr, 16) >> (signal - 1) & 1) != 0;
}

/**
 * Whether a process belongs to a script with a trap, and has its own group only because of `timeout` or job control.
 * Nobody would end it, because a shell runs its trap only after its foreground job.
 */
bool IsJob(const List& descendants, const Process& process, int signal) {
  if (process.pid != process.group || getsid(process.pid) == process.pid) return false;
  for (const Process* child = &process; child != descendants.end() && IsShell(child->parent);) {
    const pid_t shell = child->parent;
    if (Catches(shell, signal)) return true;
    child = std::find_if(descendants.begin(), descendants.end(), [&](const Process& each) { return each.pid == shell; });
  }
  return false;
}

/** Moves the processes that get the signal now from `deferred` to `due`. */
void TakeDue(const List& descendants, int signal, Reach reach, Vector<pid_t>& due) {
  if (reach == Reach::kGroup) return;
  const pid_t self = getpid();
  Vector<pid_t> groups, remaining;
  for (const Process& each : descendants) {
    if (each.parent == self) groups.Add(each.group);
  }
  std::sort(groups.begin(), groups.end());
  std::sort(deferred.begin(), deferred.end());
  // Parents come before their children.
  for (const Process& each : descendants) {
    if (!std::binary_search(deferred.begin(), deferred.end(), each.pid)) continue;
    bool is_due = reach == Reach::kAll || std::binary_search(groups.begin(), groups.end(), each.group);
    if (!is_due && IsJob(descendants, each, signal) && std::find(remaining.begin(), remaining.end(), each.parent) == remaining.end()) {
      groups.Add(each.group);
      std::sort(groups.begin(), groups.end());
      is_due = true;
    }
    (is_due ? due : remaining).Add(each.pid);
  }
  deferred.size = 0;
  for (const pid_t pid : remaining) deferred.Add(pid);
}

}  // namespace

void SignalDescendants(int signal, pid_t group, Reach reach) {
  List descendants;
  // The id of an empty group may have been reused.
  bool populated = !AddDescendants(descendants);
  deferred.size = 0;
  for (const Process& each : descendants) {
    if (each.group == group) populated = true;
    else deferred.Add(each.pid);
  }
  // The jobs are found first, because the signal may end their shells.
  Vector<pid_t> due;
  TakeDue(descendants, signal, reach, due);
  // Unlike the list, a signal to a group misses no concurrent fork.
  if (populated) kill(-group, signal);
  for (const pid_t pid : due) kill(pid, signal);
}

void SignalDeferred(int signal, Reach reach) {
  List descendants;
  Vector<pid_t> due;
  if (deferred.size > 0 && AddDescendants(descendants)) TakeDue(descendants, signal, reach, due);
  for (const pid_t pid : due) kill(pid, signal);
}

pid_t ChildOutside(pid_t session) {
  List descendants;
  AddDescendants(descendants);
  for (const Process& each : descendants) {
    if (each.parent == getpid() && getsid(each.pid) != session) return each.pid;
  }
  return 0;
}

}  // namespace coterie
