#pragma once
#include <node_api.h>

/** Returns the function `runTerminable(work, timeoutMs)` for the calling thread, or undefined if the runtime lacks V8's functions. */
napi_value CreateTerminator(napi_env env);
