// Keeps the program and its libraries in memory: see src/processes/lock-code.ts.
#include "lock_code.h"

#include <dlfcn.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <vector>

namespace {

/** MLOCK_ONFAULT, which older headers lack. */
constexpr unsigned kOnFault = 1;

struct Range {
  uintptr_t begin = 0, end = 0;
};

struct Job {
  std::vector<Range> segments;
  Range lazy;
  int error = 0;
  napi_deferred deferred = nullptr;
  napi_async_work work = nullptr;
};

int AddSegments(dl_phdr_info* object, size_t, void* segments) {
  for (int i = 0; i < object->dlpi_phnum; i++) {
    const auto& header = object->dlpi_phdr[i];
    const uintptr_t begin = object->dlpi_addr + header.p_vaddr;
    if (header.p_type == PT_LOAD) static_cast<std::vector<Range>*>(segments)->push_back({begin, begin + header.p_filesz});
  }
  return 0;
}

/** Empty if there is no such symbol, or the C library does not tell its size. */
Range RangeOf([[maybe_unused]] const char* name) {
#ifdef __GLIBC__
  Dl_info place;
  void* entry = nullptr;
  const void* address = dlsym(RTLD_DEFAULT, name);
  if (address != nullptr && dladdr1(address, &place, &entry, RTLD_DL_SYMENT) != 0 && entry != nullptr) {
    const auto begin = reinterpret_cast<uintptr_t>(address);
    return {begin, begin + static_cast<const ElfW(Sym)*>(entry)->st_size};
  }
#endif
  return {};
}

bool Lock(uintptr_t begin, uintptr_t end, unsigned flags) {
  return begin >= end || syscall(SYS_mlock2, begin, end - begin, flags) == 0;
}

/** On a thread of the pool, because it reads from the disk. */
void Execute(napi_env, void* data) {
  Job& job = *static_cast<Job*>(data);
  for (const auto [begin, end] : job.segments) {
    const uintptr_t from = std::clamp(job.lazy.begin, begin, end), to = std::clamp(job.lazy.end, begin, end);
    if (Lock(from, to, kOnFault) && Lock(begin, from, 0) && Lock(to, end, 0)) continue;
    job.error = errno;
    return;
  }
}

void Complete(napi_env env, napi_status, void* data) {
  const Job* job = static_cast<Job*>(data);
  napi_value result;
  napi_create_int32(env, job->error, &result);
  napi_resolve_deferred(env, job->deferred, result);
  napi_delete_async_work(env, job->work);
  delete job;
}

}  // namespace

napi_value LockCode(napi_env env, napi_callback_info info) {
  size_t count = 1;
  napi_value symbol, promise;
  char name[64] = "";
  napi_get_cb_info(env, info, &count, &symbol, nullptr, nullptr);
  if (napi_get_value_string_utf8(env, symbol, name, sizeof name, nullptr) != napi_ok) {
    napi_throw_type_error(env, nullptr, "the symbol is no string");
    return nullptr;
  }
  Job* job = new Job;
  job->lazy = RangeOf(name);
  dl_iterate_phdr(AddSegments, &job->segments);
  napi_create_promise(env, &job->deferred, &promise);
  napi_create_async_work(env, nullptr, symbol, Execute, Complete, job, &job->work);
  napi_queue_async_work(env, job->work);
  return promise;
}
