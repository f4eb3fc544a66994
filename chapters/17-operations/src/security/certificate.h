/* certificate.h - creates the X.509 certificates of a cluster, as PEM files in a directory.
 *
 *     ca.crt, ca.key                      the certificate authority (CA)
 *     node.crt, node.key                  a node, as server and as client
 *     client.USER.crt, client.USER.key    a user, as client only
 *
 * Keys are ECDSA P-256, which all TLS 1.3 clients support, and are readable only by their owner.
 * For tools: the functions block, and do not use an env. */
#ifndef CAIRN_CERTIFICATE_H
#define CAIRN_CERTIFICATE_H

#include "tls.h"

enum certificate_kind { CERTIFICATE_CA, CERTIFICATE_NODE, CERTIFICATE_CLIENT };

enum { CERTIFICATE_PATH_MAX = 4096 };

#define CERTIFICATE_DEFAULT_DAYS 730
#define CERTIFICATE_CA_DEFAULT_DAYS 3650

struct certificate_paths {
    char ca[CERTIFICATE_PATH_MAX], certificate[CERTIFICATE_PATH_MAX], key[CERTIFICATE_PATH_MAX];
};

/* `user` matters only for a client. The result points into `paths`. */
struct tls_files certificate_files(const char *dir, enum certificate_kind kind, const char *user,
                                   struct certificate_paths *paths);

struct certificate_request {
    enum certificate_kind kind;
    const char *ca_dir;
    const char *output_dir;   /* must exist; gets ca.crt too, unless it has one; NULL: ca_dir */
    const char *user;         /* of a client */
    const char *const *hosts; /* of a node, in addition to localhost; ends with NULL; may be NULL */
    int64_t now_s;            /* valid from an hour earlier, to allow for clock skew */
    int64_t lifetime_s;       /* 0: the default for its kind */
    bool replace;             /* ignored for a CA, whose loss would orphan every certificate */
};

/* INVALID: a name or the lifetime is bad. It reads no file. */
enum status certificate_check_request(const struct certificate_request *request,
                                      struct error *error) MUST_CHECK;
/* Writes a new key and its certificate. EXISTS: a file would be replaced. INVALID: a name is bad,
 * or there is no usable CA. IO: a file could not be written. */
enum status certificate_create(const struct certificate_request *request,
                               struct error *error) MUST_CHECK;

struct certificate_summary {
    char name[PEER_NAME_MAX], issuer[PEER_NAME_MAX], expires[PEER_NAME_MAX];
    int64_t expires_s; /* since 1970; 0: not a valid date */
    struct buf hosts;  /* separated by spaces; the caller frees it */
};

/* Describes the first certificate in the file. INVALID if there is none. */
enum status certificate_describe(const char *path, struct certificate_summary *out,
                                 struct error *error) MUST_CHECK;

#endif
