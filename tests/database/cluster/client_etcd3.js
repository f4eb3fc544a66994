// npm's etcd3 on the port given. After "ready", the test kills the leader and sends a line.
const assert = require("assert").strict;
const { on, once } = require("events");
const { Etcd3 } = require("etcd3");

async function main() {
  const client = new Etcd3({ hosts: `127.0.0.1:${process.argv[2]}` });
  const watcher = await client.watch().key("js/count").create();
  const puts = on(watcher, "put");
  const increment = () => client.stm({ retries: 100 }).transact(async (tx) =>
    tx.put("js/count").value(Number(await tx.get("js/count").string()) + 1));
  const incrementTenTimes = () => Promise.all(Array.from({ length: 10 }, increment));

  await incrementTenTimes();
  const lease = client.lease(60);
  await lease.put("js/leased").value("yes");
  assert.deepEqual(await client.namespace("js/").getAll().strings(), { count: "10", leased: "yes" });
  const lock = await client.lock("js-lock").acquire();
  const campaign = client.election("js").campaign("first");
  await campaign.wait();

  console.log("ready");
  await once(process.stdin, "data");
  await incrementTenTimes();
  for (let count = 1; count <= 20; count++) assert.equal(Number((await puts.next()).value[0].value), count);
  await assert.rejects(client.lock("js-lock").acquire(), /Failed to acquire/);
  await lock.release();
  assert.equal((await client.election("js").observe()).leader(), "first");
  await campaign.resign();
  assert.equal((await lease.keepaliveOnce()).TTL, "60");
  await lease.revoke();
  assert.equal(await client.get("js/leased"), null);
  await watcher.cancel();
  console.log("done");
  process.exit(0);
}

main();
