"""python-etcd3 on the port given. After "ready", the test kills the leader and sends a line."""
import io
import sys

import etcd3

client = etcd3.client("127.0.0.1", int(sys.argv[1]), timeout=30)
events, cancel = client.watch_prefix("py/", prev_kv=True)
assert client.put_if_not_exists("py/a", "1")
assert not client.replace("py/a", "0", "2")
lease = client.lease(600)
client.put("py/b", bytes(2**20), lease)
assert client.get("py/b")[0] == bytes(2**20)
assert [meta.key for _, meta in client.get_prefix("py/", sort_order="descend")] == [b"py/b", b"py/a"]
with client.lock("py") as lock:
    assert lock.is_acquired()
assert client.status().leader.id in [member.id for member in client.members]
snapshot = io.BytesIO()
client.snapshot(snapshot)
assert snapshot.tell() > 2**20

print("ready", flush=True)
input()
assert client.replace("py/a", "1", "2")
assert lease.refresh()[0].TTL == 600 and list(lease.keys) == [b"py/b"]
lease.revoke()
seen = [(type(event).__name__, event.key, event.version) for _, event in zip(range(4), events)]
assert seen == [("PutEvent", b"py/a", 1), ("PutEvent", b"py/b", 1), ("PutEvent", b"py/a", 2),
                ("DeleteEvent", b"py/b", 0)], seen
cancel()
print("done")
