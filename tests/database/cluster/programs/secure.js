// node secure.js PORT CA CERTIFICATE KEY: prints the user or the SQLSTATE of four logins.
const fs = require("fs");
const { Client } = require("pg");

const [ca, cert, key] = process.argv.slice(3).map((path) => fs.readFileSync(path));

async function login(options) {
  const client = new Client({ host: "127.0.0.1", port: process.argv[2], database: "cairn", ...options });
  try {
    await client.connect();
    console.log((await client.query("SELECT current_user AS name")).rows[0].name);
  } catch (error) {
    console.log(error.code || error.message);
  }
  await client.end();
}

(async () => {
  await login({ user: "ada", password: "secret-ada", ssl: { ca } });
  await login({ user: "app", ssl: { ca, cert, key } });
  await login({ user: "ada", password: "secret-no", ssl: { ca } });
  await login({ user: "ada", password: "secret-ada" });
})();
