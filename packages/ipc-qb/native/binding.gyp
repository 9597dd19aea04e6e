{
  "variables": { "source_hash%": "unknown" },
  "targets": [
    {
      "target_name": "qb",
      "sources": [
        "addon.cc",
        "complaints.cc",
        "connection_files.cc",
        "event_ring.cc",
        "flow_control.cc",
        "libqb.cc",
        "poller.cc",
        "server.cc"
      ],
      "include_dirs": ["<!(node -p \"require('node-addon-api').include_dir\")"],
      "defines": [
        "NAPI_VERSION=9",
        "NAPI_DISABLE_CPP_EXCEPTIONS",
        "NODE_API_SWALLOW_UNTHROWABLE_EXCEPTIONS",
        "SOURCE_HASH=<(source_hash)"
      ],
      "cflags_cc": ["-std=c++17", "-Wall", "-Wextra", "-fvisibility=hidden"],
      "libraries": ["-ldl"]
    }
  ]
}
