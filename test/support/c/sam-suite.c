/*
 * Runs a scenario with libsam: sam-suite SCENARIO. Prints a line for each event, without anything that can differ between two
 * runs. At the end it prints how the supervisor ended, and its keys that are still in the database.
 */
#include <corosync/cmap.h>
#include <corosync/corotypes.h>
#include <corosync/sam.h>
#include <inttypes.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* Milliseconds between two signs of life. A busy machine does not delay a program for so long. */
#define INTERVAL 1500

static unsigned int instance;

static void say(const char *what, long value)
{
	dprintf(STDOUT_FILENO, "%u %s %ld\n", instance, what, value);
}

static void pause_ms(int milliseconds)
{
	struct timespec time = { milliseconds / 1000, (milliseconds % 1000) * 1000000L };
	while (nanosleep(&time, &time) != 0)
		;
}

static void begin(int interval, int policy)
{
	say("initialize", sam_initialize(interval, policy));
	cs_error_t error = sam_register(&instance);
	say("register", error);
}

/* Prints names, types and constant values of the keys of the supervisor `pid`, and deletes those of a finished one. */
static void keys(pid_t pid, int over)
{
	cmap_handle_t map;
	cmap_iter_handle_t iterator;
	char prefix[64], name[CMAP_KEYNAME_MAXLEN + 1];
	cmap_value_types_t type;
	size_t length;
	uint64_t number;
	char *text;

	if (cmap_initialize(&map) != CS_OK) {
		say("no database", 0);
		return;
	}
	snprintf(prefix, sizeof(prefix), "resources.process.%d.", (int)pid);
	cmap_iter_init(map, prefix, &iterator);
	while (cmap_iter_next(map, iterator, name, &length, &type) == CS_OK) {
		const char *key = name + strlen(prefix);
		if (type == CMAP_VALUETYPE_STRING && cmap_get_string(map, name, &text) == CS_OK) {
			dprintf(STDOUT_FILENO, "%u key %s = %s\n", instance, key, text);
			free(text);
		} else if (type == CMAP_VALUETYPE_UINT64 && cmap_get_uint64(map, name, &number) == CS_OK) {
			int differs = strcmp(key, "last_updated") == 0;
			dprintf(STDOUT_FILENO, "%u key %s = u64 %" PRIu64 "\n", instance, key, differs ? number > 0 : number);
		} else {
			dprintf(STDOUT_FILENO, "%u key %s of type %d\n", instance, key, (int)type);
		}
		if (over)
			cmap_delete(map, name);
	}
	cmap_iter_finalize(map, iterator);
	cmap_finalize(map);
}

static void errors(void)
{
	char byte;
	size_t size;

	say("register before initialize", sam_register(NULL));
	say("start before initialize", sam_start());
	say("stop before initialize", sam_stop());
	say("hc_send before initialize", sam_hc_send());
	say("finalize before initialize", sam_finalize());
	say("data_getsize before initialize", sam_data_getsize(&size));
	say("data_getsize of nothing", sam_data_getsize(NULL));
	say("data_restore to nowhere", sam_data_restore(NULL, 1));
	say("data_store before initialize", sam_data_store("x", 1));
	say("data_restore before initialize", sam_data_restore(&byte, 1));
	say("warn_signal_set before initialize", sam_warn_signal_set(SIGUSR1));
	say("initialize without policy", sam_initialize(0, 0));
	say("initialize", sam_initialize(0, SAM_RECOVERY_POLICY_QUIT));
	say("initialize twice", sam_initialize(0, SAM_RECOVERY_POLICY_QUIT));
	volatile size_t too_much = PTRDIFF_MAX;
	say("data_store of too much", sam_data_store("x", too_much));
	say("start before register", sam_start());
	say("mark_failed before register", sam_mark_failed());
	say("hc_callback_register before register", sam_hc_callback_register(NULL));
	say("register", sam_register(&instance));
	say("register twice", sam_register(NULL));
	say("stop before start", sam_stop());
	say("hc_send before start", sam_hc_send());
	say("mark_failed without cmap", sam_mark_failed());
	say("hc_callback_register without interval", sam_hc_callback_register(NULL));
	say("start", sam_start());
	say("start twice", sam_start());
	say("hc_send", sam_hc_send());
	say("stop", sam_stop());
	say("stop twice", sam_stop());
	say("finalize", sam_finalize());
	say("finalize twice", sam_finalize());
	say("start after finalize", sam_start());
	exit(0);
}

