// drizzle-kit and Drizzle; the argument is the phase: create, migrate or query.
const { execFileSync } = require("child_process");
const fs = require("fs");
const { count, eq } = require("drizzle-orm");
const phase = (process.env.PHASE = process.argv[2]);
const { users, posts, role } = require("./drizzle_schema");
const url = `postgres://cairn@127.0.0.1:${process.env.PGPORT}/cairn`;

function kit(command, out = "migrations") {
  fs.writeFileSync("drizzle.config.json", JSON.stringify({ dialect: "postgresql", schema: "drizzle_schema.js", out, dbCredentials: { url } }));
  return execFileSync("node_modules/.bin/drizzle-kit", [command], { encoding: "utf8" });
}

async function main(db) {
  if (phase === "create") {
    kit("generate");
    kit("migrate");
  } else {
    console.log(kit("push").match(/Changes applied|No changes detected/)[0]);
  }
  await db.transaction(async (tx) => {
    const [user] = await tx.insert(users).values({ email: phase, role: role.enumValues[1] }).returning();
    await tx.insert(posts).values({ author: user.id });
  });
  console.log(await db.select({ role: users.role, posts: count(posts.id) }).from(users)
    .leftJoin(posts, eq(posts.author, users.id)).groupBy(users.role).orderBy(users.role));
  if (phase !== "query") return;
  kit("pull", "pulled");
  // Tables come in any order, which also decides the order of the imports.
  console.log(fs.readFileSync("pulled/schema.ts", "utf8").split("\n").slice(1).sort().join("\n"));
}
const db = require("drizzle-orm/node-postgres").drizzle(url);
main(db).finally(() => db.$client.end());
