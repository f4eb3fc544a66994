/* env_uv_peer.c - looks up the two ends of a connection in the system's table of sockets.
 *
 * On Linux, a socket that its process has closed stays in the table for a while, and may then seem
 * to be root's. Every lookup skips those. */
#include "env_uv_peer.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#ifdef __linux__
#include <glob.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#else
#include <libproc.h>
#endif

#include "env_uv_impl.h"
#include "mem.h"

/* In network byte order. An IPv4 address is mapped (::ffff:a.b.c.d), because the other end may be
 * an IPv6 socket. */
struct endpoint {
    uint32_t address[4];
    uint16_t port;
};

struct socket_entry {
    uid_t user;
    unsigned long inode; /* only on Linux */
};

/* Finds the open socket that is bound to `local` and connected to `remote`. */
typedef bool socket_lookup(const struct endpoint *local, const struct endpoint *remote,
                           struct socket_entry *out);

static struct endpoint ip4_endpoint(uint32_t address, uint16_t port) {
    return (struct endpoint){{0, 0, htonl(0xffff), address}, port};
}

static struct endpoint ip6_endpoint(const void *address, uint16_t port) {
    struct endpoint endpoint = {.port = port};
    memcpy(endpoint.address, address, sizeof endpoint.address);
    return endpoint;
}

static bool is_same(struct endpoint a, const struct endpoint *b) {
    return a.port == b->port && memcmp(a.address, b->address, sizeof a.address) == 0;
}

#ifdef __linux__

enum { LOOPBACK_INTERFACE = 1, PROC_LINE_BYTES = 256 };

/* One probe of the kernel's hash table (sock_diag(7)), which also understands mapped addresses. */
static bool find_by_netlink(const struct endpoint *local, const struct endpoint *remote,
                            struct socket_entry *out) {
    struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 body;
    } request = {{.nlmsg_len = sizeof request,
                  .nlmsg_type = SOCK_DIAG_BY_FAMILY,
                  .nlmsg_flags = NLM_F_REQUEST},
                 {.sdiag_family = AF_INET6,
                  .sdiag_protocol = IPPROTO_TCP,
                  .id = {.idiag_sport = local->port,
                         .idiag_dport = remote->port,
                         .idiag_if = LOOPBACK_INTERFACE,
                         .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}}};
    struct {
        struct nlmsghdr header;
        struct inet_diag_msg body;
    } reply;
    memcpy(request.body.id.idiag_src, local->address, sizeof local->address);
    memcpy(request.body.id.idiag_dst, remote->address, sizeof remote->address);
    int kernel = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (kernel < 0) return false;
    bool has_reply = send(kernel, &request, sizeof request, 0) > 0 &&
                     recv(kernel, &reply, sizeof reply, MSG_DONTWAIT) == sizeof reply &&
                     reply.header.nlmsg_type == SOCK_DIAG_BY_FAMILY;
    close(kernel);
    /* Without such a connection, the kernel may describe a listener, which has no remote port. */
    if (!has_reply || reply.body.id.idiag_dport != remote->port || reply.body.idiag_inode == 0)
        return false;
    *out = (struct socket_entry){reply.body.idiag_uid, reply.body.idiag_inode};
    return true;
}

/* "0100007F:2329": one or four words of the address as they are in memory, and the port. */
static struct endpoint parse_endpoint(const char *text) {
    enum { WORD_DIGITS = 8 };
    uint32_t words[4] = {0};
    size_t count = 0;
    for (; count < ARRAY_LEN(words) && strcspn(text, ":") >= WORD_DIGITS; text += WORD_DIGITS) {
        char digits[WORD_DIGITS + 1] = "";
        memcpy(digits, text, WORD_DIGITS);
        words[count++] = (uint32_t)strtoul(digits, NULL, 16);
    }
    uint16_t port = *text == ':' ? htons((uint16_t)strtoul(text + 1, NULL, 16)) : 0;
    return count == 1 ? ip4_endpoint(words[0], port) : ip6_endpoint(words, port);
}

