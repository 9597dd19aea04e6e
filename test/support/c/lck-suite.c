/*
 * Calls every function of libSaLck.
 *
 * usage: lck-suite calls                calls all functions, with valid and invalid arguments
 *        lck-suite threads              unlocks from a callback in one thread while another waits for the lock
 *        lck-suite hold NAME [orphan]   locks, prints the status and who waits, and unlocks at the end of its input
 * build: cc -pthread -o lck-suite lck-suite.c -lSaLck
 */
#include <openais/saLck.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>
#include "expect.h"

enum { PATIENCE = 10000 };
static const SaTimeT SHORT = 100 * SA_TIME_ONE_MILLISECOND, ENOUGH = PATIENCE * SA_TIME_ONE_MILLISECOND;

static char events[4096];
static SaLckResourceHandleT opened;

#define NOTE(...) do { \
	size_t used_ = strlen(events); \
	snprintf(events + used_, sizeof events - used_, __VA_ARGS__); \
} while (0)

static void on_open(SaInvocationT invocation, SaLckResourceHandleT resource, SaAisErrorT error)
{
	NOTE("opened %d %d;", (int)invocation, error);
	opened = resource;
}

static void on_grant(SaInvocationT invocation, SaLckLockStatusT status, SaAisErrorT error)
{
	if (error == SA_AIS_OK)
		NOTE("status %d %d;", (int)invocation, status);
	else
		NOTE("error %d %d;", (int)invocation, error);
}

static SaLckLockIdT wanted;

static void on_wait(SaLckWaiterSignalT signal, SaLckLockIdT lock, SaLckLockModeT held, SaLckLockModeT mode)
{
	NOTE("wanted %d %d %d;", (int)signal, held, mode);
	wanted = lock;
}

static void on_unlock(SaInvocationT invocation, SaAisErrorT error)
{
	NOTE("unlocked %d %d;", (int)invocation, error);
}

static const SaLckCallbacksT callbacks = { on_open, on_grant, on_wait, on_unlock };

static SaNameT named(const char *text)
{
	SaNameT name = { .length = strlen(text) };
	memset(name.value, 'x', sizeof name.value); /* what follows the name must not matter */
	memcpy(name.value, text, name.length);
	return name;
}

static SaLckHandleT initialize(const SaLckCallbacksT *used)
{
	SaVersionT version = { 'B', 1, 1 };
	SaLckHandleT handle = 0;
	IS(SA_AIS_OK, saLckInitialize(&handle, used, &version));
	return handle;
}

static SaLckResourceHandleT open_resource(SaLckHandleT handle, const char *text)
{
	SaNameT name = named(text);
	SaLckResourceHandleT resource = 0;
	IS(SA_AIS_OK, saLckResourceOpen(handle, &name, SA_LCK_RESOURCE_CREATE, 0, &resource));
	return resource;
}

/* Whether all these events are there, in any order. */
static int has_all(const char *expected)
{
	for (const char *at = expected, *end; *at != '\0'; at = end + 1) {
		char event[64];
		end = strchr(at, ';');
		snprintf(event, sizeof event, "%.*s", (int)(end - at + 1), at);
		if (strstr(events, event) == NULL)
			return 0;
	}
	return strlen(events) == strlen(expected);
}

/* Dispatches until there are these events, and forgets them. */
static void await(SaLckHandleT handle, const char *expected)
{
	SaSelectionObjectT descriptor;
	IS(SA_AIS_OK, saLckSelectionObjectGet(handle, &descriptor));
	struct pollfd fd = { .fd = descriptor, .events = POLLIN };
	while (!has_all(expected) && poll(&fd, 1, PATIENCE) == 1 && saLckDispatch(handle, SA_DISPATCH_ONE) == SA_AIS_OK)
		;
	if (!has_all(expected)) {
		printf("%s instead of %s\n", events, expected);
		failures++;
	}
	events[0] = '\0';
}

/* Returns the status, or 100 more than the error. */
static int lock(SaLckResourceHandleT resource, SaLckLockModeT mode, SaLckLockFlagsT flags, SaTimeT timeout, SaLckLockIdT *id)
{
	SaLckLockStatusT status = 0;
	SaAisErrorT error = saLckResourceLock(resource, id, mode, flags, 7, timeout, &status);
	return error == SA_AIS_OK ? (int)status : 100 + (int)error;
}

