{
  "variables": { "source_hash%": "unknown" },
  "targets": [
    {
      "target_name": "coterie-keeper",
      "type": "executable",
      "sources": ["control.cc", "keeper.cc", "launch.cc", "output.cc", "tree.cc"],
      "defines": ["SOURCE_HASH=\"<(source_hash)\""],
      "cflags_cc": ["-std=c++17", "-Wall", "-Wextra", "-fstack-protector-strong"],
      "ldflags": ["-Wl,--as-needed", "-Wl,-z,relro,-z,now"]
    }
  ]
}
