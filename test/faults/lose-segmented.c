/* A library to preload. While the file /run/lose-segmented exists, sends with UDP_SEGMENT report success and vanish. */
#define _GNU_SOURCE
#include <netinet/udp.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static int is_segmented(struct msghdr *message)
{
	for (struct cmsghdr *control = CMSG_FIRSTHDR(message); control; control = CMSG_NXTHDR(message, control))
		if (control->cmsg_level == SOL_UDP && control->cmsg_type == UDP_SEGMENT)
			return 1;
	return 0;
}

int sendmmsg(int fd, struct mmsghdr *all, unsigned int count, int flags)
{
	if (access("/run/lose-segmented", F_OK) != 0)
		return syscall(SYS_sendmmsg, fd, all, count, flags);
	for (unsigned int i = 0; i < count; i++) {
		struct msghdr *message = &all[i].msg_hdr;
		if (!is_segmented(message)) {
			if (syscall(SYS_sendmmsg, fd, &all[i], 1, flags) < 0)
				return i == 0 ? -1 : (int)i;
			continue;
		}
		all[i].msg_len = 0;
		for (size_t part = 0; part < message->msg_iovlen; part++)
			all[i].msg_len += message->msg_iov[part].iov_len;
	}
	return count;
}
