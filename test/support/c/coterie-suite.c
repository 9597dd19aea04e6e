/*
 * Calls every function of libcoterie.
 *
 * usage: coterie-suite counter   uses the engine examples/counter, from several threads
 *        coterie-suite lose      loses the daemon while threads wait: end it after the line "waiting"
 *        coterie-suite probe     connects, calls and reads an event, and prints the three results
 * build: cc -pthread -o coterie-suite coterie-suite.c -lcoterie
 */
#include <coterie.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "expect.h"

enum { COUNTER = 2001, ADD = 0, READ = 1, CHANGED = 0 };
enum { THREADS = 8, CALLS = 200, PATIENCE = 10000 };

static int64_t value_of(coterie_message_t *message)
{
	int64_t value = message != NULL && message->size == sizeof value ? *(int64_t *)message->body : -1;
	free(message);
	return value;
}

static coterie_error_t add(coterie_t *counter, int64_t amount, int64_t *sum)
{
	struct iovec body[] = { { &amount, 4 }, { NULL, 0 }, { (char *)&amount + 4, 4 } };
	coterie_message_t *response;
	coterie_error_t error;
	while ((error = coterie_call(counter, ADD, body, 3, &response)) == COTERIE_ERR_TRY_AGAIN)
		usleep(1000);
	*sum = value_of(response);
	return error;
}

static int readable(const coterie_t *connection, int timeout)
{
	struct pollfd fd = { .fd = coterie_fd(connection), .events = POLLIN };
	return poll(&fd, 1, timeout);
}

static int is_larger(const coterie_message_t *event, void *limit)
{
	return *(const int64_t *)event->body > *(int64_t *)limit;
}

static void *add_ones(void *counter)
{
	int64_t sum;
	for (int i = 0; i < CALLS; i++)
		IS(COTERIE_OK, add(counter, 1, &sum));
	return NULL;
}

/* Several threads call while this one follows the events, each of which has to come once and in order. */
static void use_threads(coterie_t *counter)
{
	pthread_t threads[THREADS];
	coterie_message_t *event;
	int64_t start;

	IS(COTERIE_OK, add(counter, 1, &start));
	while (coterie_next(counter, PATIENCE, &event) == COTERIE_OK && value_of(event) < start)
		;
	for (int i = 0; i < THREADS; i++)
		pthread_create(&threads[i], NULL, add_ones, counter);
	for (int64_t i = 1; i <= THREADS * CALLS; i++) {
		/* Half of the events are waited for in the library, half with the descriptor. */
		if (i % 2 == 0)
			while (readable(counter, PATIENCE) == 1 && coterie_next(counter, 0, &event) == COTERIE_ERR_TRY_AGAIN)
				;
		else
			IS(COTERIE_OK, coterie_next(counter, PATIENCE, &event));
		IS(start + i, value_of(event));
	}
	for (int i = 0; i < THREADS; i++)
		pthread_join(threads[i], NULL);
	IS(COTERIE_ERR_TRY_AGAIN, coterie_next(counter, 0, &event));
	IS(0, readable(counter, 0));
}

static void use_events(coterie_t *counter)
{
	coterie_message_t *event;
	int64_t sum, limit;

	IS(COTERIE_OK, add(counter, 1, &limit));
	IS(COTERIE_OK, add(counter, 1, &sum));
	IS(limit + 1, sum);
	IS(1, readable(counter, 0));
	IS(COTERIE_OK, coterie_next_of(counter, 0, is_larger, &limit, &event));
	IS(sum, value_of(event));
	IS(COTERIE_ERR_TRY_AGAIN, coterie_next_of(counter, 10, is_larger, &limit, &event));
	CHECK(event == NULL);
	IS(1, readable(counter, 0));
	IS(COTERIE_OK, coterie_post(counter, 77, "own", 4));
	IS(COTERIE_OK, coterie_next(counter, 0, &event));
	IS(limit, value_of(event));
	IS(COTERIE_OK, coterie_next(counter, 0, &event));
	CHECK(event->id == 77 && event->size == 4 && strcmp((char *)event->body, "own") == 0);
	free(event);
	IS(0, readable(counter, 0));
}