/* Limits the number of open files. Files that are already open stay open. */
static void allow_files(rlim_t count)
{
	struct rlimit limit;
	getrlimit(RLIMIT_NOFILE, &limit);
	limit.rlim_cur = count < limit.rlim_max ? count : limit.rlim_max;
	setrlimit(RLIMIT_NOFILE, &limit);
}

static int well(void)
{
	return 0;
}

static void no_files(void)
{
	say("initialize", sam_initialize(INTERVAL, SAM_RECOVERY_POLICY_QUIT));
	allow_files(0);
	say("register", sam_register(&instance));
	allow_files(RLIM_INFINITY);
	say("register", sam_register(&instance));
	allow_files(0);
	say("hc_callback_register", sam_hc_callback_register(well));
	allow_files(RLIM_INFINITY);
	say("hc_callback_register of nothing", sam_hc_callback_register(NULL));
	say("hc_callback_register", sam_hc_callback_register(well));
	exit(0);
}

/* A program that may not use the daemon can be supervised, but without a record and without quorum. */
static void refused(void)
{
	if (setgid(65534) != 0 || setuid(65534) != 0)
		exit(1);
	say("initialize with quorum", sam_initialize(0, SAM_RECOVERY_POLICY_QUORUM_QUIT));
	say("initialize", sam_initialize(0, SAM_RECOVERY_POLICY_QUIT | SAM_RECOVERY_POLICY_CMAP));
	say("register", sam_register(&instance));
	exit(0);
}

/* The supervisor dies, and the program continues. */
static void orphan(void)
{
	begin(0, SAM_RECOVERY_POLICY_RESTART | SAM_RECOVERY_POLICY_CMAP);
	say("start", sam_start());
	signal(SIGPIPE, SIG_IGN);
	pid_t supervisor = getppid();
	kill(supervisor, SIGKILL);
	while (getppid() == supervisor)
		pause_ms(10);
	say("data_store", sam_data_store("x", 1));
	say("warn_signal_set", sam_warn_signal_set(SIGUSR1));
	say("hc_send", sam_hc_send());
	say("mark_failed", sam_mark_failed());
	say("stop", sam_stop());
	exit(0);
}

static void quit(void)
{
	begin(0, SAM_RECOVERY_POLICY_QUIT);
	say("start", sam_start());
	exit(3);
}

static void restart(void)
{
	begin(0, SAM_RECOVERY_POLICY_RESTART);
	say("start", sam_start());
	if (instance == 1)
		exit(1);
	if (instance == 2)
		raise(SIGSEGV);
	say("stop", sam_stop());
	exit(4);
}

static void warned(int signal)
{
	say("warned", signal);
}

static void warn(void)
{
	begin(INTERVAL, SAM_RECOVERY_POLICY_RESTART);
	say("warn_signal_set", sam_warn_signal_set(SIGUSR1));
	signal(SIGUSR1, warned);
	say("start", sam_start());
	if (instance == 1)
		for (;;)
			pause_ms(1000);
	say("stop", sam_stop());
	exit(0);
}

/* The program sends signs of life for longer than its interval, and then stops. */
static void beat(void)
{
	begin(INTERVAL, SAM_RECOVERY_POLICY_RESTART);
	say("start", sam_start());
	for (int i = 0; i < 10; i++) {
		pause_ms(INTERVAL / 5);
		if (sam_hc_send() != CS_OK)
			say("hc_send", i);
	}
	say("beaten", 10);
	if (instance == 1)
		for (;;)
			pause_ms(1000);
	say("stop", sam_stop());
	exit(0);
}

static int checks;

static int check(void)
{
	say("check", ++checks);
	return checks < 3 ? 0 : -1;
}

static void callback(void)
{
	begin(INTERVAL, SAM_RECOVERY_POLICY_RESTART);
	if (instance == 2)
		exit(0);
	say("hc_callback_register", sam_hc_callback_register(check));
	say("start", sam_start());
	for (;;)
		pause_ms(1000);
}

