#pragma once
#include <node_api.h>

/** lockCode(symbol): a promise of an errno, or of 0. The data at that symbol is locked only as far as it is used. */
napi_value LockCode(napi_env env, napi_callback_info info);
