// TypeORM; the argument is the phase: create, migrate or query.
const { DataSource, EntitySchema, In } = require("typeorm");
const phase = process.argv[2], first = phase === "create";
const show = (value) => console.log(JSON.stringify(value, null, 1));
const roles = first ? ["reader", "admin"] : ["reader", "editor", "admin"];

const User = new EntitySchema({
  name: "user",
  columns: {
    id: { type: "uuid", primary: true, generated: "uuid" },
    email: { type: "varchar", length: 80, unique: true, comment: "login" },
    role: { type: "enum", enum: roles, default: "reader" },
    earlier: { type: "enum", enum: roles, array: true, default: [] },
    created: { type: "timestamptz", createDate: true },
    ...(first ? {} : { profile: { type: "jsonb", default: {} } }),
  },
  indices: [{ columns: ["role"] }],
  relations: { posts: { type: "one-to-many", target: "post", inverseSide: "user", cascade: true } },
});
const Post = new EntitySchema({
  name: "post",
  columns: { id: { type: "int", primary: true, generated: true }, price: { type: "numeric", precision: first ? 6 : 9, scale: 2, default: 0 } },
  checks: [{ expression: "price >= 0" }],
  relations: { user: { type: "many-to-one", target: "user", onDelete: "CASCADE" } },
});
const db = new DataSource({ type: "postgres", entities: [User, Post] });

db.initialize().then(async () => {
  const users = db.getRepository(User);
  show((await db.driver.createSchemaBuilder().log()).upQueries.map((step) => step.query));
  await db.synchronize();
  await db.runMigrations();
  await users.save({ email: phase, role: roles[1], earlier: ["reader"], posts: [{ price: 1.5 }] });
  if (phase !== "query") return;
  await users.upsert({ email: "query", role: "reader" }, ["email"]);
  await db.transaction((manager) => manager.find(Post, { lock: { mode: "pessimistic_write" } }));
  const [found, count] = await users.findAndCount({ where: { role: In(roles) }, relations: { posts: true }, order: { role: "ASC" }, take: 5 });
  show([count, found.map(({ id, created, ...rest }) => rest)]);
  await db.dropDatabase();
}).finally(() => db.destroy());
