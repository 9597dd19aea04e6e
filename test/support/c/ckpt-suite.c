/*
 * Calls every function of libSaCkpt.
 *
 * usage: ckpt-suite calls            calls all functions, with valid and invalid arguments
 *        ckpt-suite count NAME STEPS   counts on where the last program with this name has stopped, and prints the numbers
 * build: cc -o ckpt-suite ckpt-suite.c -lSaCkpt
 */
#include <openais/saCkpt.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include "expect.h"

enum { PATIENCE = 10000, LONG = 1000000 };
enum { ALL = SA_CKPT_CHECKPOINT_READ | SA_CKPT_CHECKPOINT_WRITE | SA_CKPT_CHECKPOINT_CREATE };

static SaCkptCheckpointCreationAttributesT attributes = {
	.creationFlags = SA_CKPT_WR_ALL_REPLICAS,
	.checkpointSize = 3 * LONG,
	.maxSections = 4,
	.maxSectionSize = LONG,
	.maxSectionIdSize = 8,
};
static SaCkptCheckpointCreationAttributesT single = {
	.creationFlags = SA_CKPT_WR_ACTIVE_REPLICA | SA_CKPT_CHECKPOINT_COLLOCATED,
	.checkpointSize = 100,
	.retentionDuration = SA_TIME_ONE_MINUTE,
	.maxSections = 1,
	.maxSectionSize = 100,
};

static char events[1024];
static SaCkptCheckpointHandleT opened;

static void on_open(SaInvocationT invocation, SaCkptCheckpointHandleT checkpoint, SaAisErrorT error)
{
	sprintf(events + strlen(events), "opened %d %d;", (int)invocation, error);
	opened = checkpoint;
}

static void on_synchronized(SaInvocationT invocation, SaAisErrorT error)
{
	sprintf(events + strlen(events), "synchronized %d %d;", (int)invocation, error);
}

static SaNameT named(const char *text)
{
	SaNameT name = { .length = strlen(text) };
	memset(name.value, 'x', sizeof name.value); /* what follows the name must not matter */
	memcpy(name.value, text, name.length);
	return name;
}

static SaCkptSectionIdT section(const char *id)
{
	return (SaCkptSectionIdT){ .idLen = strlen(id), .id = (SaUint8T *)id };
}

static SaCkptHandleT initialize(void)
{
	const SaCkptCallbacksT callbacks = { on_open, on_synchronized };
	SaVersionT version = { 'B', 1, 1 };
	SaCkptHandleT handle = 0;
	IS(SA_AIS_OK, saCkptInitialize(&handle, &callbacks, &version));
	return handle;
}

static SaCkptCheckpointHandleT open_checkpoint(SaCkptHandleT handle, const char *text,
	const SaCkptCheckpointCreationAttributesT *with)
{
	SaNameT name = named(text);
	SaCkptCheckpointHandleT checkpoint = 0;
	IS(SA_AIS_OK, saCkptCheckpointOpen(handle, &name, with, ALL, 0, &checkpoint));
	return checkpoint;
}

static SaAisErrorT create(SaCkptCheckpointHandleT checkpoint, const char *id, SaTimeT end, const char *text)
{
	SaCkptSectionIdT name = section(id);
	SaCkptSectionCreationAttributesT terms = { &name, end };
	return saCkptSectionCreate(checkpoint, &terms, text, strlen(text));
}

static SaAisErrorT write_at(SaCkptCheckpointHandleT checkpoint, const char *id, SaOffsetT offset, const char *text)
{
	SaCkptIOVectorElementT element = { section(id), (void *)text, strlen(text), offset, 0 };
	return saCkptCheckpointWrite(checkpoint, &element, 1, NULL);
}

/* Returns what a section has, or the number of the error. */
static const char *text_of(SaCkptCheckpointHandleT checkpoint, const char *id)
{
	static char text[100];
	SaCkptIOVectorElementT element = { section(id), text, sizeof text - 1, 0, 0 };
	SaAisErrorT error = saCkptCheckpointRead(checkpoint, &element, 1, NULL);
	if (error != SA_AIS_OK)
		sprintf(text, "error %d", error);
	else
		text[element.readSize] = '\0';
	return text;
}

#define SAYS(expected, checkpoint, id) do { \
	const char *text_ = text_of(checkpoint, id); \
	if (strcmp(text_, expected) != 0) { \
		printf("%d: '%s' instead of '%s'\n", __LINE__, text_, expected); \
		failures++; \
	} \
} while (0)

