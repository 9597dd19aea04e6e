/* Adds a number to the example counter, and then prints each new value. */
#include <coterie.h>
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv)
{
	int64_t amount = argc > 1 ? atoi(argv[1]) : 1;
	struct iovec body = { &amount, sizeof amount };
	coterie_message_t *answer, *event;
	coterie_t *counter;

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (coterie_connect(NULL, 2001, &counter) != COTERIE_OK)
		return 1;
	if (coterie_call(counter, 0, &body, 1, &answer) != COTERIE_OK || answer->size < sizeof(int64_t))
		return 1;
	printf("the sum is %lld\n", (long long)*(int64_t *)answer->body);
	free(answer);
	while (coterie_next(counter, -1, &event) == COTERIE_OK) {
		printf("now it is %lld\n", (long long)*(int64_t *)event->body);
		free(event);
	}
	return 1; /* the daemon has stopped */
}
