// renameat2(2) with RENAME_EXCHANGE, which Node.js lacks. No other call replaces a directory atomically.
#include <fcntl.h>
#include <node_api.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <climits>

#define QUOTE(text) #text
#define QUOTE_VALUE(macro) QUOTE(macro)

namespace {

// RENAME_EXCHANGE, which older C libraries do not define.
constexpr unsigned kExchange = 2;

// exchange(a, b) returns an errno, or 0.
napi_value Exchange(napi_env env, napi_callback_info info) {
  size_t count = 2;
  napi_value args[2];
  napi_get_cb_info(env, info, &count, args, nullptr, nullptr);
  // A path that is truncated to this size is still too long for the kernel.
  char paths[2][PATH_MAX + 8];
  for (int i = 0; i < 2; i++) {
    if (napi_get_value_string_utf8(env, args[i], paths[i], sizeof paths[i], nullptr) != napi_ok) {
      napi_throw_type_error(env, nullptr, "exchange takes two paths");
      return nullptr;
    }
  }
  const int error = syscall(SYS_renameat2, AT_FDCWD, paths[0], AT_FDCWD, paths[1], kExchange) == 0 ? 0 : errno;
  napi_value result;
  napi_create_int32(env, error, &result);
  return result;
}

}  // namespace

NAPI_MODULE_INIT() {
  napi_value exchange, hash;
  napi_create_function(env, "exchange", NAPI_AUTO_LENGTH, Exchange, nullptr, &exchange);
  napi_set_named_property(env, exports, "exchange", exchange);
  napi_create_string_utf8(env, QUOTE_VALUE(SOURCE_HASH), NAPI_AUTO_LENGTH, &hash);
  napi_set_named_property(env, exports, "sourceHash", hash);
  return exports;
}