static void open_and_close(SaCkptHandleT handle)
{
	SaCkptCheckpointCreationAttributesT wrong = attributes;
	SaNameT name = named("opened"), missing = named("missing"), empty = named("");
	SaCkptCheckpointHandleT first = open_checkpoint(handle, "opened", &attributes), reader, none = 0;

	IS(SA_AIS_ERR_NOT_EXIST, saCkptCheckpointOpen(handle, &missing, NULL, SA_CKPT_CHECKPOINT_READ, 0, &none));
	IS(SA_AIS_ERR_INVALID_PARAM, saCkptCheckpointOpen(handle, &name, NULL, ALL, 0, &none));
	IS(SA_AIS_ERR_INVALID_PARAM, saCkptCheckpointOpen(handle, &name, &attributes, SA_CKPT_CHECKPOINT_READ, 0, &none));
	IS(SA_AIS_ERR_INVALID_PARAM, saCkptCheckpointOpen(handle, &empty, &attributes, ALL, 0, &none));
	IS(SA_AIS_ERR_INVALID_PARAM, saCkptCheckpointOpen(handle, &name, &attributes, ALL, 0, NULL));
	IS(SA_AIS_ERR_BAD_FLAGS, saCkptCheckpointOpen(handle, &name, &attributes, 8, 0, &none));
	wrong.creationFlags |= SA_CKPT_WR_ACTIVE_REPLICA;
	IS(SA_AIS_ERR_BAD_FLAGS, saCkptCheckpointOpen(handle, &name, &wrong, ALL, 0, &none));
	wrong.creationFlags = attributes.creationFlags;
	wrong.checkpointSize = 4 * LONG + 1;
	IS(SA_AIS_ERR_INVALID_PARAM, saCkptCheckpointOpen(handle, &name, &wrong, ALL, 0, &none));
	wrong.checkpointSize = LONG;
	IS(SA_AIS_ERR_EXIST, saCkptCheckpointOpen(handle, &name, &wrong, ALL, 0, &none));

	IS(SA_AIS_OK, saCkptCheckpointOpen(handle, &name, NULL, SA_CKPT_CHECKPOINT_READ, 0, &reader));
	IS(SA_AIS_ERR_ACCESS, create(reader, "a", SA_TIME_END, "x"));
	IS(SA_AIS_OK, create(first, "a", SA_TIME_END, "x"));
	IS(SA_AIS_OK, saCkptCheckpointClose(first));
	IS(SA_AIS_ERR_BAD_HANDLE, saCkptCheckpointClose(first));
	SAYS("x", reader, "a");
	/* The name is free at once, and those that have the checkpoint open keep it. */
	IS(SA_AIS_OK, saCkptCheckpointUnlink(handle, &name));
	IS(SA_AIS_ERR_NOT_EXIST, saCkptCheckpointUnlink(handle, &name));
	IS(SA_AIS_ERR_BAD_OPERATION, saCkptCheckpointRetentionDurationSet(reader, SA_TIME_ONE_SECOND));
	first = open_checkpoint(handle, "opened", &attributes);
	SAYS("error 12", first, "a");
	SAYS("x", reader, "a");
	IS(SA_AIS_OK, saCkptCheckpointClose(first));
	IS(SA_AIS_OK, saCkptCheckpointClose(reader));
	/* Without a retention it ends with the last close. */
	IS(SA_AIS_ERR_NOT_EXIST, saCkptCheckpointOpen(handle, &name, NULL, SA_CKPT_CHECKPOINT_READ, 0, &reader));
}

