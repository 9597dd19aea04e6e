{
  "variables": { "source_hash%": "unknown" },
  "targets": [
    {
      "target_name": "udp_sockets",
      "sources": ["addon.cc", "companion.cc", "open.cc", "receiver.cc", "sender.cc"],
      "include_dirs": ["<!(node -p \"require('node-addon-api').include_dir\")"],
      "defines": [
        "NAPI_VERSION=9",
        "NAPI_DISABLE_CPP_EXCEPTIONS",
        "NODE_API_SWALLOW_UNTHROWABLE_EXCEPTIONS",
        "SOURCE_HASH=<(source_hash)"
      ],
      "cflags_cc": ["-std=c++17", "-Wall", "-Wextra", "-fvisibility=hidden"]
    },
    {
      "target_name": "coterie-goodbye",
      "type": "executable",
      "sources": ["goodbye.cc"],
      "cflags_cc": ["-std=c++17", "-Wall", "-Wextra"],
      "ldflags": ["-Wl,--as-needed", "-Wl,-z,relro,-z,now"]
    }
  ]
}
