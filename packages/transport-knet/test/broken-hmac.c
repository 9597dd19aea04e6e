/*
 * A library to preload. It gives the addon the EVP_MAC_init of OpenSSL 3.0.0 to 3.0.2, which reports success without a key but does not
 * restart the context. Node.js exports the function itself, so the way in is dlsym.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stddef.h>
#include <string.h>

static int (*real_init)(void *, const unsigned char *, size_t, const void *);

static int broken_init(void *context, const unsigned char *key, size_t length, const void *parameters)
{
	return key == NULL ? 1 : real_init(context, key, length, parameters);
}

void *dlsym(void *handle, const char *name)
{
	static const char *const versions[] = {"GLIBC_2.34", "GLIBC_2.17", "GLIBC_2.2.5"};
	void *(*real_dlsym)(void *, const char *) = NULL;
	for (size_t i = 0; i < sizeof versions / sizeof *versions && real_dlsym == NULL; i++)
		real_dlsym = dlvsym(RTLD_NEXT, "dlsym", versions[i]);
	if (strcmp(name, "EVP_MAC_init") != 0)
		return real_dlsym(handle, name);
	real_init = real_dlsym(handle, name);
	return broken_init;
}