static bool find_in_file(const char *path, const struct endpoint *local,
                         const struct endpoint *remote, struct socket_entry *out) {
    char line[PROC_LINE_BYTES], from[40], to[40], user[16], inode[24];
    FILE *table = fopen(path, "re");
    if (table == NULL) return false;
    bool found = false;
    while (!found && fgets(line, sizeof line, table) != NULL) {
        int fields =
            sscanf(line, "%*s %39s %39s %*s %*s %*s %*s %15s %*s %23s", from, to, user, inode);
        found = fields == 4 && strcmp(inode, "0") != 0 && is_same(parse_endpoint(from), local) &&
                is_same(parse_endpoint(to), remote);
    }
    (void)fclose(table);
    if (found)
        *out = (struct socket_entry){(uid_t)strtoul(user, NULL, 10), strtoul(inode, NULL, 10)};
    return found;
}

/* For sandboxes without sock_diag. It takes some milliseconds for each thousand sockets. */
static bool find_in_proc(const struct endpoint *local, const struct endpoint *remote,
                         struct socket_entry *out) {
    return find_in_file("/proc/net/tcp", local, remote, out) ||
           find_in_file("/proc/net/tcp6", local, remote, out);
}

static socket_lookup *const lookups[] = {find_by_netlink, find_in_proc};

/* Leaves `line` unchanged if the file cannot be read. */
static void read_first_line(const char *path, char line[PROC_LINE_BYTES]) {
    FILE *file = fopen(path, "re");
    if (file == NULL) return;
    (void)!fgets(line, PROC_LINE_BYTES, file);
    (void)fclose(file);
}

/* The kernel reports every user that our user namespace does not map as the overflow user
 * (user_namespaces(7)). Only a map of all 4294967295 IDs rules that out. */
static bool may_be_unmapped(uid_t user) {
    char overflow_user[PROC_LINE_BYTES] = "65534", map[PROC_LINE_BYTES] = "";
    read_first_line("/proc/sys/kernel/overflowuid", overflow_user);
    if (user != strtoul(overflow_user, NULL, 10)) return false;
    read_first_line("/proc/self/uid_map", map);
    return strstr(map, " 4294967295\n") == NULL;
}

/* The kernel shows us the descriptors of a process only if we may trace it, which takes the same
 * user and the same user namespace. It compares the true IDs. */
static bool is_open_in_own_process(unsigned long inode) {
    char wanted[PROC_LINE_BYTES], target[PROC_LINE_BYTES];
    int len = snprintf(wanted, sizeof wanted, "socket:[%lu]", inode);
    glob_t links = {0};
    bool listed = glob("/proc/[0-9]*/fd/*", GLOB_NOSORT, NULL, &links) == 0, found = false;
    for (size_t i = 0; listed && !found && i < links.gl_pathc; i++)
        found = readlink(links.gl_pathv[i], target, sizeof target) == len &&
                memcmp(target, wanted, (size_t)len) == 0;
    globfree(&links);
    return found;
}

static bool is_user_certain(struct socket_entry entry) {
    if (!may_be_unmapped(entry.user)) return true;
    return entry.user == geteuid() && is_open_in_own_process(entry.inode);
}

#else

enum { SPARE_ENTRIES = 64 }; /* for what is created between asking for a list's size and for it */

static bool connects(pid_t process, int descriptor, const struct endpoint *local,
                     const struct endpoint *remote) {
    struct socket_fdinfo info;
    if (proc_pidfdinfo(process, descriptor, PROC_PIDFDSOCKETINFO, &info, sizeof info) !=
            sizeof info ||
        info.psi.soi_kind != SOCKINFO_TCP)
        return false;
    const struct in_sockinfo *in = &info.psi.soi_proto.pri_tcp.tcpsi_ini;
    uint16_t from = (uint16_t)in->insi_lport, to = (uint16_t)in->insi_fport;
    if (in->insi_vflag & INI_IPV4)
        return is_same(ip4_endpoint(in->insi_laddr.ina_46.i46a_addr4.s_addr, from), local) &&
               is_same(ip4_endpoint(in->insi_faddr.ina_46.i46a_addr4.s_addr, to), remote);
    return is_same(ip6_endpoint(&in->insi_laddr.ina_6, from), local) &&
           is_same(ip6_endpoint(&in->insi_faddr.ina_6, to), remote);
}

