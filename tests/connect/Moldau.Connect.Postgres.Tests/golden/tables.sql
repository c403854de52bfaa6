-- The tables, and the rows of the snapshot. {main} and {outbox} stand for the tables that a case captures.
CREATE EXTENSION hstore; CREATE EXTENSION citext; CREATE EXTENSION ltree;
CREATE SCHEMA orderservice; CREATE SCHEMA flight_schema; CREATE SCHEMA rare;
CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy');
CREATE TYPE pair AS (a int, b text);
CREATE DOMAIN price AS numeric(8, 3);
CREATE DOMAIN code AS varchar(5);

CREATE TABLE {main} (
  id serial PRIMARY KEY, code text NOT NULL, c_bool boolean, c_int2 smallint, c_int4 integer, c_int8 bigint, c_real real,
  c_double double precision, c_numeric numeric(12, 2), c_whole numeric(30), c_any numeric, c_money money, c_char char(4),
  c_varchar varchar(20), c_bytea bytea, c_date date, c_time time, c_time3 time(3), c_timetz timetz, created_at timestamp,
  c_ts0 timestamp(0), c_ts3 timestamp(3), updated_at timestamptz, c_tstz3 timestamptz(3), c_tstz0 timestamptz(0), c_interval interval,
  c_uuid uuid, c_json json, c_jsonb jsonb, c_xml xml, c_enum mood, c_bit bit(1), c_bits bit(10), c_varbit varbit(20), c_inet inet,
  c_cidr cidr, c_mac macaddr, c_range int4range, c_tsrange tstzrange, c_ints integer[], c_texts text[], c_uuids uuid[],
  c_numerics numeric(6, 2)[], c_citext citext, c_hstore hstore, c_point point, c_domain price, c_oid oid, expression text,
  d_text text DEFAULT 'it''s', d_int integer NOT NULL DEFAULT -7, d_bool boolean DEFAULT true, d_numeric numeric(6, 2) DEFAULT 1.5,
  d_now timestamptz DEFAULT now(), d_ts timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP, d_date date DEFAULT '2020-02-29',
  d_uuid uuid DEFAULT gen_random_uuid(), d_enum mood NOT NULL DEFAULT 'ok', d_jsonb jsonb DEFAULT '{}', d_texts text[] DEFAULT '{}'
);
ALTER TABLE {main} ALTER expression SET STORAGE EXTERNAL;

CREATE TABLE rare.types (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, c_name name, c_byte "char", c_bpchar bpchar, c_ltree ltree, c_tsvector tsvector,
  c_pair pair, c_lsn pg_lsn, c_code code, c_mac8 macaddr8, c_dates daterange, c_numrange numrange, c_varbit varbit, c_time0 time(0),
  c_box box, c_lseg lseg, c_path path, c_polygon polygon, c_circle circle, c_line line,
  a_bool boolean[], a_int2 smallint[], a_int8 bigint[], a_real real[], a_double float8[], a_any numeric[], a_varchar varchar(9)[],
  a_date date[], a_time time[], a_timetz timetz[], a_ts timestamp[], a_tstz timestamptz[], a_jsonb jsonb[], a_bytea bytea[], a_enum mood[],
  a_inet inet[], a_interval interval[], a_citext citext[], a_matrix integer[][], c_twice bigint GENERATED ALWAYS AS (id * 2) STORED
);
CREATE TABLE rare.edges (id int PRIMARY KEY, c_date date, c_time time, c_timetz timetz, c_ts timestamp, c_ts3 timestamp(3), c_tstz timestamptz,
  c_interval interval, c_any numeric, c_real real);
