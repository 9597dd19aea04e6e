/* The messages between libSaCkpt and the daemon. They are defined in src/wire.ts of @coterie/engine-checkpoints. */
#ifndef CKPT_WIRE_H
#define CKPT_WIRE_H

#include <stdint.h>

enum { SERVICE = 81 };

enum {
	REQUEST_OPEN,
	REQUEST_CLOSE,
	REQUEST_UNLINK,
	REQUEST_KEEP,
	REQUEST_STATUS,
	REQUEST_WRITE,
	REQUEST_READ,
	REQUEST_EXPIRE,
	REQUEST_DELETE,
	REQUEST_LIST,
	REQUEST_NEXT,
	REQUEST_END,
	REQUEST_CATCH_UP,
	REQUEST_ROOM
};

enum { OPEN_CREATE = 1 };
enum { WRITE_EXISTING = 1, WRITE_PART = 2, WRITE_MORE = 4, WRITE_SAME_END = 8 };

/* The time of what never ends, and the version that any entry has. */
#define NEVER ((UINT64_C(1) << 53) - 1)
#define ANY_VERSION NEVER

/* Bytes of a value in one message. */
enum { PIECE_MAX = 256 * 1024 };

/* Names, keys and data follow the structs without a gap. Times are milliseconds. */

struct limits {
	uint64_t size;
	uint64_t value_size;
	uint32_t key_size;
	uint32_t entries;
	uint32_t flags;
};

struct open {
	struct limits limits;
	uint64_t keep_for;
	uint32_t flags;
	uint32_t name_size;
};

struct opened {
	struct limits limits;
	uint64_t keep_for;
	uint64_t table;
	uint32_t created;
};

struct room {
	uint64_t table;
	uint64_t size;
	uint32_t key_size;
} __attribute__((packed));

struct keep {
	uint64_t table;
	uint64_t keep_for;
};

struct status {
	struct limits limits;
	uint64_t keep_for;
	uint64_t size;
	uint32_t entries;
	uint32_t unlinked;
};

struct write {
	uint64_t table;
	uint64_t if_version;
	uint64_t expires;
	uint64_t offset;
	uint32_t flags;
	uint32_t unused;
	uint32_t key_size;
	uint32_t data_size;
};

struct read {
	uint64_t table;
	uint64_t offset;
	uint32_t size;
	uint32_t key_size;
};

struct expire {
	uint64_t table;
	uint64_t expires;
	uint32_t flags;
	uint32_t key_size;
};

struct delete {
	uint64_t table;
	uint64_t if_version;
	uint32_t flags;
	uint32_t key_size;
};

struct entry {
	uint64_t version;
	uint64_t expires;
	uint64_t updated;
	uint64_t size;
	uint32_t key_size;
	uint32_t data_size;
	uint8_t key[]; /* then the data */
};

struct list {
	uint64_t table;
	uint32_t flags;
	uint32_t prefix_size;
};

struct listed {
	uint32_t list;
	uint32_t entries;
};

#endif