static void open_and_close(SaLckHandleT handle)
{
	SaLckResourceHandleT resource, second;
	SaNameT name = named("opened"), missing = named("missing"), empty = named(""), longest = { .length = 256 };
	SaLckLockIdT id;

	IS(SA_AIS_ERR_NOT_EXIST, saLckResourceOpen(handle, &missing, 0, SHORT, &resource));
	IS(SA_AIS_ERR_INVALID_PARAM, saLckResourceOpen(handle, &empty, SA_LCK_RESOURCE_CREATE, SHORT, &resource));
	IS(SA_AIS_ERR_INVALID_PARAM, saLckResourceOpen(handle, NULL, SA_LCK_RESOURCE_CREATE, SHORT, &resource));
	IS(SA_AIS_ERR_INVALID_PARAM, saLckResourceOpen(handle, &name, SA_LCK_RESOURCE_CREATE, SHORT, NULL));
	memset(longest.value, 'n', sizeof longest.value);
	IS(SA_AIS_ERR_NAME_TOO_LONG, saLckResourceOpen(handle, &longest, SA_LCK_RESOURCE_CREATE, SHORT, &resource));
	IS(SA_AIS_ERR_BAD_FLAGS, saLckResourceOpen(handle, &name, 2, SHORT, &resource));
	IS(SA_AIS_OK, saLckResourceOpen(handle, &name, SA_LCK_RESOURCE_CREATE, SHORT, &resource));
	IS(SA_AIS_OK, saLckResourceOpen(handle, &name, 0, SHORT, &second));
	CHECK(resource != second);
	IS(SA_AIS_OK, saLckResourceClose(resource));
	IS(SA_AIS_ERR_BAD_HANDLE, saLckResourceClose(resource));
	IS(100 + SA_AIS_ERR_BAD_HANDLE, lock(resource, SA_LCK_EX_LOCK_MODE, 0, SHORT, &id));
	IS(SA_AIS_OK, saLckResourceClose(second));

	IS(SA_AIS_OK, saLckResourceOpenAsync(handle, 1, &name, SA_LCK_RESOURCE_CREATE));
	IS(SA_AIS_OK, saLckResourceOpenAsync(handle, 2, &missing, 0));
	await(handle, "opened 1 1;opened 2 12;");
}

static void lock_and_unlock(SaLckHandleT handle)
{
	SaLckResourceHandleT one = open_resource(handle, "locked"), other = open_resource(handle, "locked");
	SaLckLockIdT first, second, third;

	IS(100 + SA_AIS_ERR_INVALID_PARAM, lock(one, 3, 0, SHORT, &first));
	IS(100 + SA_AIS_ERR_INVALID_PARAM, lock(one, SA_LCK_EX_LOCK_MODE, 0, SHORT, NULL));
	IS(100 + SA_AIS_ERR_BAD_FLAGS, lock(one, SA_LCK_EX_LOCK_MODE, 4, SHORT, &first));
	IS(SA_LCK_LOCK_GRANTED, lock(one, SA_LCK_PR_LOCK_MODE, 0, ENOUGH, &first));
	IS(SA_LCK_LOCK_GRANTED, lock(other, SA_LCK_PR_LOCK_MODE, SA_LCK_LOCK_NO_QUEUE, ENOUGH, &second));
	IS(SA_AIS_OK, saLckResourceUnlock(second, SHORT));
	IS(SA_AIS_ERR_NOT_EXIST, saLckResourceUnlock(second, SHORT));
	IS(SA_LCK_LOCK_NOT_QUEUED, lock(other, SA_LCK_EX_LOCK_MODE, SA_LCK_LOCK_NO_QUEUE, ENOUGH, &second));
	IS(100 + SA_AIS_ERR_TIMEOUT, lock(other, SA_LCK_EX_LOCK_MODE, 0, SHORT, &second));
	await(handle, "wanted 7 1 2;");
	IS(first, wanted);

	IS(SA_AIS_OK, saLckResourceLockAsync(other, 1, &second, SA_LCK_EX_LOCK_MODE, 0, 8));
	await(handle, "wanted 8 1 2;");
	IS(SA_AIS_OK, saLckResourceUnlockAsync(2, first));
	await(handle, "unlocked 2 1;status 1 1;");
	IS(SA_LCK_LOCK_DUPLICATE_EX, lock(other, SA_LCK_EX_LOCK_MODE, 0, ENOUGH, &third));
	IS(SA_AIS_OK, saLckResourceLockAsync(other, 3, &third, SA_LCK_EX_LOCK_MODE, 0, 8));
	await(handle, "status 3 6;");
	IS(SA_AIS_OK, saLckResourceLockAsync(one, 4, &third, SA_LCK_EX_LOCK_MODE, SA_LCK_LOCK_NO_QUEUE, 8));
	await(handle, "status 4 3;");
	/* An unlock takes back a request that waits. */
	IS(SA_AIS_OK, saLckResourceLockAsync(one, 5, &third, SA_LCK_EX_LOCK_MODE, 0, 9));
	await(handle, "wanted 9 2 2;");
	IS(SA_AIS_OK, saLckResourceUnlock(third, SHORT));
	/* Closing a resource gives its locks back. */
	IS(SA_AIS_OK, saLckResourceClose(other));
	IS(SA_AIS_ERR_NOT_EXIST, saLckResourceUnlock(second, SHORT));
	IS(SA_LCK_LOCK_GRANTED, lock(one, SA_LCK_EX_LOCK_MODE, 0, ENOUGH, &first));
	IS(SA_AIS_OK, saLckResourceClose(one));
}

