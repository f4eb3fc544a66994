// What programs in JavaScript do with node-postgres. Prints what PostgreSQL answers to the same.
const { Client } = require('pg');

async function main() {
  const client = new Client({ host: '127.0.0.1', port: +process.argv[2], user: 'postgres', database: process.argv[3] });
  await client.connect();
  await client.query('CREATE TABLE pebble (id int PRIMARY KEY, name text, grams numeric, wet bool, found timestamp)');
  let result = await client.query('INSERT INTO pebble VALUES ($1, $2, $3, $4, $5) RETURNING *',
    [1, 'a', '1.50', true, '2024-01-02 03:04:05']);
  console.log(JSON.stringify(result.rows), result.rowCount, result.command);

  // A named statement is parsed once.
  const upsert = { name: 'upsert', text: 'INSERT INTO pebble (id, name) VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET name = excluded.name || pebble.name RETURNING name' };
  for (const values of [[1, 'b'], [2, null]]) console.log((await client.query({ ...upsert, values })).rows);

  await client.query('BEGIN');
  await client.query('SAVEPOINT a');
  await client.query('INSERT INTO pebble (id) VALUES ($1)', [1]).catch(error => console.log(error.code, error.detail));
  await client.query('ROLLBACK TO a');
  await client.query('COMMIT');

  result = await client.query({ text: 'SELECT id, name, wet FROM pebble WHERE id = any($1) ORDER BY id', values: [[1, 2]], rowMode: 'array' });
  console.log(result.rows, result.fields.map(field => field.name + ':' + field.dataTypeID));
  result = await client.query('SELECT id FROM pebble WHERE id > $1 LIMIT 1 FOR UPDATE SKIP LOCKED', [1]);
  console.log(result.rows);
  result = await client.query('SELECT 1 AS a; SELECT 2 AS b');
  console.log(result.map(each => each.rows));
  await client.query('SELECT $1::int', ['x']).catch(error => console.log(error.code, error.message));
  await client.end();
}

main().catch(error => { console.log('failed:', error.message); process.exit(1); });
