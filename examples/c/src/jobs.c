/* Stores its progress with libsam, which restarts it after a crash. A job of over 5 s would need sam_hc_send(). */
#include <corosync/sam.h>
#include <stdio.h>
#include <stdlib.h>

int main(void)
{
	unsigned int instance;
	size_t size;
	int done = 0;

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (sam_initialize(5000, SAM_RECOVERY_POLICY_RESTART | SAM_RECOVERY_POLICY_CMAP) != CS_OK)
		return 1;
	if (sam_register(&instance) != CS_OK || sam_data_getsize(&size) != CS_OK)
		return 1;
	if (size == sizeof(done))
		sam_data_restore(&done, size);
	sam_start();
	while (done < 5) {
		done++;
		printf("start %u: job %d\n", instance, done);
		sam_data_store(&done, sizeof(done));
		if (done == 3)
			abort(); /* a bug in job 3 */
	}
	sam_stop();
	return 0;
}