static void leave_orphans(SaLckHandleT handle)
{
	SaLckResourceHandleT one = open_resource(handle, "orphaned"), other = open_resource(handle, "orphaned");
	SaLckLockIdT id;

	IS(SA_LCK_LOCK_GRANTED, lock(one, SA_LCK_EX_LOCK_MODE, SA_LCK_LOCK_ORPHAN, ENOUGH, &id));
	IS(SA_AIS_OK, saLckResourceClose(one));
	IS(SA_LCK_LOCK_ORPHANED, lock(other, SA_LCK_EX_LOCK_MODE, SA_LCK_LOCK_ORPHAN, ENOUGH, &id));
	IS(SA_LCK_LOCK_NOT_QUEUED, lock(other, SA_LCK_EX_LOCK_MODE, SA_LCK_LOCK_NO_QUEUE, ENOUGH, &id));
	IS(100 + SA_AIS_ERR_TIMEOUT, lock(other, SA_LCK_EX_LOCK_MODE, 0, SHORT, &id));
	IS(SA_AIS_OK, saLckLockPurge(other));
	IS(SA_LCK_LOCK_GRANTED, lock(other, SA_LCK_EX_LOCK_MODE, SA_LCK_LOCK_ORPHAN, ENOUGH, &id));
	IS(SA_AIS_OK, saLckLockPurge(other));
	IS(SA_AIS_OK, saLckResourceUnlock(id, SHORT));
	IS(SA_AIS_OK, saLckResourceClose(other));
}

static void without_callbacks(void)
{
	SaLckHandleT handle = initialize(NULL);
	SaLckResourceHandleT resource = open_resource(handle, "quiet");
	SaNameT name = named("quiet");
	SaSelectionObjectT descriptor;
	SaLckLockIdT id, other;

	IS(SA_AIS_ERR_INIT, saLckResourceOpenAsync(handle, 1, &name, 0));
	IS(SA_AIS_ERR_INIT, saLckResourceLockAsync(resource, 1, &id, SA_LCK_EX_LOCK_MODE, 0, 0));
	IS(SA_LCK_LOCK_GRANTED, lock(resource, SA_LCK_PR_LOCK_MODE, 0, ENOUGH, &id));
	IS(SA_AIS_ERR_INIT, saLckResourceUnlockAsync(1, id));
	/* Nobody hears that somebody waits, so the events of programs that never dispatch must not pile up. */
	IS(SA_AIS_OK, saLckSelectionObjectGet(handle, &descriptor));
	IS(100 + SA_AIS_ERR_TIMEOUT, lock(resource, SA_LCK_EX_LOCK_MODE, 0, SHORT, &other));
	IS(1, poll(&(struct pollfd){ .fd = descriptor, .events = POLLIN }, 1, PATIENCE));
	IS(SA_LCK_LOCK_GRANTED, lock(resource, SA_LCK_PR_LOCK_MODE, 0, ENOUGH, &other));
	IS(0, poll(&(struct pollfd){ .fd = descriptor, .events = POLLIN }, 1, 0));
	IS(SA_AIS_OK, saLckDispatch(handle, SA_DISPATCH_ALL));
	IS(SA_AIS_OK, saLckFinalize(handle));
	/* The handles below the finalized one are closed, too. */
	IS(SA_AIS_ERR_BAD_HANDLE, saLckResourceClose(resource));
	IS(SA_AIS_ERR_NOT_EXIST, saLckResourceUnlock(id, SHORT));
}

