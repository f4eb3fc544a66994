const { sql } = require("drizzle-orm");
const pg = require("drizzle-orm/pg-core");
const first = process.env.PHASE === "create";

exports.role = pg.pgEnum("role", first ? ["reader", "admin"] : ["reader", "editor", "admin"]);
exports.users = pg.pgTable("users", {
  id: pg.serial().primaryKey(),
  email: pg.varchar({ length: 80 }).notNull().unique(),
  role: exports.role().default("reader"),
  ...(first ? {} : { tags: pg.text().array() }),
}, (table) => [pg.index("by_role").on(table.role)]);
exports.posts = pg.pgTable("posts", {
  id: pg.integer().primaryKey().generatedAlwaysAsIdentity(),
  author: pg.integer().references(() => exports.users.id, { onDelete: "cascade" }),
  created: pg.timestamp().defaultNow(),
}, (table) => [pg.check("positive", sql`${table.author} > 0`)]);
