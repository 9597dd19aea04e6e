/* Joins the process group "cache", sends each argument as the key of a changed value, and prints the keys that it receives. */
#include <corosync/cpg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void delivered(cpg_handle_t cpg, const struct cpg_name *group, uint32_t node, uint32_t pid, void *data, size_t length)
{
	printf("node %u has changed %.*s\n", node, (int)length, (char *)data);
}

static void changed(cpg_handle_t cpg, const struct cpg_name *group, const struct cpg_address *members, size_t count,
	const struct cpg_address *left, size_t left_count, const struct cpg_address *joined, size_t joined_count)
{
	printf("%zu programs share the cache\n", count);
}

int main(int argc, char **argv)
{
	cpg_callbacks_t callbacks = { .cpg_deliver_fn = delivered, .cpg_confchg_fn = changed };
	struct cpg_name group = { .length = 5, .value = "cache" };
	cpg_handle_t cpg;

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (cpg_initialize(&cpg, &callbacks) != CS_OK || cpg_join(cpg, &group) != CS_OK)
		return 1;
	for (int i = 1; i < argc; i++) {
		struct iovec key = { argv[i], strlen(argv[i]) };
		while (cpg_mcast_joined(cpg, CPG_TYPE_AGREED, &key, 1) == CS_ERR_TRY_AGAIN)
			usleep(10000);
	}
	return cpg_dispatch(cpg, CS_DISPATCH_BLOCKING) != CS_OK;
}
