/* Prints the node id of the daemon that libcoterie finds, or the error. With an argument: again for each line of its input. */
#include <coterie.h>
#include <stdio.h>

enum { CFG = 1 };

int main(int argc, char **argv)
{
	(void)argv;
	do {
		coterie_t *connection;
		coterie_error_t error = coterie_connect(NULL, CFG, &connection);
		if (error == COTERIE_OK)
			printf("node %u\n", coterie_node(connection));
		else
			printf("error %d\n", error);
		fflush(stdout);
		coterie_close(connection);
	} while (argc > 1 && getchar() == '\n');
	return 0;
}
