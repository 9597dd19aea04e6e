/* Watches a key that all nodes share, and sets it to the argument if there is one. */
#include <corosync/cmap.h>
#include <stdio.h>

static const char *const KEY = "cluster.verbose";

static void changed(cmap_handle_t cmap, cmap_track_handle_t track, int32_t event, const char *key,
	struct cmap_notify_value now, struct cmap_notify_value before, void *context)
{
	if (event == CMAP_TRACK_DELETE)
		printf("now it is off\n");
	else
		printf("now it is %.*s\n", (int)now.len, (const char *)now.data);
}

int main(int argc, char **argv)
{
	cmap_handle_t cmap;
	cmap_track_handle_t track;

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (cmap_initialize(&cmap) != CS_OK)
		return 1;
	if (cmap_track_add(cmap, KEY, CMAP_TRACK_ADD | CMAP_TRACK_MODIFY | CMAP_TRACK_DELETE, changed, NULL, &track) != CS_OK)
		return 1;
	if (argc > 1 && cmap_set_string(cmap, KEY, argv[1]) != CS_OK)
		return 1;
	return cmap_dispatch(cmap, CS_DISPATCH_BLOCKING) != CS_OK;
}