static void data(void)
{
	char kept[64] = "";
	size_t size = 99;

	say("initialize", sam_initialize(0, SAM_RECOVERY_POLICY_RESTART));
	say("store by the supervisor", sam_data_store("first", 6));
	say("register", sam_register(&instance));
	say("getsize", sam_data_getsize(&size));
	say("size", (long)size);
	say("restore into too little", sam_data_restore(kept, 1));
	say("restore nowhere", sam_data_restore(NULL, 64));
	say("restore", sam_data_restore(kept, sizeof(kept)));
	dprintf(STDOUT_FILENO, "%u data %s\n", instance, kept);
	say("start", sam_start());
	if (instance == 1) {
		char large[50000];
		memset(large, 'x', sizeof(large));
		say("store much", sam_data_store(large, sizeof(large)));
		say("store", sam_data_store("second", 7));
		exit(1);
	}
	if (instance == 2) {
		say("store nothing", sam_data_store(NULL, 0));
		exit(1);
	}
	say("stop", sam_stop());
	exit(0);
}

static void cmap(void)
{
	begin(INTERVAL * 10, SAM_RECOVERY_POLICY_RESTART | SAM_RECOVERY_POLICY_CMAP);
	keys(getppid(), 0);
	say("start", sam_start());
	say("hc_send", sam_hc_send());
	say("stop", sam_stop());
	keys(getppid(), 0);
	say("start", sam_start());
	keys(getppid(), 0);
	if (instance == 1)
		exit(1);
	say("stop", sam_stop());
	exit(0);
}

static void cmap_quit(void)
{
	begin(0, SAM_RECOVERY_POLICY_QUIT | SAM_RECOVERY_POLICY_CMAP);
	say("start", sam_start());
	exit(6);
}

static void mark_failed(void)
{
	begin(0, SAM_RECOVERY_POLICY_RESTART | SAM_RECOVERY_POLICY_CMAP);
	signal(SIGTERM, warned);
	say("start", sam_start());
	/* The program prints nothing more, because the time of SIGKILL varies. */
	cs_error_t error = sam_mark_failed();
	if (error != CS_OK)
		say("mark_failed", error);
	for (;;)
		pause_ms(1000);
}

/*
 * The test takes quorum away and restores it while these run. They do not use the record: libsam's supervisor would answer a start
 * twice, take sam_stop for answered too early, and could die of SIGPIPE.
 */
static void quorum_restart(void)
{
	begin(0, SAM_RECOVERY_POLICY_QUORUM_RESTART);
	say("start", sam_start());
	if (instance == 1)
		for (;;)
			pause_ms(1000);
	say("stop", sam_stop());
	exit(0);
}

static void quorum_quit(void)
{
	begin(0, SAM_RECOVERY_POLICY_QUORUM_QUIT | SAM_RECOVERY_POLICY_CMAP);
	say("start", sam_start());
	for (;;)
		pause_ms(1000);
}

static const struct {
	const char *name;
	void (*run)(void);
} scenarios[] = {
	{ "errors", errors },
	{ "no-files", no_files },
	{ "refused", refused },
	{ "orphan", orphan },
	{ "quit", quit },
	{ "restart", restart },
	{ "warn", warn },
	{ "beat", beat },
	{ "callback", callback },
	{ "data", data },
	{ "cmap", cmap },
	{ "cmap-quit", cmap_quit },
	{ "mark-failed", mark_failed },
	{ "quorum-restart", quorum_restart },
	{ "quorum-quit", quorum_quit },
};

int main(int argc, char **argv)
{
	for (size_t i = 0; argc == 2 && i < sizeof(scenarios) / sizeof(scenarios[0]); i++) {
		if (strcmp(argv[1], scenarios[i].name) != 0)
			continue;
		int status;
		/* The suite also waits for programs that outlive their supervisor. */
		prctl(PR_SET_CHILD_SUBREAPER, 1);
		pid_t supervisor = fork();
		if (supervisor == 0)
			scenarios[i].run();
		waitpid(supervisor, &status, 0);
		while (wait(NULL) > 0)
			;
		say(WIFEXITED(status) ? "exit code" : "signal", WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
		keys(supervisor, 1);
		return 0;
	}
	fprintf(stderr, "no such scenario\n");
	return 2;
}
