/* etcd_layout.h - how the etcd key space is stored. */
#ifndef CAIRN_ETCD_LAYOUT_H
#define CAIRN_ETCD_LAYOUT_H

/* SQL tables start at 100. */
enum { ETCD_TABLE_ID = 1 };

#endif