static void use_instance(SaLckHandleT handle)
{
	SaVersionT newer = { 'B', 4, 1 }, other = { 'A', 1, 1 };
	SaLckHandleT none;
	SaSelectionObjectT descriptor;
	SaLckOptionsT options = 0;
	SaLimitValueT limit = { 0 };

	IS(SA_AIS_ERR_VERSION, saLckInitialize(&none, NULL, &newer));
	CHECK(newer.releaseCode == 'B' && newer.majorVersion == 3);
	IS(SA_AIS_ERR_VERSION, saLckInitialize(&none, NULL, &other));
	IS(SA_AIS_ERR_INVALID_PARAM, saLckInitialize(&none, NULL, NULL));
	IS(SA_AIS_ERR_INVALID_PARAM, saLckInitialize(NULL, NULL, &newer));
	IS(SA_AIS_ERR_INVALID_PARAM, saLckSelectionObjectGet(handle, NULL));
	IS(SA_AIS_ERR_INVALID_PARAM, saLckDispatch(handle, 4));
	IS(SA_AIS_OK, saLckOptionCheck(handle, &options));
	IS(SA_LCK_OPT_ORPHAN_LOCKS, options);
	IS(SA_AIS_OK, saLckLimitGet(handle, SA_LCK_MAX_NUM_LOCKS_ID, &limit));
	IS(SA_AIS_ERR_INVALID_PARAM, saLckLimitGet(handle, 2, &limit));
	printf("limit %d\n", (int)limit.uint64Value);
	IS(SA_AIS_OK, saLckFinalize(handle));
	IS(SA_AIS_ERR_BAD_HANDLE, saLckFinalize(handle));
	IS(SA_AIS_ERR_BAD_HANDLE, saLckSelectionObjectGet(handle, &descriptor));
	IS(SA_AIS_ERR_BAD_HANDLE, saLckDispatch(handle, SA_DISPATCH_ALL));
	IS(SA_AIS_ERR_BAD_HANDLE, saLckOptionCheck(handle, &options));
	IS(SA_AIS_ERR_BAD_HANDLE, saLckLockPurge(handle));
}

static void unlock_wanted(SaLckWaiterSignalT signal, SaLckLockIdT id, SaLckLockModeT held, SaLckLockModeT mode)
{
	(void)signal, (void)held, (void)mode;
	IS(SA_AIS_OK, saLckResourceUnlockAsync(1, id));
}

static void *dispatch(void *handle)
{
	IS(SA_AIS_OK, saLckDispatch(*(SaLckHandleT *)handle, SA_DISPATCH_BLOCKING));
	return NULL;
}

static void use_threads(void)
{
	SaLckHandleT handle = initialize(&(SaLckCallbacksT){ on_open, on_grant, unlock_wanted, on_unlock });
	SaLckResourceHandleT resource = open_resource(handle, "threads");
	SaLckLockIdT shared, exclusive;
	pthread_t thread;

	pthread_create(&thread, NULL, dispatch, &handle);
	for (int i = 0; i < 100; i++) {
		IS(SA_LCK_LOCK_GRANTED, lock(resource, SA_LCK_PR_LOCK_MODE, 0, SA_TIME_END, &shared));
		IS(SA_LCK_LOCK_GRANTED, lock(resource, SA_LCK_EX_LOCK_MODE, 0, SA_TIME_END, &exclusive));
		IS(SA_AIS_ERR_NOT_EXIST, saLckResourceUnlock(shared, SA_TIME_END));
		IS(SA_AIS_OK, saLckResourceUnlock(exclusive, SA_TIME_END));
	}
	IS(SA_AIS_OK, saLckFinalize(handle));
	pthread_join(thread, NULL);
}

static void hold(const char *name, SaLckLockFlagsT flags)
{
	SaLckHandleT handle = initialize(&callbacks);
	SaLckResourceHandleT resource = open_resource(handle, name);
	SaSelectionObjectT descriptor;
	SaLckLockIdT id;

	printf("status %d\n", lock(resource, SA_LCK_EX_LOCK_MODE, flags, SA_TIME_END, &id));
	fflush(stdout);
	IS(SA_AIS_OK, saLckSelectionObjectGet(handle, &descriptor));
	struct pollfd fds[] = { { .fd = descriptor, .events = POLLIN }, { .fd = STDIN_FILENO, .events = POLLIN } };
	while (poll(fds, 2, -1) > 0 && fds[1].revents == 0) {
		if (saLckDispatch(handle, SA_DISPATCH_ALL) != SA_AIS_OK)
			break;
		if (events[0] != '\0')
			puts(events);
		fflush(stdout);
		events[0] = '\0';
	}
	printf("unlock %d\n", saLckResourceUnlock(id, SA_TIME_END));
}

int main(int argc, char **argv)
{
	const char *what = argc > 1 ? argv[1] : "";

	if (strcmp(what, "hold") == 0 && argc > 2) {
		hold(argv[2], argc > 3 ? SA_LCK_LOCK_ORPHAN : 0);
		return failures > 0;
	}
	if (strcmp(what, "threads") == 0) {
		use_threads();
		return result();
	}
	if (strcmp(what, "calls") != 0)
		return 2;
	SaLckHandleT handle = initialize(&callbacks);
	open_and_close(handle);
	lock_and_unlock(handle);
	leave_orphans(handle);
	without_callbacks();
	use_instance(handle);
	return result();
}