static bool has_socket(pid_t process, const struct endpoint *local, const struct endpoint *remote) {
    int size_bytes = proc_pidinfo(process, PROC_PIDLISTFDS, 0, NULL, 0);
    if (size_bytes <= 0) return false;
    size_bytes += SPARE_ENTRIES * (int)sizeof(struct proc_fdinfo);
    struct proc_fdinfo *files = mem_alloc((size_t)size_bytes);
    int count = proc_pidinfo(process, PROC_PIDLISTFDS, 0, files, size_bytes) / (int)sizeof *files;
    bool found = false;
    for (int i = 0; i < count && !found; i++)
        found = files[i].proc_fdtype == PROX_FDTYPE_SOCKET &&
                connects(process, files[i].proc_fd, local, remote);
    mem_free(files);
    return found;
}

/* macOS lists sockets by process, and shows an ordinary user only that user's own. */
static bool find_in_own_processes(const struct endpoint *local, const struct endpoint *remote,
                                  struct socket_entry *out) {
    int size_bytes = proc_listpids(PROC_UID_ONLY, geteuid(), NULL, 0);
    if (size_bytes <= 0) return false;
    size_bytes += SPARE_ENTRIES * (int)sizeof(pid_t);
    pid_t *processes = mem_alloc((size_t)size_bytes);
    int count = proc_listpids(PROC_UID_ONLY, geteuid(), processes, size_bytes) / (int)sizeof(pid_t);
    bool found = false;
    for (int i = 0; i < count && !found; i++)
        found = has_socket(processes[i], local, remote);
    mem_free(processes);
    if (found) *out = (struct socket_entry){.user = geteuid()};
    return found;
}

static socket_lookup *const lookups[] = {find_in_own_processes};

static bool is_user_certain(struct socket_entry entry) {
    (void)entry;
    return true;
}

#endif

static bool read_endpoint(const uv_tcp_t *tcp,
                          int (*get_name)(const uv_tcp_t *, struct sockaddr *, int *),
                          struct endpoint *out) {
    union {
        struct sockaddr any;
        struct sockaddr_in ip4;
        struct sockaddr_in6 ip6;
    } name;
    int len = sizeof name;
    if (get_name(tcp, &name.any, &len) != 0) return false;
    *out = name.any.sa_family == AF_INET ? ip4_endpoint(name.ip4.sin_addr.s_addr, name.ip4.sin_port)
                                         : ip6_endpoint(&name.ip6.sin6_addr, name.ip6.sin6_port);
    return true;
}

enum status env_uv_peer_user(const struct stream *stream, uid_t *out) {
    const uv_tcp_t *tcp = &((const struct uv_stream *)stream)->tcp;
    struct endpoint ours, theirs;
    struct socket_entry entry;
    if (!read_endpoint(tcp, uv_tcp_getsockname, &ours) ||
        !read_endpoint(tcp, uv_tcp_getpeername, &theirs))
        return STATUS_NOT_FOUND;
    for (size_t i = 0; i < ARRAY_LEN(lookups); i++) {
        if (lookups[i](&theirs, &ours, &entry)) {
            *out = entry.user;
            return is_user_certain(entry) ? STATUS_OK : STATUS_INVALID;
        }
        /* A lookup that finds our own end works on this system, so its answer counts. */
        if (lookups[i](&ours, &theirs, &entry)) return STATUS_NOT_FOUND;
    }
    /* Our end is gone too if the client has just reset the connection. */
    return read_endpoint(tcp, uv_tcp_getpeername, &theirs) ? STATUS_UNSUPPORTED : STATUS_NOT_FOUND;
}
