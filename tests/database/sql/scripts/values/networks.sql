-- inet and cidr: input, order, casts, operators, and use in keys and indexes.
SELECT v::inet, v::inet::text, v::inet::cidr, v::inet::varchar(12) FROM unnest(ARRAY['10.1.2.3', '10.1.2.3/8', '10.1/16', '10/8',
    '010.001.2.3/032', '0.0.0.0/0', '10.1.2/31', '::', '::1/127', '::1.2.3.4', '::FFFF:1.2.3.4/120', '1:0:0:2:0:0:0:3', '1:0:2:3:4:5:6:7',
    '2001:DB8:0:0:1:0:0:1/33', '1::/0']) v;
SELECT v::cidr, v::cidr::text FROM unnest(ARRAY['10', '10.1', '10.1.2', '10.1.2.3', '128', '128.1', '192', '192.168', '224', '224.1', '225',
    '240', '10/16', '0/0', '2001:db8::/32', '::1']) v;
SELECT ''::inet;
SELECT '10.1.2'::inet;
SELECT '10/16'::inet;
SELECT '1.2.3.256'::inet;
SELECT '1.2.3.4.5'::inet;
SELECT '1.2.3.4/33'::inet;
SELECT '1.2.3.4/'::inet;
SELECT ' 1.2.3.4'::inet;
SELECT '::1/129'::inet;
SELECT '::1/064'::inet;
SELECT '1::2::3'::inet;
SELECT 'fe80::1%eth0'::inet;
SELECT '10.1.2.3/8'::cidr;
SELECT '::1/64'::cidr;
CREATE TABLE peer (addr inet PRIMARY KEY, net cidr, seen inet[] DEFAULT '{127.0.0.1}', CHECK (addr <> '11.0.0.1'));
INSERT INTO peer (addr, net) SELECT v::inet, v::inet FROM unnest(ARRAY['10.0.0.10', '10.0.0.9', '10.0.0.9/8', '10.200.0.1/8', '10.0.0.0/9',
    '9.255.255.255', '0.0.0.0/0', '::1', '2001:db8::5/64', '2001:db8::/32', '192.168.1.77/26']) v;
INSERT INTO peer VALUES ('10.0.0.9/32');
INSERT INTO peer VALUES ('11.0.0.1', '10/8');
CREATE INDEX ON peer (net DESC);
CREATE INDEX ON peer (host(addr)) WHERE addr << '10/8';
ALTER TABLE peer ADD gateway inet NOT NULL DEFAULT '10.0.0.1/24';
\d peer
SELECT * FROM peer ORDER BY addr;
SELECT addr FROM peer WHERE addr > '10.0.0.0/9' AND addr <= '::1' ORDER BY addr DESC;
SELECT addr FROM peer WHERE net = '10/8' OR net IN ('::1', '192.168.1.64/26') ORDER BY 1;
SELECT addr FROM peer WHERE addr = ANY ('{10.0.0.9,::1,::2}') AND '127.0.0.1' = ANY (seen) ORDER BY 1;
SELECT addr FROM peer WHERE host(addr) = '10.0.0.9' AND addr << '10/8';
SELECT net, count(*), min(addr), max(addr) FROM peer GROUP BY net ORDER BY net;
SELECT min(net), pg_typeof(max(net)), count(DISTINCT net), array_agg(net ORDER BY addr) FROM peer;
SELECT a.addr FROM peer a JOIN peer b ON a.addr = b.net GROUP BY 1 ORDER BY 1;
SELECT addr FROM peer INTERSECT SELECT net FROM peer ORDER BY 1;
SELECT addr, host(addr), family(addr), masklen(addr), network(addr), broadcast(addr), netmask(addr), hostmask(addr), abbrev(addr), text(addr),
    ~addr FROM peer ORDER BY 1;
SELECT abbrev(net), set_masklen(net, 7), set_masklen(addr, 7), set_masklen(addr, -1), inet_merge(addr, '10.0.0.8') FROM peer
    WHERE inet_same_family(addr, '1.1.1.1') ORDER BY addr;
SELECT addr, addr << n, addr <<= n, addr >> n, addr >>= n, addr && n FROM peer, CAST('10/9' AS cidr) n ORDER BY 1;
SELECT a + 300, 1 + a, a - 300, a + -1, a - a, a - (a + 70000), a & (a + 255), a | set_masklen(a + 2, 4)
    FROM unnest('{10.0.0.255/8,1::ffff:ffff:ffff:ffff/64}'::inet[]) a;
SELECT '1::'::inet + (-9223372036854775808), '::'::inet - '::8000:0:0:0', '::7fff:ffff:ffff:ffff'::inet - '::'::inet;
SELECT '::8000:0:0:0'::inet - '::';
SELECT '255.255.255.255'::inet + 1;
SELECT '0.0.0.1'::inet - 2;
SELECT '0.0.0.1'::inet + 4294967296;
SELECT '::1'::inet - '1.1.1.1';
SELECT '::1'::inet & '1.1.1.1';
SELECT inet_merge('::1', '1.1.1.1');
SELECT set_masklen('1.1.1.1'::inet, 33);
SELECT addr || '', concat(addr), to_json(addr), format('%s', addr), quote_literal(addr), seen::text, seen::text[], inet(host(addr)), cidr(addr)
    FROM peer WHERE addr = '::1';
SELECT addr = 'x'::text FROM peer;
COPY peer FROM STDIN;
172.16.0.1	172.16/12	{::2/100,NULL}	::3
\.
COPY (SELECT * FROM peer WHERE addr && '172/8') TO STDOUT CSV;
CREATE TABLE visit (addr text);
INSERT INTO visit VALUES ('10.0.0.9'), ('::1');
ALTER TABLE visit ALTER addr TYPE inet USING addr::inet, ADD FOREIGN KEY (addr) REFERENCES peer;
INSERT INTO visit VALUES ('::2');
ALTER TABLE peer ALTER gateway TYPE cidr, ALTER net TYPE inet;
SELECT net, gateway FROM peer WHERE net = '10.0.0.9';
SELECT oid, typname, typarray, typlen, typcategory, typstorage FROM pg_type WHERE typname IN ('inet', 'cidr', 'pg_lsn') ORDER BY 1;
CREATE TABLE route (net cidr REFERENCES peer ON DELETE CASCADE);
INSERT INTO route VALUES ('10/9'), ('0/0');
INSERT INTO route VALUES ('10/8');
DELETE FROM peer WHERE addr = '0/0';
SELECT * FROM route;
DROP TABLE route, visit, peer;
