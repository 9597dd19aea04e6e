/* Finds the daemon, connects to it and ends connections. */
#include <errno.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>
#include "connection.h"

enum { HELLO_ID = -1, STREAM_VERSION = 1 };
/* Milliseconds that the daemon has to join its ring, and the pause between attempts. */
enum { JOINING = 10000, PAUSE = 50 };
/* No daemon needs longer frames. */
enum { LARGEST_FRAME = 64 * 1024 * 1024 };

#define SYSTEM_RUN_DIR "/run/coterie"
#define SOCKET_NAME "coteried.sock"

/* A process stays with the daemon that it has reached by default, so that a restart does not move it to another cluster. */
static _Atomic enum { NEITHER, OWN, SYSTEM } reached;

struct hello {
	struct request_header header;
	uint32_t version;
	uint32_t service;
};

struct welcome {
	struct answer_header header;
	uint32_t version;
	uint32_t largest;
	uint32_t node;
	uint32_t unused;
};

static const char *variable(const char *name)
{
	const char *value = getenv(name);
	return value != NULL && value[0] != '\0' ? value : NULL;
}

static const char *temporary_folder(void)
{
	static const char *const names[] = { "TMPDIR", "TMP", "TEMP" };
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		if (variable(names[i]) != NULL)
			return variable(names[i]);
	return "/tmp";
}

/* Writes the path of the daemon's socket. Returns its length, which is too large if the path does not fit. */
static int find_socket(const char *run_dir, char *path, size_t size)
{
	static const char name[] = SOCKET_NAME;
	if (run_dir == NULL)
		run_dir = variable("COTERIE_RUN_DIR");
	if (run_dir == NULL && getuid() == 0)
		run_dir = SYSTEM_RUN_DIR;
	if (run_dir != NULL)
		return snprintf(path, size, "%s/%s", run_dir, name);
	if (variable("XDG_RUNTIME_DIR") != NULL)
		return snprintf(path, size, "%s/coterie/%s", variable("XDG_RUNTIME_DIR"), name);
	return snprintf(path, size, "%s/coterie-%u/%s", temporary_folder(), (unsigned int)getuid(), name);
}

/* Whether a daemon of this user listens there. Any user can make the folder in /tmp, and a killed daemon leaves its socket. */
static bool own_daemon_listens(const struct sockaddr_un *address)
{
	struct stat status;
	if (stat(address->sun_path, &status) != 0 || (status.st_uid != 0 && status.st_uid != getuid()))
		return false;
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return true;
	bool refused = connect(fd, (const struct sockaddr *)address, sizeof *address) != 0 && errno == ECONNREFUSED;
	close(fd);
	return !refused;
}

static bool prefers_system(const struct sockaddr_un *own)
{
	if (reached != NEITHER)
		return reached == SYSTEM;
	return access(SYSTEM_RUN_DIR "/" SOCKET_NAME, F_OK) == 0 && !own_daemon_listens(own);
}

static coterie_error_t error_of(int error)
{
	switch (error) {
	case EACCES:
	case EPERM:
		return COTERIE_ERR_ACCESS;
	case EAGAIN:
		return COTERIE_ERR_TRY_AGAIN;
	case EMFILE:
	case ENFILE:
	case ENOSPC:
		return COTERIE_ERR_NO_RESOURCES;
	case ENOBUFS:
	case ENOMEM:
		return COTERIE_ERR_NO_MEMORY;
	default:
		return COTERIE_ERR_LIBRARY;
	}
}

/* Reads the daemon's answer, and leaves what follows in the socket. */
static coterie_error_t read_welcome(int fd, struct welcome *welcome, int64_t deadline)
{
	char *at = (char *)welcome, *end = at + sizeof *welcome;
	while (at < end) {
		ssize_t size = recv(fd, at, end - at, 0);
		if (size == 0)
			return COTERIE_ERR_LIBRARY;
		if (size > 0) {
			at += size;
			continue;
		}
		if (errno != EAGAIN && errno != EINTR)
			return COTERIE_ERR_LIBRARY;
		if (now() >= deadline)
			return COTERIE_ERR_TRY_AGAIN;
		struct pollfd socket = { .fd = fd, .events = POLLIN };
		poll(&socket, 1, (int)(deadline - now()));
	}
	return COTERIE_OK;
}

static coterie_error_t judge(const struct welcome *welcome)
{
	const struct answer_header *header = &welcome->header;
	if (header->id != HELLO_ID || header->kind != RESPONSE || header->size != sizeof *welcome)
		return COTERIE_ERR_LIBRARY;
	if (header->error != COTERIE_OK)
		return header->error;
	if (welcome->version != STREAM_VERSION)
		return COTERIE_ERR_VERSION;
	return welcome->largest < sizeof *welcome || welcome->largest > LARGEST_FRAME ? COTERIE_ERR_LIBRARY : COTERIE_OK;
}

