/* Declarations that the files of libcoterie share. docs/internals/protocol.md, "The client stream", defines the frames. */
#ifndef CONNECTION_H
#define CONNECTION_H

#include <pthread.h>
#include <stdbool.h>
#include <coterie.h>

#if __BYTE_ORDER__ != __ORDER_LITTLE_ENDIAN__
#error "The client stream is little-endian."
#endif

enum { RESPONSE, EVENT };

struct request_header {
	int32_t id;
	uint32_t unused;
	int32_t size;
	uint32_t unused_too;
};

/* The header of responses and events. */
struct answer_header {
	int32_t id;
	uint32_t kind;
	int32_t size;
	uint32_t unused;
	int32_t error;
	uint32_t unused_too;
};

/* A request that waits for its response. */
struct call {
	bool answered;
	coterie_error_t error;
	coterie_message_t *response;
};

struct coterie {
	int socket;
	int waiting; /* an eventfd: readable while `events` has some */
	int polled; /* an epoll descriptor for both */
	int wake; /* an eventfd that wakes the thread that waits for the socket */
	uint32_t node;
	size_t largest; /* bytes of a frame */

	pthread_mutex_t lock; /* for all that follows */
	pthread_cond_t changed;
	coterie_error_t lost; /* 0 while connected */
	bool reading; /* a thread waits for the socket, and the others wait for that thread */
	bool writing;
	struct call *call; /* the request without a response; there is one at a time */
	coterie_message_t *events, **last_event;
	size_t event_bytes;

	struct answer_header header; /* of the frame that has arrived in part */
	coterie_message_t *partial;
	size_t missing;
	size_t kept; /* bytes of the next header in `input` */
	unsigned char input[64 * 1024];
};

/* Milliseconds of a clock that is never set. */
int64_t now(void);

/* Reads what has arrived, without waiting, and hands the frames out. */
void read_input(coterie_t *connection);

/* Returns NULL if there is no memory. */
coterie_message_t *make_message(int32_t id, size_t size);

/* Takes the event over. */
void keep_event(coterie_t *connection, coterie_message_t *event);

/* Removes and returns the first event that is wanted, if there is one. */
coterie_message_t *take_event(coterie_t *connection, coterie_filter_t wanted, void *context);

/* Lets the polled descriptor look at the socket. While a call waits, what arrives is probably its response. */
void watch_socket(coterie_t *connection, bool watch);

void lose(coterie_t *connection, coterie_error_t reason);

#endif