static void make_mistakes(coterie_t *counter)
{
	static char large[2 * 1024 * 1024];
	struct iovec all = { large, coterie_largest(counter) }, more = { large, coterie_largest(counter) + 1 };
	coterie_message_t *response;
	coterie_t *none;

	IS(COTERIE_ERR_NOT_EXIST, coterie_connect(NULL, 4711, &none));
	CHECK(none == NULL);
	IS(COTERIE_ERR_LIBRARY, coterie_connect("/nowhere", COUNTER, &none));
	memset(large, 'x', 200);
	IS(COTERIE_ERR_NAME_TOO_LONG, coterie_connect(large, COUNTER, &none));
	IS(COTERIE_ERR_INVALID_PARAM, coterie_call(counter, ADD, NULL, 0, &response));
	CHECK(response == NULL);
	IS(COTERIE_ERR_INVALID_PARAM, coterie_call(counter, 4711, NULL, 0, NULL));
	IS(COTERIE_ERR_INVALID_PARAM, coterie_call(counter, ADD, NULL, 1, &response));
	IS(COTERIE_ERR_TOO_BIG, coterie_call(counter, ADD, &more, 1, &response));
	IS(COTERIE_ERR_TOO_BIG, coterie_send(counter, ADD, &more, 1));
	IS(COTERIE_ERR_TOO_BIG, coterie_post(counter, 1, large, more.iov_len));
	/* A longer request than the engine expects is as good. */
	IS(COTERIE_OK, coterie_call(counter, READ, &all, 1, NULL));
	IS(COTERIE_OK, coterie_call(counter, READ, NULL, 0, &response));
	CHECK(value_of(response) > 0);
}

static void *wait_for_event(void *connection)
{
	coterie_message_t *event;
	IS(COTERIE_ERR_LIBRARY, coterie_next_of(connection, -1, is_larger, &(int64_t){ INT64_MAX }, &event));
	return NULL;
}

static void wait_in_vain(coterie_t *counter, void (*end)(coterie_t *))
{
	pthread_t threads[2];
	coterie_message_t *event;
	int64_t sum;

	for (int i = 0; i < 2; i++)
		pthread_create(&threads[i], NULL, wait_for_event, counter);
	end(counter);
	for (int i = 0; i < 2; i++)
		pthread_join(threads[i], NULL);
	while (coterie_next(counter, 0, &event) == COTERIE_OK)
		free(event);
	IS(1, readable(counter, 0));
	IS(COTERIE_ERR_LIBRARY, coterie_next(counter, -1, &event));
	IS(COTERIE_ERR_LIBRARY, add(counter, 1, &sum));
	IS(COTERIE_ERR_LIBRARY, coterie_send(counter, ADD, NULL, 0));
	coterie_close(counter);
}

static void end_by_test(coterie_t *counter)
{
	(void)counter;
	puts("waiting");
	fflush(stdout);
}

static void end_by_itself(coterie_t *counter)
{
	coterie_shutdown(counter);
}

static void probe(void)
{
	coterie_message_t *message;
	coterie_t *connection;
	coterie_error_t error = coterie_connect(NULL, COUNTER, &connection);

	printf("connect %d\n", error);
	if (error != COTERIE_OK)
		return;
	error = coterie_call(connection, ADD, NULL, 0, &message);
	printf("call %d %d\n", error, message == NULL ? -1 : (int)message->size);
	free(message);
	error = coterie_next(connection, PATIENCE, &message);
	printf("next %d %d\n", error, message == NULL ? -1 : (int)message->size);
	free(message);
	coterie_close(connection);
}

int main(int argc, char **argv)
{
	const char *what = argc == 2 ? argv[1] : "";
	coterie_t *counter;

	if (strcmp(what, "probe") == 0) {
		probe();
		return 0;
	}
	IS(COTERIE_OK, coterie_connect(NULL, COUNTER, &counter));
	if (counter == NULL)
		return result();
	IS(1, coterie_node(counter));
	if (strcmp(what, "lose") == 0) {
		wait_in_vain(counter, end_by_test);
		return result();
	}
	use_threads(counter);
	use_events(counter);
	make_mistakes(counter);
	wait_in_vain(counter, end_by_itself);
	coterie_close(NULL);
	return result();
}