static coterie_error_t shake_hands(int fd, const struct sockaddr_un *address, uint32_t service, struct welcome *welcome,
	int64_t deadline)
{
	struct hello hello = {
		.header = { .id = HELLO_ID, .size = sizeof hello },
		.version = STREAM_VERSION,
		.service = service,
	};
	if (connect(fd, (const struct sockaddr *)address, sizeof *address) != 0)
		return error_of(errno);
	if (send(fd, &hello, sizeof hello, MSG_NOSIGNAL) != sizeof hello)
		return COTERIE_ERR_LIBRARY;
	coterie_error_t error = read_welcome(fd, welcome, deadline);
	return error == COTERIE_OK ? judge(welcome) : error;
}

/* Tries again until the daemon has joined its ring. */
static coterie_error_t open_socket(const struct sockaddr_un *address, uint32_t service, int *fd, struct welcome *welcome)
{
	const struct timespec pause = { 0, PAUSE * 1000000 };
	int64_t deadline = now() + JOINING;
	for (;;) {
		*fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
		if (*fd < 0)
			return error_of(errno);
		coterie_error_t error = shake_hands(*fd, address, service, welcome, deadline);
		if (error == COTERIE_OK)
			return error;
		close(*fd);
		if (error != COTERIE_ERR_TRY_AGAIN || now() + PAUSE > deadline)
			return error;
		nanosleep(&pause, NULL);
	}
}

static bool watch(int polled, int fd)
{
	struct epoll_event event = { .events = EPOLLIN };
	return fd >= 0 && epoll_ctl(polled, EPOLL_CTL_ADD, fd, &event) == 0;
}

static void close_descriptors(const coterie_t *connection)
{
	const int fds[] = { connection->polled, connection->waiting, connection->wake, connection->socket };
	for (size_t i = 0; i < sizeof fds / sizeof fds[0]; i++)
		if (fds[i] >= 0)
			close(fds[i]);
}

static bool open_descriptors(coterie_t *connection)
{
	connection->polled = epoll_create1(EPOLL_CLOEXEC);
	connection->waiting = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	connection->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	return connection->wake >= 0 && watch(connection->polled, connection->socket) &&
		watch(connection->polled, connection->waiting);
}

static void make_lock(coterie_t *connection)
{
	pthread_condattr_t monotonic;
	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&connection->changed, &monotonic);
	pthread_condattr_destroy(&monotonic);
	pthread_mutex_init(&connection->lock, NULL);
}

/* Takes the socket over, also if there is no memory or descriptor for the connection. */
static coterie_t *make_connection(int fd, const struct welcome *welcome)
{
	coterie_t *connection = malloc(sizeof *connection);
	if (connection == NULL) {
		close(fd);
		return NULL;
	}
	memset(connection, 0, offsetof(coterie_t, input));
	connection->socket = fd;
	connection->node = welcome->node;
	connection->largest = welcome->largest;
	connection->last_event = &connection->events;
	if (!open_descriptors(connection)) {
		close_descriptors(connection);
		free(connection);
		return NULL;
	}
	make_lock(connection);
	return connection;
}

coterie_error_t coterie_connect(const char *run_dir, uint32_t service, coterie_t **connection)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	struct welcome welcome;
	int fd;

	*connection = NULL;
	if (find_socket(run_dir, address.sun_path, sizeof address.sun_path) >= (int)sizeof address.sun_path)
		return COTERIE_ERR_NAME_TOO_LONG;
	bool by_default = run_dir == NULL && variable("COTERIE_RUN_DIR") == NULL && getuid() != 0;
	bool of_system = by_default && prefers_system(&address);
	if (of_system)
		find_socket(SYSTEM_RUN_DIR, address.sun_path, sizeof address.sun_path);
	coterie_error_t error = open_socket(&address, service, &fd, &welcome);
	if (error != COTERIE_OK)
		return error;
	if (by_default)
		reached = of_system ? SYSTEM : OWN;
	*connection = make_connection(fd, &welcome);
	return *connection == NULL ? COTERIE_ERR_NO_RESOURCES : COTERIE_OK;
}

void coterie_close(coterie_t *connection)
{
	if (connection == NULL)
		return;
	while (connection->events != NULL) {
		coterie_message_t *event = connection->events;
		connection->events = event->next;
		free(event);
	}
	free(connection->partial);
	close_descriptors(connection);
	pthread_cond_destroy(&connection->changed);
	pthread_mutex_destroy(&connection->lock);
	free(connection);
}
