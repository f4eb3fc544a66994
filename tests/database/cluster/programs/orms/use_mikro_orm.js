// MikroORM; the argument is the phase: create, migrate or query. After each, the schema must need no change.
const assert = require("assert");
const { EntitySchema, MikroORM } = require("@mikro-orm/postgresql");
const phase = process.argv[2], first = phase === "create";

const Owner = new EntitySchema({
  name: "Owner",
  properties: {
    id: { type: "uuid", primary: true, defaultRaw: "gen_random_uuid()" },
    email: { type: "string", unique: true, comment: "login" },
  },
});
const Ticket = new EntitySchema({
  name: "Ticket",
  properties: {
    id: { type: "number", primary: true },
    owner: { kind: "m:1", entity: () => Owner, deleteRule: "cascade", index: true },
    state: { enum: true, items: first ? ["open", "closed"] : ["open", "held", "closed"], default: "open" },
    price: { type: "decimal", precision: 8, scale: 2, default: 0 },
    seats: { type: "number", default: 1 },
    created: { type: "datetime", length: 3, defaultRaw: "current_timestamp(3)" },
    ...(first ? {} : { details: { type: "json", nullable: true } }),
  },
  checks: [{ name: "some_seats", expression: "seats > 0" }],
});

async function main() {
  const { PGHOST: host, PGPORT: port, PGUSER: user, PGDATABASE: dbName } = process.env;
  const orm = await MikroORM.init({ host, port: Number(port), user, dbName, entities: [Owner, Ticket] });
  console.log(await orm.schema.getUpdateSchemaSQL({ wrap: false }));
  await orm.schema.update();
  assert.strictEqual(await orm.schema.getUpdateSchemaSQL({ wrap: false }), "");
  const em = orm.em.fork();
  em.create(Ticket, { owner: { email: phase }, state: first ? "open" : "held" });
  await em.flush();
  for (const ticket of await em.fork().findAll(Ticket, { populate: ["owner"], orderBy: { owner: { email: "asc" } } }))
    console.log(ticket.owner.email, ticket.state, ticket.price);
  await orm.close();
}
main();