/* The value is unreadable, so an upload of it would fail in another way. */
static void write_too_much(SaCkptHandleT handle)
{
	SaCkptCheckpointCreationAttributesT small = attributes;
	small.checkpointSize = LONG;
	SaCkptCheckpointHandleT checkpoint = open_checkpoint(handle, "small", &small);
	SaCkptSectionIdT b = section("b");
	void *unreadable = mmap(NULL, LONG, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	IS(SA_AIS_OK, create(checkpoint, "a", SA_TIME_END, "x"));
	IS(SA_AIS_OK, create(checkpoint, "b", SA_TIME_END, ""));
	IS(SA_AIS_ERR_NO_SPACE, saCkptSectionOverwrite(checkpoint, &b, unreadable, LONG));
	IS(SA_AIS_OK, saCkptCheckpointClose(checkpoint));
	munmap(unreadable, LONG);
}

static void use_sections(SaCkptHandleT handle)
{
	SaCkptCheckpointHandleT checkpoint = open_checkpoint(handle, "sections", &attributes);
	SaCkptSectionIdT a = section("a"), b = section("b"), made = SA_CKPT_GENERATED_SECTION_ID;
	SaCkptSectionCreationAttributesT terms = { &made, SA_TIME_END };
	SaCkptCheckpointDescriptorT status;
	struct timespec now;

	IS(SA_AIS_OK, create(checkpoint, "a", SA_TIME_END, "one"));
	IS(SA_AIS_ERR_EXIST, create(checkpoint, "a", SA_TIME_END, "two"));
	IS(SA_AIS_ERR_INVALID_PARAM, create(checkpoint, "123456789", SA_TIME_END, "long"));
	IS(SA_AIS_OK, write_at(checkpoint, "a", 2, "ly"));
	SAYS("only", checkpoint, "a");
	IS(SA_AIS_OK, write_at(checkpoint, "a", 0, "O"));
	SAYS("Only", checkpoint, "a");
	IS(SA_AIS_ERR_NOT_EXIST, write_at(checkpoint, "b", 0, "x"));
	IS(SA_AIS_ERR_INVALID_PARAM, write_at(checkpoint, "a", LONG, "x"));
	IS(SA_AIS_OK, saCkptSectionOverwrite(checkpoint, &a, "new", 3));
	SAYS("new", checkpoint, "a");
	IS(SA_AIS_ERR_NOT_EXIST, saCkptSectionOverwrite(checkpoint, &b, "new", 3));

	IS(SA_AIS_OK, saCkptSectionCreate(checkpoint, &terms, "made", 4));
	CHECK(made.idLen == 8 && made.id != NULL);
	IS(SA_AIS_OK, saCkptSectionOverwrite(checkpoint, &made, "more", 4));
	IS(SA_AIS_OK, saCkptSectionDelete(checkpoint, &made));
	IS(SA_AIS_ERR_NOT_EXIST, saCkptSectionDelete(checkpoint, &made));
	IS(SA_AIS_OK, saCkptSectionIdFree(checkpoint, made.id));

	clock_gettime(CLOCK_REALTIME, &now);
	IS(SA_AIS_OK, create(checkpoint, "b", SA_TIME_END, "short"));
	IS(SA_AIS_OK, saCkptCheckpointStatusGet(checkpoint, &status));
	IS(2, status.numberOfSections);
	IS(8, status.memoryUsed);
	IS(LONG, status.checkpointCreationAttributes.maxSectionSize);
	IS(SA_AIS_OK, saCkptSectionExpirationTimeSet(checkpoint, &b, (now.tv_sec + 1) * SA_TIME_ONE_SECOND));
	time_t end = time(NULL) + PATIENCE / 1000;
	while (strcmp(text_of(checkpoint, "b"), "short") == 0 && time(NULL) < end)
		poll(NULL, 0, 10);
	SAYS("error 12", checkpoint, "b");
	CHECK(time(NULL) > now.tv_sec);

	for (int i = 0; i < 3; i++)
		IS(SA_AIS_OK, create(checkpoint, (const char *[]){ "b", "c", "d" }[i], SA_TIME_END, ""));
	IS(SA_AIS_ERR_NO_SPACE, create(checkpoint, "e", SA_TIME_END, ""));
	IS(SA_AIS_OK, saCkptCheckpointClose(checkpoint));
}

/* Sections that do not fit into one message, and several elements at once. */
static void use_long_sections(SaCkptHandleT handle)
{
	SaCkptCheckpointHandleT checkpoint = open_checkpoint(handle, "long", &attributes);
	SaCkptSectionIdT a = section("a");
	SaCkptSectionCreationAttributesT terms = { &a, SA_TIME_END };
	char *data = malloc(LONG), *copy = malloc(LONG);
	SaUint32T wrong = 99;

	for (int i = 0; i < LONG; i++)
		data[i] = i % 251;
	IS(SA_AIS_OK, saCkptSectionCreate(checkpoint, &terms, data, LONG));
	SaCkptIOVectorElementT all[] = { { a, NULL, 0, 1, 0 }, { a, copy, LONG, 0, 0 }, { section("z"), copy, 1, 0, 0 } };
	IS(SA_AIS_ERR_NOT_EXIST, saCkptCheckpointRead(checkpoint, all, 3, &wrong));
	IS(2, wrong);
	CHECK(all[0].readSize == LONG - 1 && memcmp(all[0].dataBuffer, data + 1, LONG - 1) == 0);
	CHECK(all[1].readSize == LONG && memcmp(copy, data, LONG) == 0);
	IS(SA_AIS_OK, saCkptIOVectorElementDataFree(checkpoint, all[0].dataBuffer));
	SaCkptIOVectorElementT part = { a, data + 7, LONG - 7, 0, 0 };
	IS(SA_AIS_OK, saCkptCheckpointWrite(checkpoint, &part, 1, &wrong));
	IS(SA_AIS_OK, saCkptCheckpointRead(checkpoint, &all[1], 1, NULL));
	CHECK(memcmp(copy, data + 7, LONG - 7) == 0 && memcmp(copy + LONG - 7, data + LONG - 7, 7) == 0);
	all[1].dataOffset = LONG + 1;
	IS(SA_AIS_ERR_INVALID_PARAM, saCkptCheckpointRead(checkpoint, &all[1], 1, NULL));
	all[1].dataOffset = LONG;
	IS(SA_AIS_OK, saCkptCheckpointRead(checkpoint, &all[1], 1, NULL));
	IS(0, all[1].readSize);
	IS(SA_AIS_OK, saCkptCheckpointClose(checkpoint));
	free(data);
	free(copy);
}

/* A checkpoint with one section has it from the beginning. */
static void use_default_section(SaCkptHandleT handle)
{
	SaCkptCheckpointHandleT checkpoint = open_checkpoint(handle, "single", &single);
	SaCkptSectionIdT none = SA_CKPT_DEFAULT_SECTION_ID;
	SaNameT name = named("single");

	SAYS("", checkpoint, "");
	IS(SA_AIS_OK, write_at(checkpoint, "", 0, "value"));
	SAYS("value", checkpoint, "");
	IS(SA_AIS_ERR_EXIST, create(checkpoint, "a", SA_TIME_END, "x"));
	IS(SA_AIS_ERR_INVALID_PARAM, saCkptSectionDelete(checkpoint, &none));
	IS(SA_AIS_ERR_INVALID_PARAM, saCkptSectionExpirationTimeSet(checkpoint, &none, SA_TIME_END));
	IS(SA_AIS_OK, saCkptActiveReplicaSet(checkpoint));
	IS(SA_AIS_OK, saCkptCheckpointSynchronize(checkpoint, 0));
	IS(SA_AIS_OK, saCkptCheckpointSynchronizeAsync(checkpoint, 1));
	IS(SA_AIS_OK, saCkptCheckpointClose(checkpoint));
	/* It stays for a minute. */
	IS(SA_AIS_OK, saCkptCheckpointOpenAsync(handle, 2, &name, NULL, SA_CKPT_CHECKPOINT_READ));
	SaSelectionObjectT descriptor;
	IS(SA_AIS_OK, saCkptSelectionObjectGet(handle, &descriptor));
	IS(1, poll(&(struct pollfd){ .fd = descriptor, .events = POLLIN }, 1, 0));
	IS(SA_AIS_OK, saCkptDispatch(handle, SA_DISPATCH_ALL));
	IS(0, strcmp(events, "synchronized 1 1;opened 2 1;"));
	SAYS("value", opened, "");
	IS(SA_AIS_OK, saCkptCheckpointRetentionDurationSet(opened, 0));
	IS(SA_AIS_OK, saCkptCheckpointClose(opened));
	IS(SA_AIS_ERR_NOT_EXIST, saCkptCheckpointUnlink(handle, &name));
}

static int count(SaCkptCheckpointHandleT checkpoint, SaCkptSectionsChosenT chosen, SaTimeT time)
{
	SaCkptSectionIterationHandleT iteration;
	SaCkptSectionDescriptorT found;
	SaAisErrorT error;
	int sections = 0;

	IS(SA_AIS_OK, saCkptSectionIterationInitialize(checkpoint, chosen, time, &iteration));
	for (; (error = saCkptSectionIterationNext(iteration, &found)) == SA_AIS_OK; sections++)
		CHECK(found.sectionId.idLen == 1 && found.sectionSize == 3 && found.sectionState == SA_CKPT_SECTION_VALID);
	IS(SA_AIS_ERR_NO_SECTIONS, error);
	IS(SA_AIS_OK, saCkptSectionIterationFinalize(iteration));
	IS(SA_AIS_ERR_BAD_HANDLE, saCkptSectionIterationNext(iteration, &found));
	return sections;
}

static void iterate(SaCkptHandleT handle)
{
	SaCkptCheckpointHandleT checkpoint = open_checkpoint(handle, "iterated", &attributes);
	SaCkptSectionIterationHandleT iteration;
	SaTimeT tomorrow = (time(NULL) + 86400) * SA_TIME_ONE_SECOND;

	IS(0, count(checkpoint, SA_CKPT_SECTIONS_ANY, 0));
	IS(SA_AIS_OK, create(checkpoint, "a", SA_TIME_END, "one"));
	IS(SA_AIS_OK, create(checkpoint, "b", tomorrow, "two"));
	IS(SA_AIS_OK, create(checkpoint, "c", 2 * tomorrow, "six"));
	IS(3, count(checkpoint, SA_CKPT_SECTIONS_ANY, 0));
	IS(1, count(checkpoint, SA_CKPT_SECTIONS_FOREVER, 0));
	IS(1, count(checkpoint, SA_CKPT_SECTIONS_LEQ_EXPIRATION_TIME, tomorrow));
	IS(3, count(checkpoint, SA_CKPT_SECTIONS_GEQ_EXPIRATION_TIME, tomorrow));
	IS(0, count(checkpoint, SA_CKPT_SECTIONS_CORRUPTED, 0));
	IS(SA_AIS_ERR_INVALID_PARAM, saCkptSectionIterationInitialize(checkpoint, 6, 0, &iteration));
	/* Closing the checkpoint ends what is below it. */
	for (int i = 0; i < 100; i++) {
		IS(SA_AIS_OK, saCkptSectionIterationInitialize(checkpoint, SA_CKPT_SECTIONS_ANY, 0, &iteration));
		IS(SA_AIS_OK, saCkptCheckpointClose(checkpoint));
		IS(SA_AIS_ERR_BAD_HANDLE, saCkptSectionIterationFinalize(iteration));
		checkpoint = open_checkpoint(handle, "iterated", &attributes);
	}
	IS(SA_AIS_OK, saCkptCheckpointClose(checkpoint));
}

static void use_instance(SaCkptHandleT handle)
{
	SaVersionT newer = { 'B', 3, 1 };
	SaCkptCheckpointHandleT checkpoint = open_checkpoint(handle, "last", &attributes);
	SaCkptHandleT none;

	IS(SA_AIS_ERR_BAD_OPERATION, saCkptCheckpointSynchronize(checkpoint, 0));
	IS(SA_AIS_ERR_BAD_OPERATION, saCkptCheckpointSynchronizeAsync(checkpoint, 1));
	IS(SA_AIS_ERR_BAD_OPERATION, saCkptActiveReplicaSet(checkpoint));
	IS(SA_AIS_ERR_VERSION, saCkptInitialize(&none, NULL, &newer));
	IS(SA_AIS_OK, saCkptFinalize(handle));
	IS(SA_AIS_ERR_BAD_HANDLE, saCkptFinalize(handle));
	IS(SA_AIS_ERR_BAD_HANDLE, saCkptCheckpointClose(checkpoint));
	SAYS("error 9", checkpoint, "a");
}

static void count_on(const char *name, int steps)
{
	SaCkptCheckpointHandleT checkpoint = open_checkpoint(initialize(), name, &single);
	char number[20];

	for (; steps > 0 && failures == 0; steps--) {
		sprintf(number, "%d", atoi(text_of(checkpoint, "")) + 1);
		IS(SA_AIS_OK, write_at(checkpoint, "", 0, number));
		puts(number);
		fflush(stdout);
	}
}

int main(int argc, char **argv)
{
	if (argc == 4 && strcmp(argv[1], "count") == 0) {
		count_on(argv[2], atoi(argv[3]));
		return failures > 0;
	}
	if (argc != 2 || strcmp(argv[1], "calls") != 0)
		return 2;
	SaCkptHandleT handle = initialize();
	open_and_close(handle);
	use_sections(handle);
	write_too_much(handle);
	use_long_sections(handle);
	use_default_section(handle);
	iterate(handle);
	use_instance(handle);
	return result();
}
