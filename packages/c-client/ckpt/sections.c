/* Creates, deletes, reads and writes sections. */
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include "ckpt.h"

enum { GENERATED_ID_MAX = 16, GENERATE_ATTEMPTS = 100 };

SaAisErrorT check_section(const struct checkpoint *checkpoint, const SaCkptSectionIdT *section)
{
	if (section == NULL || (section->idLen > 0 && section->id == NULL))
		return SA_AIS_ERR_INVALID_PARAM;
	return (section->idLen == 0) == (checkpoint->limits.entries == 1) ? SA_AIS_OK : SA_AIS_ERR_NOT_EXIST;
}

/* Deleting the default section, or giving it an end, is an error. */
static SaAisErrorT check_created_section(const struct checkpoint *checkpoint, const SaCkptSectionIdT *section)
{
	SaAisErrorT error = check_section(checkpoint, section);
	return error == SA_AIS_OK && section->idLen == 0 ? SA_AIS_ERR_INVALID_PARAM : error;
}

static SaAisErrorT error_of_write(SaAisErrorT error)
{
	return error == SA_AIS_ERR_TOO_BIG || error == SA_AIS_ERR_NAME_TOO_LONG ? SA_AIS_ERR_INVALID_PARAM : error;
}

/* Asks before a long value is uploaded. An older daemon does not know the request, and refuses the value later. */
static SaAisErrorT check_room(const struct checkpoint *checkpoint, const SaCkptSectionIdT *section, uint64_t size)
{
	struct room room = { checkpoint->table, size, section->idLen };
	struct iovec body[] = { { &room, sizeof room }, { section->id, section->idLen } };
	SaAisErrorT error = (SaAisErrorT)coterie_call(instance_of(checkpoint)->connection, REQUEST_ROOM, body, 2, NULL);
	return error == SA_AIS_ERR_INVALID_PARAM ? SA_AIS_OK : error;
}

/*
 * Writes all pieces once. `terms` has the fields that are not about the key and the data. The daemon puts the pieces of a whole
 * value together. A long part of a value becomes several changes, so others can read it half written.
 */
static SaAisErrorT write_pieces(const struct checkpoint *checkpoint, const SaCkptSectionIdT *section,
	const char *data, uint64_t size, const struct write *terms)
{
	coterie_error_t error;
	uint64_t at = 0;
	do {
		struct write write = *terms;
		bool last = size - at <= PIECE_MAX;
		write.table = checkpoint->table;
		write.offset += at;
		write.key_size = section->idLen;
		write.data_size = last ? size - at : PIECE_MAX;
		if (!last && !(write.flags & WRITE_PART))
			write.flags |= WRITE_MORE;
		struct iovec body[] = {
			{ &write, sizeof write }, { section->id, section->idLen }, { (char *)data + at, write.data_size }
		};
		error = coterie_call(instance_of(checkpoint)->connection, REQUEST_WRITE, body, 3, NULL);
		at += write.data_size;
	} while (error == COTERIE_OK && at < size);
	return (SaAisErrorT)error;
}

static SaAisErrorT write_section(const struct checkpoint *checkpoint, const SaCkptSectionIdT *section,
	const void *data, uint64_t size, const struct write *terms)
{
	struct ckpt *ckpt = ckpt_of(checkpoint);
	SaAisErrorT error;
	int attempts = 0;

	if (data == NULL && size > 0)
		return SA_AIS_ERR_INVALID_PARAM;
	if (checkpoint->limits.value_size > 0 && size > checkpoint->limits.value_size)
		return SA_AIS_ERR_INVALID_PARAM;
	if (size > PIECE_MAX && !(terms->flags & WRITE_PART) && (error = check_room(checkpoint, section, size)) != SA_AIS_OK)
		return error_of_write(error);
	do {
		if (size > PIECE_MAX)
			pthread_mutex_lock(&ckpt->writing);
		error = write_pieces(checkpoint, section, data, size, terms);
		if (size > PIECE_MAX)
			pthread_mutex_unlock(&ckpt->writing);
	} while (try_again(error, &attempts));
	return error_of_write(error);
}

SaAisErrorT create_default_section(const struct checkpoint *checkpoint)
{
	const struct write terms = { .expires = NEVER };
	SaAisErrorT error = write_section(checkpoint, &(SaCkptSectionIdT)SA_CKPT_DEFAULT_SECTION_ID, NULL, 0, &terms);
	return error == SA_AIS_ERR_EXIST ? SA_AIS_OK : error;
}

/* Creates a section with an id that no other has, and allocates it. */
static SaAisErrorT create_generated_section(const struct checkpoint *checkpoint, SaCkptSectionIdT *section,
	const void *data, uint64_t size, const struct write *terms)
{
	uint32_t longest = checkpoint->limits.key_size;
	SaAisErrorT error = SA_AIS_ERR_EXIST;

	section->idLen = longest == 0 || longest > GENERATED_ID_MAX ? GENERATED_ID_MAX : longest;
	section->id = malloc(section->idLen);
	if (section->id == NULL)
		error = SA_AIS_ERR_NO_MEMORY;
	for (int i = 0; i < GENERATE_ATTEMPTS && error == SA_AIS_ERR_EXIST; i++) {
		if (getrandom(section->id, section->idLen, 0) != section->idLen)
			error = SA_AIS_ERR_NO_RESOURCES;
		else
			error = write_section(checkpoint, section, data, size, terms);
	}
	if (error != SA_AIS_OK) {
		free(section->id);
		*section = (SaCkptSectionIdT)SA_CKPT_GENERATED_SECTION_ID;
	}
	return error;
}

