/*
 * Calls every function of libconfdb, with valid and invalid arguments, and checks the results. Prints "ok" at the end. It prints
 * wrong results with their lines, and then ends with exit code 1.
 *
 * usage: confdb
 * build: cc -o confdb confdb.c -lconfdb
 */
#include <corosync/confdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#ifdef CONFDB_EVENTS_1_4
#define DELETED_TEXT "deleted text ;"
#define AFTER_DESTROY "gone tracked ;"
#else
#define DELETED_TEXT "deleted text two;"
#define AFTER_DESTROY "deleted deep \2;"
#endif

static int failures;
static char events[4096];

#define CHECK(condition)                                                                                               \
	do {                                                                                                           \
		if (!(condition)) {                                                                                    \
			printf("%d: not %s\n", __LINE__, #condition);                                                  \
			failures++;                                                                                    \
		}                                                                                                      \
	} while (0)

#define IS(expected, call)                                                                                             \
	do {                                                                                                           \
		int got = (call);                                                                                      \
		if (got != (expected)) {                                                                               \
			printf("%d: %s: %d instead of %d\n", __LINE__, #call, got, (expected));                        \
			failures++;                                                                                    \
		}                                                                                                      \
	} while (0)

static void note(const char *what, const void *name, size_t name_length, const void *more, size_t more_length)
{
	size_t used = strlen(events);
	snprintf(events + used, sizeof events - used, "%s %.*s %.*s;", what, (int)name_length, (const char *)name,
		(int)more_length, (const char *)more);
}

/* The daemon's counters change at any time, and who tracks the root hears of them too. */
static int is_ours(const void *name, size_t length)
{
	return (length == 7 && memcmp(name, "tracked", 7) == 0) || (length == 4 && memcmp(name, "part", 4) == 0);
}

static void on_key(confdb_handle_t handle, confdb_change_type_t type, hdb_handle_t parent, hdb_handle_t object,
	const void *object_name, size_t object_name_len, const void *key, size_t key_len, const void *value, size_t value_len)
{
	static const char *const names[] = { "created", "replaced", "deleted" };
	(void)handle, (void)parent, (void)object;
	if (is_ours(object_name, object_name_len))
		note(names[type], key, key_len, value, value_len > 0 ? strnlen(value, value_len) : 0);
}

static void on_create(confdb_handle_t handle, hdb_handle_t parent, hdb_handle_t object, const void *name, size_t length)
{
	(void)handle, (void)parent, (void)object;
	if (is_ours(name, length))
		note("object", name, length, "", 0);
}

static void on_delete(confdb_handle_t handle, hdb_handle_t parent, const void *name, size_t length)
{
	(void)handle, (void)parent;
	if (is_ours(name, length))
		note("gone", name, length, "", 0);
}

static void on_reload(confdb_handle_t handle, confdb_reload_type_t type)
{
	static const char *const names[] = { "start", "end", "failed" };
	(void)handle;
	note("reload", names[type], strlen(names[type]), "", 0);
}

/* Dispatches events until `last` comes, for at most ten seconds. */
static void await(confdb_handle_t handle, const char *last)
{
	struct pollfd fd = { .events = POLLIN };
	IS(CS_OK, confdb_fd_get(handle, &fd.fd));
	for (;;) {
		IS(CS_OK, confdb_dispatch(handle, CS_DISPATCH_ALL));
		size_t end = strlen(events), length = strlen(last);
		if (end >= length && strcmp(events + end - length, last) == 0)
			return;
		if (poll(&fd, 1, 10000) != 1) {
			printf("no %s in: %s\n", last, events);
			failures++;
			return;
		}
	}
}

static void use_objects(confdb_handle_t handle)
{
	hdb_handle_t first, second, found, above;
	char name[256];
	size_t length;
	IS(CS_OK, confdb_object_create(handle, OBJECT_PARENT_HANDLE, "app", 3, &first));
	IS(CS_OK, confdb_object_create(handle, OBJECT_PARENT_HANDLE, "app", 3, &second));
	CHECK(first != second);
	IS(CS_ERR_ACCESS, confdb_object_create(handle, OBJECT_PARENT_HANDLE, "a.b", 3, &found));
	IS(CS_ERR_ACCESS, confdb_object_create(handle, OBJECT_PARENT_HANDLE, "12", 2, &found));
	IS(CS_ERR_ACCESS, confdb_object_create(handle, 12345, "app", 3, &found));
	IS(CS_ERR_INVALID_PARAM, confdb_object_create(handle, OBJECT_PARENT_HANDLE, NULL, 3, &found));

	IS(CS_ERR_CONTEXT_NOT_FOUND, confdb_object_find(handle, OBJECT_PARENT_HANDLE, "app", 3, &found));
	IS(CS_OK, confdb_object_find_start(handle, OBJECT_PARENT_HANDLE));
	IS(CS_OK, confdb_object_find(handle, OBJECT_PARENT_HANDLE, "app", 3, &found));
	CHECK(found == first);
	IS(CS_OK, confdb_object_find(handle, OBJECT_PARENT_HANDLE, "app", 3, &found));
	CHECK(found == second);
	IS(CS_ERR_ACCESS, confdb_object_find(handle, OBJECT_PARENT_HANDLE, "app", 3, &found));
	IS(CS_OK, confdb_object_find_destroy(handle, OBJECT_PARENT_HANDLE));
	IS(CS_ERR_LIBRARY, confdb_object_find_destroy(handle, OBJECT_PARENT_HANDLE));

	IS(CS_OK, confdb_object_create(handle, first, "part", 4, &found));
	IS(CS_OK, confdb_object_parent_get(handle, found, &above));
	CHECK(above == first);
	IS(CS_OK, confdb_object_name_get(handle, second, name, &length));
	CHECK(length == 3 && strcmp(name, "app") == 0);
	IS(CS_ERR_ACCESS, confdb_object_name_get(handle, 12345, name, &length));

	IS(CS_ERR_CONTEXT_NOT_FOUND, confdb_object_iter(handle, first, &found, name, &length));
	IS(CS_OK, confdb_object_iter_start(handle, first));
	IS(CS_OK, confdb_object_iter(handle, first, &found, name, &length));
	CHECK(length == 4 && memcmp(name, "part", 4) == 0);
	IS(CS_ERR_ACCESS, confdb_object_iter(handle, first, &found, name, &length));
	IS(CS_OK, confdb_object_iter_destroy(handle, first));
	IS(CS_OK, confdb_object_destroy(handle, first));
	IS(CS_ERR_ACCESS, confdb_object_destroy(handle, first));
	IS(CS_OK, confdb_object_destroy(handle, second));
}

static void use_keys(confdb_handle_t handle)
{
	hdb_handle_t object;
	confdb_value_types_t type;
	char name[256], value[256], large[4000];
	size_t length, name_length;
	void *made = NULL;
	unsigned int number = 0;
	uint32_t stored = 41;
	IS(CS_OK, confdb_object_create(handle, OBJECT_PARENT_HANDLE, "keys", 4, &object));
	IS(CS_OK, confdb_key_create_typed(handle, object, "b_number", &stored, sizeof stored, CONFDB_VALUETYPE_UINT32));
	IS(CS_OK, confdb_key_create_typed(handle, object, "c_text", "green", 6, CONFDB_VALUETYPE_STRING));
	IS(CS_OK, confdb_key_create(handle, object, "a_bytes", 7, "\1\0\2", 3));
	IS(CS_ERR_ACCESS, confdb_key_create_typed(handle, object, "wrong", &stored, 3, CONFDB_VALUETYPE_UINT32));
	IS(CS_ERR_ACCESS, confdb_key_create(handle, object, "a.b", 3, "x", 1));
	IS(CS_ERR_INVALID_PARAM, confdb_key_create_typed(handle, object, "wrong", &stored, 4, 99));
	IS(CS_ERR_ACCESS, confdb_key_create(handle, 12345, "key", 3, "x", 1));

	IS(CS_OK, confdb_key_get(handle, object, "a_bytes", 7, value, &length));
	CHECK(length == 3 && memcmp(value, "\1\0\2", 3) == 0);
	IS(CS_OK, confdb_key_get_typed(handle, object, "b_number", value, &length, &type));
	CHECK(length == 4 && memcmp(value, &stored, 4) == 0 && type == CONFDB_VALUETYPE_UINT32);
	IS(CS_OK, confdb_key_get_typed2(handle, object, "c_text", &made, &length, &type));
	CHECK(length == 6 && strcmp(made, "green") == 0 && type == CONFDB_VALUETYPE_STRING);
	free(made);
	IS(CS_ERR_ACCESS, confdb_key_get(handle, object, "none", 4, value, &length));

	IS(CS_OK, confdb_key_increment(handle, object, "b_number", 8, &number));
	CHECK(number == 42);
	IS(CS_OK, confdb_key_decrement(handle, object, "b_number", 8, &number));
	CHECK(number == 41);
	IS(CS_ERR_ACCESS, confdb_key_increment(handle, object, "c_text", 6, &number));
	IS(CS_ERR_ACCESS, confdb_key_increment(handle, object, "a_bytes", 7, &number));
	/* Four bytes without a type are an int. */
	IS(CS_OK, confdb_key_create(handle, object, "d_plain", 7, &stored, sizeof stored));
	IS(CS_OK, confdb_key_increment(handle, object, "d_plain", 7, &number));
	CHECK(number == 42);
	IS(CS_OK, confdb_key_get(handle, object, "d_plain", 7, value, &length));
	CHECK(length == 4 && memcmp(value, &number, 4) == 0);
	IS(CS_OK, confdb_key_delete(handle, object, "d_plain", 7, NULL, 0));
	IS(CS_OK, confdb_key_replace(handle, object, "c_text", 6, "green", 6, "red", 4));
	IS(CS_OK, confdb_key_get_typed(handle, object, "c_text", value, &length, &type));
	CHECK(length == 4 && strcmp(value, "red") == 0 && type == CONFDB_VALUETYPE_STRING);
	IS(CS_ERR_ACCESS, confdb_key_replace(handle, object, "none", 4, "", 0, "red", 4));

	IS(CS_ERR_CONTEXT_NOT_FOUND, confdb_key_iter(handle, object, name, &name_length, value, &length));
	IS(CS_OK, confdb_key_iter_start(handle, object));
	IS(CS_OK, confdb_key_iter(handle, object, name, &name_length, value, &length));
	CHECK(name_length == 7 && memcmp(name, "a_bytes", 7) == 0 && length == 3);
	IS(CS_OK, confdb_key_iter_typed(handle, object, name, value, &length, &type));
	CHECK(strcmp(name, "b_number") == 0 && type == CONFDB_VALUETYPE_UINT32);
	made = NULL;
	IS(CS_OK, confdb_key_iter_typed2(handle, object, name, &made, &length, &type));
	CHECK(strcmp(name, "c_text") == 0 && strcmp(made, "red") == 0);
	free(made);
	IS(CS_ERR_ACCESS, confdb_key_iter(handle, object, name, &name_length, value, &length));

	memset(large, 'x', sizeof large);
	IS(CS_OK, confdb_key_create(handle, object, "large", 5, large, sizeof large));
	IS(CS_ERR_TOO_BIG, confdb_key_get(handle, object, "large", 5, value, &length));
	made = NULL;
	IS(CS_OK, confdb_key_get_typed2(handle, object, "large", &made, &length, &type));
	CHECK(length == sizeof large && memcmp(made, large, length) == 0 && type == CONFDB_VALUETYPE_ANY);
	free(made);
	IS(CS_OK, confdb_key_delete(handle, object, "large", 5, NULL, 0));
	IS(CS_ERR_ACCESS, confdb_key_delete(handle, object, "large", 5, NULL, 0));
	IS(CS_OK, confdb_object_destroy(handle, object));
}

/* Reads the settings of the configuration file: numbered objects, and read-only keys. */
static void read_configuration(confdb_handle_t handle)
{
	hdb_handle_t list, node;
	confdb_value_types_t type;
	char value[256];
	size_t length;
	int nodes = 0;
	IS(CS_OK, confdb_object_find_start(handle, OBJECT_PARENT_HANDLE));
	IS(CS_OK, confdb_object_find(handle, OBJECT_PARENT_HANDLE, "nodelist", 8, &list));
	IS(CS_OK, confdb_object_find_start(handle, list));
	while (confdb_object_find(handle, list, "node", 4, &node) == CS_OK) {
		nodes++;
		IS(CS_OK, confdb_key_get_typed(handle, node, "nodeid", value, &length, &type));
		CHECK(type == CONFDB_VALUETYPE_STRING && length == 2 && atoi(value) == nodes);
	}
	CHECK(nodes == 3);
	IS(CS_ERR_ACCESS, confdb_key_replace(handle, list, "local_node_pos", 14, NULL, 0, "\0\0\0", 4));
	IS(CS_ERR_ACCESS, confdb_object_destroy(handle, list));
}

static void track(confdb_handle_t handle)
{
	hdb_handle_t object, part;
	char text[256];
	unsigned int number;
	uint16_t one = 1;
	IS(CS_OK, confdb_object_create(handle, OBJECT_PARENT_HANDLE, "tracked", 7, &object));
	IS(CS_ERR_ACCESS, confdb_track_changes(handle, 12345, CONFDB_TRACK_DEPTH_ONE));
	IS(CS_ERR_INVALID_PARAM, confdb_track_changes(handle, object, 2));
	IS(CS_OK, confdb_track_changes(handle, object, CONFDB_TRACK_DEPTH_ONE));
	IS(CS_OK, confdb_key_create_typed(handle, object, "text", "one", 4, CONFDB_VALUETYPE_STRING));
	IS(CS_OK, confdb_key_replace(handle, object, "text", 4, NULL, 0, "two", 4));
	IS(CS_OK, confdb_key_replace(handle, object, "text", 4, NULL, 0, "two", 4));
	IS(CS_OK, confdb_object_create(handle, object, "part", 4, &part));
	IS(CS_OK, confdb_key_create_typed(handle, part, "deep", &one, 2, CONFDB_VALUETYPE_UINT16));
	IS(CS_OK, confdb_object_destroy(handle, part));
	IS(CS_OK, confdb_key_delete(handle, object, "text", 4, NULL, 0));
	await(handle, DELETED_TEXT);
	CHECK(strcmp(events, "created text one;replaced text two;object part ;gone part ;" DELETED_TEXT) == 0);
	IS(CS_OK, confdb_stop_track_changes(handle));

	events[0] = '\0';
	IS(CS_OK, confdb_track_changes(handle, OBJECT_PARENT_HANDLE, CONFDB_TRACK_DEPTH_RECURSIVE));
	IS(CS_OK, confdb_object_create(handle, object, "part", 4, &part));
	IS(CS_OK, confdb_key_create_typed(handle, part, "deep", &one, 2, CONFDB_VALUETYPE_UINT16));
	IS(CS_OK, confdb_key_increment(handle, part, "deep", 4, &number));
	IS(CS_OK, confdb_object_destroy(handle, object));
	await(handle, "gone tracked ;");
	CHECK(strstr(events, "object part ;created deep \1;replaced deep \2;" AFTER_DESTROY) != NULL);

	events[0] = '\0';
	IS(CS_OK, confdb_reload(handle, 0, text, sizeof text));
	await(handle, "reload end ;");
	CHECK(strstr(events, "reload start ;") != NULL);
	IS(CS_OK, confdb_stop_track_changes(handle));
	IS(CS_ERR_NOT_SUPPORTED, confdb_write(handle, text, sizeof text));
	CHECK(strlen(text) > 0);
}

/* Writes below the object "cluster", which all nodes share. */
static void share(confdb_handle_t handle)
{
	hdb_handle_t cluster;
	char value[256];
	size_t length;
	cs_error_t error = confdb_object_create(handle, OBJECT_PARENT_HANDLE, "cluster", 7, &cluster);
	IS(CS_OK, error);
	IS(CS_OK, confdb_key_create_typed(handle, cluster, "colour", "green", 6, CONFDB_VALUETYPE_STRING));
	IS(CS_OK, confdb_key_get(handle, cluster, "colour", 6, value, &length));
	CHECK(length == 6 && strcmp(value, "green") == 0);
}

/* The name is too long, and there are more handles than the daemon allows for a program. */
static void exceed(confdb_handle_t handle)
{
	enum { SEARCHES = 64, TRACKED = 256 };
	hdb_handle_t all, objects[TRACKED + 1], found;
	char name[256];
	memset(name, 'n', sizeof name);
	IS(CS_ERR_INVALID_PARAM, confdb_object_create(handle, OBJECT_PARENT_HANDLE, name, sizeof name, &all));
	IS(CS_ERR_INVALID_PARAM, confdb_key_create(handle, OBJECT_PARENT_HANDLE, name, sizeof name, "x", 1));
	IS(CS_OK, confdb_object_create(handle, OBJECT_PARENT_HANDLE, "many", 4, &all));
	for (int i = 0; i <= TRACKED; i++) {
		IS(CS_OK, confdb_object_create(handle, all, "one", 3, &objects[i]));
		IS(i < TRACKED ? CS_OK : CS_ERR_NO_RESOURCES, confdb_track_changes(handle, objects[i], CONFDB_TRACK_DEPTH_ONE));
	}
	IS(CS_OK, confdb_stop_track_changes(handle));
	for (int i = 0; i <= SEARCHES; i++) {
		IS(CS_OK, confdb_object_create(handle, objects[i], "part", 4, &found));
		IS(CS_OK, confdb_object_find_start(handle, objects[i]));
		IS(i < SEARCHES ? CS_OK : CS_ERR_NO_RESOURCES, confdb_object_find(handle, objects[i], "part", 4, &found));
	}
	for (int i = 0; i < SEARCHES; i++)
		IS(CS_OK, confdb_object_find_destroy(handle, objects[i]));
	IS(CS_OK, confdb_object_destroy(handle, all));
}

/* Calls every function with an invalid handle. */
static void without_connection(confdb_handle_t none)
{
	hdb_handle_t object = OBJECT_PARENT_HANDLE, other;
	confdb_value_types_t type;
	const void *context;
	void *made = NULL;
	char text[256];
	size_t length, name_length;
	unsigned int number;
	int fd;
	IS(CS_ERR_BAD_HANDLE, confdb_finalize(none));
	IS(CS_ERR_BAD_HANDLE, confdb_fd_get(none, &fd));
	IS(CS_ERR_BAD_HANDLE, confdb_dispatch(none, CS_DISPATCH_ALL));
	IS(CS_ERR_BAD_HANDLE, confdb_context_get(none, &context));
	IS(CS_ERR_BAD_HANDLE, confdb_context_set(none, NULL));
	IS(CS_ERR_BAD_HANDLE, confdb_write(none, text, sizeof text));
	IS(CS_ERR_BAD_HANDLE, confdb_reload(none, 0, text, sizeof text));
	IS(CS_ERR_BAD_HANDLE, confdb_track_changes(none, object, CONFDB_TRACK_DEPTH_ONE));
	IS(CS_ERR_BAD_HANDLE, confdb_stop_track_changes(none));
	IS(CS_ERR_BAD_HANDLE, confdb_object_create(none, object, "app", 3, &other));
	IS(CS_ERR_BAD_HANDLE, confdb_object_destroy(none, object));
	IS(CS_ERR_BAD_HANDLE, confdb_object_parent_get(none, object, &other));
	IS(CS_ERR_BAD_HANDLE, confdb_object_name_get(none, object, text, &length));
	IS(CS_ERR_BAD_HANDLE, confdb_object_find_start(none, object));
	IS(CS_ERR_BAD_HANDLE, confdb_object_find(none, object, "app", 3, &other));
	IS(CS_ERR_BAD_HANDLE, confdb_object_find_destroy(none, object));
	IS(CS_ERR_BAD_HANDLE, confdb_object_iter_start(none, object));
	IS(CS_ERR_BAD_HANDLE, confdb_object_iter(none, object, &other, text, &length));
	IS(CS_ERR_BAD_HANDLE, confdb_object_iter_destroy(none, object));
	IS(CS_ERR_BAD_HANDLE, confdb_key_create(none, object, "key", 3, "x", 1));
	IS(CS_ERR_BAD_HANDLE, confdb_key_create_typed(none, object, "key", "x", 2, CONFDB_VALUETYPE_STRING));
	IS(CS_ERR_BAD_HANDLE, confdb_key_delete(none, object, "key", 3, NULL, 0));
	IS(CS_ERR_BAD_HANDLE, confdb_key_replace(none, object, "key", 3, NULL, 0, "y", 1));
	IS(CS_ERR_BAD_HANDLE, confdb_key_increment(none, object, "key", 3, &number));
	IS(CS_ERR_BAD_HANDLE, confdb_key_decrement(none, object, "key", 3, &number));
	IS(CS_ERR_BAD_HANDLE, confdb_key_get(none, object, "key", 3, text, &length));
	IS(CS_ERR_BAD_HANDLE, confdb_key_get_typed(none, object, "key", text, &length, &type));
	IS(CS_ERR_BAD_HANDLE, confdb_key_get_typed2(none, object, "key", &made, &length, &type));
	IS(CS_ERR_BAD_HANDLE, confdb_key_iter_start(none, object));
	IS(CS_ERR_BAD_HANDLE, confdb_key_iter(none, object, text, &name_length, text, &length));
	IS(CS_ERR_BAD_HANDLE, confdb_key_iter_typed(none, object, text, text, &length, &type));
	IS(CS_ERR_BAD_HANDLE, confdb_key_iter_typed2(none, object, text, &made, &length, &type));
}

int main(void)
{
	confdb_callbacks_t callbacks = { on_create, on_delete, on_key, on_reload };
	confdb_handle_t handle, other;
	const void *context = NULL;
	IS(CONFDB_ERR_INVALID_PARAM, confdb_initialize(NULL, &callbacks));
	IS(CONFDB_OK, confdb_initialize(&other, NULL));
	IS(CS_OK, confdb_initialize(&handle, &callbacks));
	if (failures > 0)
		return 1;
	IS(CS_OK, confdb_context_set(handle, &handle));
	IS(CS_OK, confdb_context_get(handle, &context));
	CHECK(context == &handle);
	use_objects(handle);
	use_keys(handle);
	read_configuration(handle);
	track(handle);
	exceed(other);
	share(other);
	IS(CS_OK, confdb_finalize(handle));
	without_connection(handle);
	IS(CS_OK, confdb_finalize(other));
	if (failures == 0)
		puts("ok");
	return failures > 0;
}
