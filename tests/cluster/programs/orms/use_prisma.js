// Prisma's command line, with the schema engine that npm delivers as WebAssembly. The argument is the phase.
const { execFileSync } = require("child_process");
const fs = require("fs");

// Naming the native engines keeps Prisma from downloading them. They are not used.
const env = { ...process.env, CHECKPOINT_DISABLE: "1", PRISMA_HIDE_UPDATE_MESSAGE: "1",
              PRISMA_SCHEMA_ENGINE_BINARY: "/bin/false", PRISMA_QUERY_ENGINE_LIBRARY: "/bin/false" };
const prisma = (...args) => execFileSync("node", ["node_modules/prisma/build/index.js", ...args], { env }).toString();

function writeSchema(more) {
  fs.writeFileSync("prisma.config.js", `const { PrismaPg } = require("@prisma/adapter-pg");
    // This adapter cannot read the catalogs' types name and "char", of PostgreSQL either. They are shown to it as text.
    const Result = require(require.resolve("pg/lib/result.js", { paths: [require.resolve("@prisma/adapter-pg")] }));
    const addFields = Result.prototype.addFields, asText = { 18: 25, 19: 25, 1003: 1009 };
    Result.prototype.addFields = function (fields) {
      addFields.call(this, fields.map((field) => ({ ...field, dataTypeID: asText[field.dataTypeID] ?? field.dataTypeID })));
    };
    // The engine never clears its timeouts, which would keep the process alive for a minute.
    const setTimer = setTimeout;
    globalThis.setTimeout = (run, ms, ...rest) => setTimer(run, ms, ...rest)[ms >= 10000 ? "unref" : "ref"]();
    // The adapter drops the shadow database before it closes its connections, so these must not linger.
    module.exports = { experimental: { adapter: true }, engine: "js", schema: "schema.prisma",
                       adapter: async () => new PrismaPg({ idleTimeoutMillis: 1 }) };`);
  fs.writeFileSync("schema.prisma", `
    datasource db {
      provider = "postgresql"
      url      = "postgresql://unused"
    }
    enum Soil {
      SAND
      CLAY
      ${more ? "LOAM" : ""}
    }
    model Bed {
      id     Int     @id @default(autoincrement())
      name   String  @unique @db.VarChar(40)
      soil   Soil    @default(SAND)
      plants Plant[]
    }
    model Plant {
      id    String   @id @default(uuid())
      sown  DateTime @default(now())
      tags  String[]
      bed   Bed      @relation(fields: [bedId], references: [id], onDelete: Cascade)
      bedId Int
      ${more ? "price Decimal? @db.Decimal(6, 2)\nnotes Json?\n@@index([bedId, sown(sort: Desc)])" : ""}
    }`);
}

const phase = process.argv[2];
writeSchema(phase !== "create");
if (phase === "query") {
  console.log(prisma("db", "push", "--skip-generate").includes("already in sync"));
  console.log(prisma("db", "pull", "--print"));
} else {
  prisma("migrate", "dev", "--skip-generate", "--name", phase);
  for (const name of fs.readdirSync("migrations").filter((name) => name.endsWith(phase)))
    console.log(fs.readFileSync(`migrations/${name}/migration.sql`, "utf8"));
}
