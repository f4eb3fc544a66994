// Prisma's command line and its client; the argument is the phase: create, migrate or query.
const { spawnSync } = require("child_process");
const fs = require("fs");
const phase = process.argv[2], first = phase === "create";
const url = `postgres://cairn@127.0.0.1:${process.env.PGPORT}/cairn`;
const show = (value) => console.log(JSON.stringify(value, null, 1));

function prisma(...words) {
  const env = { ...process.env, DO_NOT_TRACK: "1", NO_UPDATE_NOTIFIER: "1", XDG_CONFIG_HOME: process.cwd() };
  if (["migrate", "update"].includes(words[1])) env.NODE_OPTIONS = "--require ./prisma_patch.js";
  const { status, stdout, stderr } = spawnSync("node_modules/.bin/prisma", [...words, "--json"], { env, encoding: "utf8" });
  if (status !== 0) throw new Error(`prisma ${words.join(" ")}: ${stdout}${stderr}`);
  return JSON.parse(stdout.trim().split("\n").at(-1)).result;
}

function writeContract() {
  fs.writeFileSync("package.json", JSON.stringify({ dependencies: { "@prisma/orm-postgres": "*" } }));
  fs.writeFileSync("prisma.config.ts", `import { definePrismaConfig } from "prisma/config";
    import { defineConfig } from "@prisma/orm-postgres/config";
    export default definePrismaConfig({ orm: defineConfig({ contract: "contract.prisma", db: { connection: "${url}" } }) });`);
  fs.writeFileSync("contract.prisma", `// use prisma-8
    capabilities {
      +postgres15
      +postgresDriver
    }
    native_enum Soil {
      SAND = "sand"
      CLAY = "clay"
      ${first ? "" : 'LOAM = "loam"'}
    }
    model Bed {
      id     Int           @id @default(autoincrement())
      name   String(storage: varchar, length: 40) @unique
      soil   pg.enum(Soil) @default("sand")
      plants Plant[]
    }
    model Plant {
      id    Uuid     @id @onCreate(uuid())
      sown  DateTime @default(now())
      tags  String[]
      bed   Bed      @relation(fields: [bedId], references: [id], onDelete: Cascade)
      bedId Int
      ${first ? "" : `price Decimal(precision: 6, scale: 2, as: string)?
                      notes Json(storage: jsonb)?
                      @@index([bedId, sort(sown, Desc)])`}
    }`);
  prisma("contract", "emit");
}

async function query(db) {
  const { Bed, Plant } = db.orm.public;
  await db.transaction(async (tx) => {
    const bed = await tx.orm.public.Bed.where({ name: "create" }).forUpdate().first();
    await tx.orm.public.Plant.create({ bedId: bed.id, tags: [], price: "1.50", notes: { shade: true } });
  });
  show(await Bed.upsert({ create: { id: 1, name: "unused" }, update: { soil: "loam" } }));
  await Bed.create({ name: "query" }).catch((error) => show([error.sqlState, error.constraint]));
  show(await Bed.include("plants", (plants) => plants.select("tags", "price", "notes").orderBy((p) => p.price.asc()).limit(5))
    .orderBy((bed) => bed.name.asc()).all());
  show(await Plant.groupBy("bedId").having((group) => group.count().gte(2)).aggregate((all) => ({ total: all.sum("price") })));
  await Bed.where({ name: "create" }).deleteFirst();
  show(await Plant.aggregate((all) => ({ left: all.count() })));
}

async function main() {
  writeContract();
  if (phase === "query") {
    show(prisma("db", "update").operations);
    prisma("contract", "infer", "--output", "inferred.prisma");
    // Cairn's built-in extensions are always installed, so only its contract lists them.
    const extensions = /^namespace pg_catalog \{(\s*extension \S+ \{\s*\})+\s*\}\s*/m;
    console.log(fs.readFileSync("inferred.prisma", "utf8").replace(extensions, ""));
  } else {
    prisma("migration", "plan", "--name", phase);
    prisma("db", "migrate", "--advance-ref", "db");
  }
  show(prisma("db", "verify", "--strict").outcome);

  const { default: postgres } = await import("@prisma/orm-postgres/runtime");
  const { contractFromJson } = await import("@prisma/orm-postgres/static");
  await using db = postgres({ contract: contractFromJson(require("./contract.json")), url });
  const bed = await db.orm.public.Bed.create({ name: phase, soil: first ? "clay" : "loam" });
  await db.orm.public.Plant.create({ bedId: bed.id, tags: [phase, "a b"] });
  if (phase === "query") await query(db);
}
main();
