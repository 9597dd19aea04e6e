/*
 * Does with corosync's libraries what a program may do whose user may only read, and then what it may not do. Prints the results.
 *
 * build: cc -o reader reader.c -lcmap -lcpg -lquorum -lvotequorum -lcfg
 */
#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <corosync/votequorum.h>
#include "say.h"

static void changed(cmap_handle_t handle, cmap_track_handle_t track, int32_t event, const char *key,
	struct cmap_notify_value new_value, struct cmap_notify_value old_value, void *user)
{
	(void)handle, (void)track, (void)event, (void)key, (void)new_value, (void)old_value, (void)user;
}

static void notified(quorum_handle_t handle, uint32_t quorate, uint64_t ring, uint32_t count, uint32_t *members)
{
	(void)handle, (void)ring, (void)members;
	printf("quorate %u, %u members\n", quorate, count);
}

static void map(void)
{
	cmap_handle_t handle;
	cmap_track_handle_t track;
	char *name = NULL;

	SAY(cmap_initialize(&handle));
	SAY(cmap_get_string(handle, "totem.transport", &name));
	SAY(cmap_track_add(handle, "totem.", CMAP_TRACK_MODIFY | CMAP_TRACK_PREFIX, changed, NULL, &track));
	SAY(cmap_set_uint8(handle, "reader.key", 1));
	SAY(cmap_delete(handle, "totem.token"));
	SAY(cmap_finalize(handle));
}

static void groups(void)
{
	cpg_handle_t handle;
	cpg_callbacks_t none = { 0 };
	struct cpg_name group = { 6, "reader" };
	struct cpg_address members[CPG_MEMBERS_MAX];
	int count = 0;

	SAY(cpg_initialize(&handle, &none));
	SAY(cpg_membership_get(handle, &group, members, &count));
	SAY(cpg_join(handle, &group));
	SAY(cpg_finalize(handle));
}

static void votes(void)
{
	quorum_handle_t quorum;
	quorum_callbacks_t callbacks = { .quorum_notify_fn = notified };
	uint32_t type;
	votequorum_handle_t votequorum;
	votequorum_callbacks_t none = { 0 };

	SAY(quorum_initialize(&quorum, &callbacks, &type));
	SAY(quorum_trackstart(quorum, CS_TRACK_CURRENT));
	SAY(quorum_dispatch(quorum, CS_DISPATCH_ONE));
	SAY(quorum_finalize(quorum));
	SAY(votequorum_initialize(&votequorum, &none));
	SAY(votequorum_setexpected(votequorum, 1));
	SAY(votequorum_finalize(votequorum));
}

static void node(void)
{
	corosync_cfg_handle_t handle;
	corosync_cfg_callbacks_t none = { 0 };
	unsigned int id;

	SAY(corosync_cfg_initialize(&handle, &none));
	SAY(corosync_cfg_local_get(handle, &id));
	SAY(corosync_cfg_kill_node(handle, 2, "no"));
	SAY(corosync_cfg_try_shutdown(handle, COROSYNC_CFG_SHUTDOWN_FLAG_IMMEDIATE));
	SAY(corosync_cfg_finalize(handle));
}

int main(void)
{
	map();
	groups();
	votes();
	node();
	return 0;
}
