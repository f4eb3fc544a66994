/* rocksdb_log_internal.h - how a user opens a RocksDB store whose own log is damaged. */
#ifndef CAIRN_ROCKSDB_LOG_INTERNAL_H
#define CAIRN_ROCKSDB_LOG_INTERNAL_H

/* A file in the store's directory. The next open removes it, and drops the log from the first
 * damaged record on. */
#define ROCKSDB_TRUNCATE_FILE "TRUNCATE_LOG"
/* A printf format; its argument is the store's directory. */
#define ROCKSDB_TRUNCATE_ADVICE                                                                    \
    "if a log record is damaged, give up the writes from there on with: touch "                    \
    "%s/" ROCKSDB_TRUNCATE_FILE

#endif