static SaAisErrorT create_section(const struct checkpoint *checkpoint, SaCkptSectionCreationAttributesT *attributes,
	const void *data, uint64_t size)
{
	if (attributes == NULL || attributes->sectionId == NULL || attributes->expirationTime < 0)
		return SA_AIS_ERR_INVALID_PARAM;
	if (checkpoint->limits.entries == 1)
		return SA_AIS_ERR_EXIST;
	const struct write terms = { .expires = to_milliseconds(attributes->expirationTime) };
	if (attributes->sectionId->idLen == 0)
		return create_generated_section(checkpoint, attributes->sectionId, data, size, &terms);
	SaAisErrorT error = check_section(checkpoint, attributes->sectionId);
	return error == SA_AIS_OK ? write_section(checkpoint, attributes->sectionId, data, size, &terms) : error;
}

SaAisErrorT saCkptSectionCreate(SaCkptCheckpointHandleT handle, SaCkptSectionCreationAttributesT *attributes,
	const void *data, SaUint32T size)
{
	struct checkpoint *checkpoint;
	SaAisErrorT error = use_checkpoint(handle, SA_CKPT_CHECKPOINT_WRITE, &checkpoint);
	if (error != SA_AIS_OK)
		return error;
	error = create_section(checkpoint, attributes, data, size);
	object_put(checkpoint);
	return error;
}

SaAisErrorT saCkptSectionIdFree(SaCkptCheckpointHandleT handle, SaUint8T *id)
{
	return saCkptIOVectorElementDataFree(handle, id);
}

SaAisErrorT saCkptSectionDelete(SaCkptCheckpointHandleT handle, const SaCkptSectionIdT *section)
{
	struct checkpoint *checkpoint;
	SaAisErrorT error = use_checkpoint(handle, SA_CKPT_CHECKPOINT_WRITE, &checkpoint);
	if (error != SA_AIS_OK)
		return error;
	error = check_created_section(checkpoint, section);
	if (error == SA_AIS_OK) {
		struct delete request = {
			.table = checkpoint->table, .if_version = ANY_VERSION, .key_size = section->idLen
		};
		struct iovec body[] = { { &request, sizeof request }, { section->id, section->idLen } };
		error = ask(instance_of(checkpoint), REQUEST_DELETE, body, 2, 0, NULL);
	}
	object_put(checkpoint);
	return error;
}

SaAisErrorT saCkptSectionExpirationTimeSet(SaCkptCheckpointHandleT handle, const SaCkptSectionIdT *section,
	SaTimeT time)
{
	struct checkpoint *checkpoint;
	SaAisErrorT error = use_checkpoint(handle, SA_CKPT_CHECKPOINT_WRITE, &checkpoint);
	if (error != SA_AIS_OK)
		return error;
	error = time < 0 ? SA_AIS_ERR_INVALID_PARAM : check_created_section(checkpoint, section);
	if (error == SA_AIS_OK) {
		struct expire request = {
			.table = checkpoint->table, .expires = to_milliseconds(time), .key_size = section->idLen
		};
		struct iovec body[] = { { &request, sizeof request }, { section->id, section->idLen } };
		error = ask(instance_of(checkpoint), REQUEST_EXPIRE, body, 2, 0, NULL);
	}
	object_put(checkpoint);
	return error;
}

SaAisErrorT saCkptSectionOverwrite(SaCkptCheckpointHandleT handle, const SaCkptSectionIdT *section, const void *data,
	SaSizeT size)
{
	const struct write terms = { .if_version = ANY_VERSION, .flags = WRITE_EXISTING | WRITE_SAME_END };
	struct checkpoint *checkpoint;
	SaAisErrorT error = use_checkpoint(handle, SA_CKPT_CHECKPOINT_WRITE, &checkpoint);
	if (error != SA_AIS_OK)
		return error;
	error = check_section(checkpoint, section);
	if (error == SA_AIS_OK)
		error = write_section(checkpoint, section, data, size, &terms);
	object_put(checkpoint);
	return error;
}

static SaAisErrorT write_element(const struct checkpoint *checkpoint, const SaCkptIOVectorElementT *element)
{
	const struct write terms = {
		.if_version = ANY_VERSION,
		.flags = WRITE_EXISTING | WRITE_SAME_END | WRITE_PART,
		.offset = element->dataOffset,
	};
	SaAisErrorT error = check_section(checkpoint, &element->sectionId);
	if (error == SA_AIS_OK && element->dataOffset > NEVER)
		error = SA_AIS_ERR_INVALID_PARAM;
	return error == SA_AIS_OK ?
		write_section(checkpoint, &element->sectionId, element->dataBuffer, element->dataSize, &terms) : error;
}

SaAisErrorT saCkptCheckpointWrite(SaCkptCheckpointHandleT handle, const SaCkptIOVectorElementT *elements,
	SaUint32T count, SaUint32T *wrong)
{
	struct checkpoint *checkpoint;
	SaAisErrorT error = elements == NULL ? SA_AIS_ERR_INVALID_PARAM :
		use_checkpoint(handle, SA_CKPT_CHECKPOINT_WRITE, &checkpoint);
	if (error != SA_AIS_OK)
		return error;
	for (SaUint32T i = 0; i < count && error == SA_AIS_OK; i++) {
		error = write_element(checkpoint, &elements[i]);
		if (error != SA_AIS_OK && wrong != NULL)
			*wrong = i;
	}
	object_put(checkpoint);
	return error;
}
