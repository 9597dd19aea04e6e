/* Prints whether its node has quorum, whenever that changes. */
#include <corosync/quorum.h>
#include <stdio.h>

static void changed(quorum_handle_t quorum, uint32_t quorate, uint64_t ring, uint32_t count, uint32_t *members)
{
	printf("%s: this node sees %u nodes\n", quorate ? "work" : "pause", count);
}

int main(void)
{
	quorum_callbacks_t callbacks = { .quorum_notify_fn = changed };
	quorum_handle_t quorum;
	uint32_t type;

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (quorum_initialize(&quorum, &callbacks, &type) != CS_OK)
		return 1;
	if (quorum_trackstart(quorum, CS_TRACK_CURRENT | CS_TRACK_CHANGES) != CS_OK)
		return 1;
	quorum_dispatch(quorum, CS_DISPATCH_BLOCKING);
	printf("pause: the daemon has stopped\n");
	return 1;
}
