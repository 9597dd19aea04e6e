/* Rejects every request for a shutdown of its node while it runs. */
#include <corosync/cfg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static void asked(corosync_cfg_handle_t cfg, corosync_cfg_shutdown_flags_t how)
{
	corosync_cfg_replyto_shutdown(cfg, COROSYNC_CFG_SHUTDOWN_FLAG_NO);
	printf("asked to shut down: refused\n");
}

int main(int argc, char **argv)
{
	corosync_cfg_callbacks_t callbacks = { .corosync_cfg_shutdown_callback = asked };
	corosync_cfg_handle_t cfg;

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (corosync_cfg_initialize(&cfg, &callbacks) != CS_OK || corosync_cfg_trackstart(cfg, 0) != CS_OK)
		return 1;
	alarm(argc > 1 ? atoi(argv[1]) : 60); /* the backup is complete, and the program ends */
	printf("the backup runs\n");
	return corosync_cfg_dispatch(cfg, CS_DISPATCH_BLOCKING) != CS_OK;
}
