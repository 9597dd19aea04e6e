{
  "variables": { "source_hash%": "unknown" },
  "targets": [
    {
      "target_name": "platform",
      "sources": ["addon.cc", "lock_code.cc", "realtime.cc", "terminator.cc"],
      "defines": ["NAPI_VERSION=9", "SOURCE_HASH=<(source_hash)"],
      "cflags_cc": ["-std=c++17", "-Wall", "-Wextra", "-fvisibility=hidden"]
    }
  ]
}
