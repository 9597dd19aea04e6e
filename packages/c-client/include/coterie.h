/*
 * libcoterie: a connection to one service of the Coterie daemon on this machine. The service can be that of any
 * engine; its documentation has the numbers and the layout of its requests, responses and events.
 *
 * Several threads may use a connection at the same time. A child process must not use the connections of its parent.
 */
#ifndef COTERIE_H
#define COTERIE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#ifdef __cplusplus
extern "C" {
#endif

#pragma GCC visibility push(default)

/* The numbers are those of corosync's cs_error_t. An engine may return others. */
typedef enum {
	COTERIE_OK = 1,
	COTERIE_ERR_LIBRARY = 2, /* no daemon runs, or the connection is lost */
	COTERIE_ERR_VERSION = 3,
	COTERIE_ERR_INIT = 4,
	COTERIE_ERR_TIMEOUT = 5,
	COTERIE_ERR_TRY_AGAIN = 6, /* nothing has happened: try later */
	COTERIE_ERR_INVALID_PARAM = 7,
	COTERIE_ERR_NO_MEMORY = 8,
	COTERIE_ERR_BAD_HANDLE = 9,
	COTERIE_ERR_BUSY = 10,
	COTERIE_ERR_ACCESS = 11, /* this user may not connect, or may only read */
	COTERIE_ERR_NOT_EXIST = 12, /* the daemon has no such service */
	COTERIE_ERR_NAME_TOO_LONG = 13,
	COTERIE_ERR_EXIST = 14,
	COTERIE_ERR_NO_SPACE = 15,
	COTERIE_ERR_INTERRUPT = 16,
	COTERIE_ERR_NAME_NOT_FOUND = 17,
	COTERIE_ERR_NO_RESOURCES = 18, /* too many connections, descriptors or unread events */
	COTERIE_ERR_NOT_SUPPORTED = 19,
	COTERIE_ERR_BAD_OPERATION = 20,
	COTERIE_ERR_FAILED_OPERATION = 21,
	COTERIE_ERR_MESSAGE_ERROR = 22,
	COTERIE_ERR_QUEUE_FULL = 23,
	COTERIE_ERR_QUEUE_NOT_AVAILABLE = 24,
	COTERIE_ERR_BAD_FLAGS = 25,
	COTERIE_ERR_TOO_BIG = 26, /* the message is longer than the daemon takes */
	COTERIE_ERR_NO_SECTIONS = 27,
	COTERIE_ERR_CONTEXT_NOT_FOUND = 28,
	COTERIE_ERR_TOO_MANY_GROUPS = 30,
	COTERIE_ERR_SECURITY = 100
} coterie_error_t;

typedef struct coterie coterie_t;

/* A response or an event. The caller has to free() it. */
typedef struct coterie_message {
	struct coterie_message *next; /* for the library */
	int32_t id;
	uint32_t size; /* bytes of the body */
	unsigned char body[] __attribute__((aligned(8)));
} coterie_message_t;

/*
 * Connects to the daemon with this run folder. NULL means $COTERIE_RUN_DIR, else this user's daemon, else the system's.
 * If the daemon has not joined its ring yet, this waits for up to ten seconds.
 */
coterie_error_t coterie_connect(const char *run_dir, uint32_t service, coterie_t **connection);

/* Frees the connection. No thread may use it any more: see coterie_shutdown. */
void coterie_close(coterie_t *connection);

/* Ends the connection. Calls of other threads that are waiting return COTERIE_ERR_LIBRARY. */
void coterie_shutdown(coterie_t *connection);

/*
 * Sends a request and waits for its response. The body consists of `parts` pieces, which may be none. Returns the error
 * of the response. With COTERIE_OK, *response has its body; `response` may be NULL. If several threads call, one after
 * the other gets its turn, and events wait for coterie_next.
 */
coterie_error_t coterie_call(coterie_t *connection, int32_t request, const struct iovec *body, int parts,
	coterie_message_t **response);

/* Sends a request that has no response. */
coterie_error_t coterie_send(coterie_t *connection, int32_t request, const struct iovec *body, int parts);

/*
 * Returns the next event. If there is none within this number of milliseconds, returns COTERIE_ERR_TRY_AGAIN. 0 does not
 * wait, and -1 waits without a limit. The daemon disconnects a program that leaves 64 MiB unread.
 */
coterie_error_t coterie_next(coterie_t *connection, int timeout, coterie_message_t **event);

/* Returns the next event for which `wanted` returns a value other than 0. `wanted` must not use the connection. */
typedef int (*coterie_filter_t)(const coterie_message_t *event, void *context);
coterie_error_t coterie_next_of(coterie_t *connection, int timeout, coterie_filter_t wanted, void *context,
	coterie_message_t **event);

/* Adds an event of the program's own, which comes after all that have arrived: for a thread that waits in coterie_next. */
coterie_error_t coterie_post(coterie_t *connection, int32_t id, const void *body, size_t size);

/*
 * A descriptor for poll() and select(), which is readable while events wait, and after the connection is lost. Do not read
 * or close it. It can be readable without an event, so call coterie_next with the timeout 0.
 */
int coterie_fd(const coterie_t *connection);

/* The id of the daemon's node. */
uint32_t coterie_node(const coterie_t *connection);

/* The size in bytes of the longest body of a request. */
size_t coterie_largest(const coterie_t *connection);

#pragma GCC visibility pop

#ifdef __cplusplus
}
#endif

#endif