-- Without a value, a required column has its default or the zero of its type.
CREATE TABLE rare.required (
  id int PRIMARY KEY, c_bool boolean NOT NULL, c_int2 smallint NOT NULL, c_real real NOT NULL, c_numeric numeric(5, 2) NOT NULL,
  c_any numeric NOT NULL, c_money money NOT NULL, c_bytea bytea NOT NULL, c_date date NOT NULL, c_time time NOT NULL,
  c_timetz timetz NOT NULL, c_ts timestamp NOT NULL, c_tstz timestamptz NOT NULL, c_interval interval NOT NULL, c_uuid uuid NOT NULL,
  c_jsonb jsonb NOT NULL, c_enum mood NOT NULL, c_ints integer[] NOT NULL, c_hstore hstore NOT NULL, c_point point NOT NULL
);
CREATE TABLE rare.defaults (
  id bigserial PRIMARY KEY, d_small smallserial, d_int8 bigint DEFAULT 9223372036854775807, d_sum integer DEFAULT 1 + 2, d_real real DEFAULT 1.25,
  d_double float8 DEFAULT -0.5, d_any numeric DEFAULT 2.5, d_zero numeric(10, 2) DEFAULT 0, d_money money DEFAULT 3, d_char char(3) DEFAULT 'a',
  d_varchar varchar(9) DEFAULT NULL, d_empty varchar(9) DEFAULT '', d_call text DEFAULT lower('X'), d_cast text DEFAULT (gen_random_uuid())::text,
  d_today date DEFAULT CURRENT_DATE, d_time time DEFAULT '12:30:00', d_ts timestamp DEFAULT '2021-03-04 05:06:07.5',
  d_tstz timestamptz DEFAULT '2021-03-04 05:06:07+02', d_tstz3 timestamptz(3) DEFAULT CURRENT_TIMESTAMP(3),
  d_utc timestamp DEFAULT (now() AT TIME ZONE 'utc'), d_zone timestamp DEFAULT timezone('utc', now()), d_later timestamptz DEFAULT now() + interval '1 day',
  d_interval interval DEFAULT '1 hour', d_uuid uuid DEFAULT '76019d1a-ad2e-4b22-96e9-1a6d6543c818', d_json json DEFAULT '[1]',
  d_built jsonb DEFAULT jsonb_build_object(), d_bit bit(1) DEFAULT B'1', d_bits bit(3) DEFAULT B'101', d_bytea bytea DEFAULT '\x01',
  d_inet inet DEFAULT '10.0.0.1', d_citext citext DEFAULT 'A', d_code code DEFAULT 'x'
);
CREATE TABLE rare.toasted (id int PRIMARY KEY, n int, c_bytea bytea, c_jsonb jsonb, c_texts text[], c_ints int[], c_longs bigint[], c_uuids uuid[], c_hstore hstore);
ALTER TABLE rare.toasted ALTER c_bytea SET STORAGE EXTERNAL, ALTER c_jsonb SET STORAGE EXTERNAL, ALTER c_texts SET STORAGE EXTERNAL,
  ALTER c_ints SET STORAGE EXTERNAL, ALTER c_longs SET STORAGE EXTERNAL, ALTER c_uuids SET STORAGE EXTERNAL, ALTER c_hstore SET STORAGE EXTERNAL;
CREATE TABLE rare."Odd name-1" ("2nd key" int, "Grüße" text, first text, PRIMARY KEY (first, "2nd key"));

CREATE TABLE keyless (a int, b text);
ALTER TABLE keyless REPLICA IDENTITY FULL;
CREATE TABLE indexed (a int NOT NULL, b text);
CREATE UNIQUE INDEX indexed_a ON indexed (a);
ALTER TABLE indexed REPLICA IDENTITY USING INDEX indexed_a;
CREATE TABLE parts (id int PRIMARY KEY, note text) PARTITION BY RANGE (id);
CREATE TABLE parts_low PARTITION OF parts FOR VALUES FROM (0) TO (100);
CREATE TABLE parts_high PARTITION OF parts FOR VALUES FROM (100) TO (200);
CREATE VIEW a_view AS SELECT * FROM keyless;

CREATE TABLE {outbox} (
  id uuid PRIMARY KEY, aggregatetype text NOT NULL, aggregateid text, type text, payload jsonb, event_id bigint, topic text, destination text,
  event_payload text, created timestamp
);

