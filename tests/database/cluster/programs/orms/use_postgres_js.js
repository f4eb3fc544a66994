// postgres.js keeps its prepared statements while another connection migrates. The argument is the phase.
async function main(phase) {
  const { default: postgres } = await import("postgres");
  const app = postgres({ max: 1 }), admin = postgres({ max: 1 });
  const read = async () => console.log([...await app`SELECT * FROM lamp ORDER BY id`]);
  if (phase === "create") {
    await admin`CREATE TABLE lamp (id int PRIMARY KEY, watts int)`;
    await app`INSERT INTO lamp VALUES (${1}, ${40})`;
  }
  await read();
  if (phase === "migrate") await admin`ALTER TABLE lamp ADD colour text DEFAULT 'white'`;
  if (phase === "query") await app.unsafe("DEALLOCATE ALL");
  await read();
  await Promise.all([app.end(), admin.end()]);
}

main(process.argv[2]);
