/* One instance holds the lock and works. If it ends, another instance continues from the checkpoint. */
#include <openais/saCkpt.h>
#include <openais/saLck.h>
#include <stdio.h>
#include <unistd.h>

int main(void)
{
	SaVersionT locks_version = { 'B', 1, 1 }, checkpoints_version = { 'B', 1, 1 };
	SaNameT name = { 5, "batch" };
	SaLckHandleT locks;
	SaLckResourceHandleT resource;
	SaLckLockIdT lock;
	SaLckLockStatusT status;
	SaCkptHandleT checkpoints;
	SaCkptCheckpointHandleT checkpoint;
	SaCkptCheckpointCreationAttributesT attributes = {
		.creationFlags = SA_CKPT_WR_ALL_REPLICAS, .checkpointSize = sizeof(int), .retentionDuration = SA_TIME_ONE_DAY,
		.maxSections = 1, .maxSectionSize = sizeof(int)
	};
	int flags = SA_CKPT_CHECKPOINT_READ | SA_CKPT_CHECKPOINT_WRITE | SA_CKPT_CHECKPOINT_CREATE;
	int done = 0;
	SaCkptIOVectorElementT progress = { SA_CKPT_DEFAULT_SECTION_ID, &done, sizeof done, 0, 0 };

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (saLckInitialize(&locks, NULL, &locks_version) != SA_AIS_OK)
		return 1;
	if (saLckResourceOpen(locks, &name, SA_LCK_RESOURCE_CREATE, SA_TIME_END, &resource) != SA_AIS_OK)
		return 1;
	if (saLckResourceLock(resource, &lock, SA_LCK_EX_LOCK_MODE, 0, 0, SA_TIME_END, &status) != SA_AIS_OK)
		return 1;
	if (saCkptInitialize(&checkpoints, NULL, &checkpoints_version) != SA_AIS_OK)
		return 1;
	if (saCkptCheckpointOpen(checkpoints, &name, &attributes, flags, SA_TIME_END, &checkpoint) != SA_AIS_OK)
		return 1;
	if (saCkptCheckpointRead(checkpoint, &progress, 1, NULL) != SA_AIS_OK)
		return 1;
	while (done < 100) {
		done++;
		printf("step %d\n", done);
		usleep(200000);
		if (saCkptCheckpointWrite(checkpoint, &progress, 1, NULL) != SA_AIS_OK)
			return 1; /* this node has no quorum: another one continues */
	}
	return 0;
}