CREATE PROCEDURE add_rows(n int) LANGUAGE sql AS $$
  INSERT INTO {main} VALUES
    (n + 1, E'Grüße "\\ \t\n\x01 😀', true, -32768, 2147483647, -9223372036854775808, 1.1, 1e21, -1234567890.12, 123456789012345678901234567890,
     1200.500, -1234.56, 'ab', 'text', '\x00ff10fbfe', '2024-02-29', '23:59:59.999999', '01:02:03.456', '01:02:03.5+02', '2024-02-29 13:14:15.123456',
     '2024-02-29 13:14:15', '1969-12-31 23:59:59.999', '2024-02-29 13:14:15.1234+05:30', '2024-02-29 13:14:15.1+00', '2024-02-29 13:14:00+00',
     '1 year 2 months 3 days 04:05:06.789', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '{"b": 1,  "a": [true]}', '{"b": 1,  "a": [true]}', '<a>b</a>',
     'happy', B'1', B'1000000011', B'0101', '192.168.0.1', '10.0.0.0/8', '08:00:2b:01:02:03', '[1,10]', '[2024-01-01 00:00+01,)', '{1,NULL,-3}',
     ARRAY['a', NULL, 'NULL', '', 'b,"c\ }'], '{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11}', '{1.5,-0.01}', 'MiXed', 'k=>"v \"1\"", key=>NULL, a=>1',
     '(1.5,-2)', 12.345, 4000000000, repeat('toast ', 400),
     'set', 1, false, 2.25, '2020-01-01 00:00+00', '2020-01-01', '2021-01-01', 'b0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 'sad', '[]', '{x}');
  INSERT INTO {main} (id, code, d_text, d_bool, d_numeric, d_now, d_ts, d_date, d_uuid, d_jsonb, d_texts)
    VALUES (n + 2, '', NULL, NULL, NULL, NULL, '2020-01-01', NULL, NULL, NULL, NULL);
  INSERT INTO {main} (id, code, c_real, c_double, c_numeric, c_any, c_money, c_bytea, c_bits, c_interval, c_ints, c_hstore, d_now, d_ts, d_uuid)
    VALUES (n + 3, 'edges', 'NaN', '-Infinity', 'NaN', 100, 0, '', B'0000000000', '-1 day -00:00:01.5', '{}', '', NULL, '2020-01-01', NULL);

  INSERT INTO rare.types OVERRIDING SYSTEM VALUE VALUES
    (n + 1, 'name', 'c', 'pad ', 'a.b', 'fat cat', (1, 'x y'), '1/2', 'abc', '08:00:2b:01:02:03:04:05', '[2024-01-01,2024-02-01)', '(1.5,)', B'100000001', '01:02:03',
     '(3,4),(1,2)', '[(1,2),(3,4)]', '[(1,2),(3,4),(5,6)]', '((0,0),(1,0),(1,1))', '<(1,2),3>', '{1,2,3}',
     '{t,f}', '{1}', '{2}', '{1.5}', '{2.5}', '{1.50,2}', '{a,b}', '{2024-02-29}', '{01:02:03.456}', '{01:02:03+02}', '{2024-02-29 13:14:15.123456}',
     '{2024-02-29 13:14:15.5+01}', ARRAY['{"a": 1}'::jsonb], ARRAY['\x01ff'::bytea], '{sad,ok}', '{10.0.0.1}', '{1 day}', '{A}', '[2:3]={1,2}');
  INSERT INTO rare.edges VALUES
    (n + 1, '0001-01-01', '24:00', '23:59:59.999999-08', 'infinity', 'infinity', 'infinity', '0', 'NaN', 'Infinity'),
    (n + 2, '9999-12-31', '00:00', '00:00+00', '-infinity', '-infinity', '-infinity', '-3 months +100:00:00.000001', 'Infinity', 1e-10),
    (n + 3, '12345-01-01', NULL, NULL, '12345-01-01 00:00', '1900-01-01 00:00:00.001', '12345-01-01 00:00+00', '1 month', 0.000000000000000000000000000000000000000012, -0.0),
    (n + 4, '0044-03-15 BC', NULL, NULL, '0044-03-15 12:00 BC', NULL, '1600-03-15 12:00+00', '00:00:00.000123', 0.00, NULL);
  INSERT INTO rare.required VALUES (n + 1, true, 1, 1, 1, 1, 1, '\x01', '2024-01-01', '01:00', '01:00+00', '2024-01-01', '2024-01-01 00:00+00', '1 s',
    'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '1', 'ok', '{1}', 'a=>b', '(1,1)');
  INSERT INTO rare.defaults (id, d_small, d_cast, d_today, d_tstz3, d_utc, d_zone, d_later) VALUES (n + 1, 1, NULL, NULL, NULL, NULL, NULL, NULL);
  INSERT INTO rare."Odd name-1" VALUES (n + 1, 'x', 'y');
  INSERT INTO keyless VALUES (n + 1, 'a');
  INSERT INTO indexed VALUES (n + 1, 'a');
  INSERT INTO parts VALUES (n + 1, 'low');
  INSERT INTO {outbox}
    SELECT md5((n + i)::text)::uuid, current_database(), 'order-' || i, 'Placed', CASE WHEN i < 5 THEN body::jsonb END, n + i, current_database(),
      current_database(), body, '2024-02-29 13:14:15.123456'
    FROM unnest(ARRAY[
      '{"id": 1, "big": 12345678901, "price": 1.5, "ok": true, "none": null, "empty": [], "tags": ["a"], "to": {"city": "Brno"}}',
      '{"lines": [{"sku": "a", "n": 1}, {"sku": "b", "n": 2}], "grid": [[1], [2]]}', '{"mixed": [1, "a"]}', '[1, 2]', 'plain', NULL
    ]) WITH ORDINALITY AS bodies(body, i);
$$;
CALL add_rows(0);
INSERT INTO rare.edges (id, c_date) VALUES (8, 'infinity'), (9, '-infinity');
INSERT INTO rare.toasted SELECT 1, 0, repeat('a', 2100)::bytea, to_jsonb(repeat('a', 2100)), array_agg('a'::text), array_agg(1), array_agg(1),
  array_agg('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'::uuid), hstore('a', repeat('a', 2100)) FROM generate_series(1, 520);
