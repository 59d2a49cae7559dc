// A database with each kind of object, type, index and dependency that PostgreSQL has. Security labels are left out,
// because they need a provider; features.ts has the objects of the whole server.

export const everyKindDatabase = 'zoo';

/** What only a later version can create has `since_` in its name. */
export const ofLaterVersions = /since_\d+/;

const types = String.raw`
  CREATE TYPE odd.mood AS ENUM ('low', 'high', '');
  ALTER TYPE odd.mood ADD VALUE 'it''s so-so' BEFORE 'high';
  CREATE COLLATION odd.bytewise FROM "C";
  CREATE TYPE odd.pair AS (mood odd.mood, gone int, label text COLLATE odd.bytewise);
  ALTER TYPE odd.pair DROP ATTRIBUTE gone;
  CREATE DOMAIN odd.few AS int[] DEFAULT '{1}' NOT NULL CHECK (cardinality(VALUE) < 4);
  CREATE DOMAIN odd.labelled AS odd.pair CHECK ((VALUE).label <> '');
  CREATE TYPE odd.span AS RANGE (subtype = float8, subtype_diff = float8mi);
  CREATE TYPE odd.unfinished;
  CREATE TYPE odd.word;
  CREATE FUNCTION odd.word_in(cstring) RETURNS odd.word IMMUTABLE STRICT LANGUAGE internal AS 'textin';
  CREATE FUNCTION odd.word_out(odd.word) RETURNS cstring IMMUTABLE STRICT LANGUAGE internal AS 'textout';
  CREATE TYPE odd.word (input = odd.word_in, output = odd.word_out, like = text, default = 'none');
  CREATE CAST (odd.word AS text) WITHOUT FUNCTION;`;

/** pg_upgrade refuses aclitem, and the reg* types other than these three. */
const columns: readonly (readonly [type: string, value: string])[] = [
  ['bool', 'f'],
  ['"char"', 'x'],
  ['name', 'a "name"'],
  ['int2', '-32768'],
  ['int4', '-2147483648'],
  ['int8', '9223372036854775807'],
  ['float4', '1.1754944e-38'],
  ['float8', '0.30000000000000004'],
  ['numeric', '1.500'],
  ['numeric(5, 2)', 'NaN'],
  ['money', '-12'],
  ['char(5)', 'ab'],
  ['varchar(9)', ' ü '],
  ['text', '\\.\r\n\t\\N 😀'],
  ['bytea', String.raw`\x00ff5c`],
  ['bit(3)', '101'],
  ['varbit', ''],
  ['date', '0044-03-15 BC'],
  ['time', '24:00'],
  ['timetz', '01:02:03.000004+05:45'],
  ['timestamp', '-infinity'],
  ['timestamptz', '1890-02-01 00:00:00.5+00'],
  ['interval', '-1 month +2 days -00:00:00.000003'],
  ['uuid', '00000000-0000-4000-8000-00000000000a'],
  ['json', '{"a": 1,  "a": 1e400}'],
  ['jsonb', '{"a": [1.10, null]}'],
  ['jsonpath', '$.a[*] ? (@ > 1)'],
  ['xml', 'text <b/>'],
  ['inet', '::1/64'],
  ['cidr', '192.0.2.0/24'],
  ['macaddr', '02:00:00:00:00:01'],
  ['macaddr8', '02:00:00:00:00:00:00:01'],
  ['point', '(0.1,-0)'],
  ['line', '{1,2,3}'],
  ['lseg', '[(0,0),(1,1)]'],
  ['box', '(1,1),(0,0)'],
  ['path', '[(0,0),(1,1),(2,0)]'],
  ['polygon', '((0,0),(1,1),(2,0))'],
  ['circle', '<(0,0),2>'],
  ['tsvector', "'a b':1A c:2"],
  ['tsquery', 'a <-> !b:*'],
  ['int4range', 'empty'],
  ['int8range', '(,5]'],
  ['numrange', '(1.0,2.00)'],
  ['daterange', '[2020-02-01,infinity)'],
  ['tsrange', '[2020-02-01,)'],
  ['tstzrange', '[2020-02-01 00:00+00,)'],
  ['oid', '4294967295'],
  ['tid', '(1,2)'],
  ['xid', '7'],
  ['xid8', '8'],
  ['cid', '9'],
  ['pg_lsn', 'FF/1'],
  ['pg_snapshot', '10:20:14'],
  ['txid_snapshot', '10:20:15'],
  ['int2vector', '1 2'],
  ['oidvector', '3 4'],
  ['refcursor', 'portal'],
  ['regclass', 'pg_catalog.pg_class'],
  ['regtype', 'odd.mood'],
  ['regrole', 'pg_monitor'],
  ['int[]', '[0:1][-1:0]={{1,NULL},{3,4}}'],
  ['text[]', '{"NULL",NULL,"","a,\\"b"}'],
  ['box[]', '{(1,1),(0,0);(2,2),(0,0)}'],
  ['odd.mood', "it's so-so"],
  ['odd.mood[]', '{""}'],
  ['odd.pair', '(,)'],
  ['odd.labelled[]', '{"(low,a)"}'],
  ['odd.span', '[0.1,0.2)'],
  ['odd.word', 'own'],
];

const quote = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/** One row has every value, one has only NULLs, and one has values that are stored outside their rows. */
const everyType = `
  CREATE TABLE public.every_type (id bigint PRIMARY KEY, ${columns.map(([type], n) => `c${n} ${type} DEFAULT NULL`).join(', ')},
    few odd.few, toasted text);
  INSERT INTO public.every_type VALUES (1, ${columns.map(([, value]) => quote(value)).join(', ')}, '{}');
  INSERT INTO public.every_type (id) VALUES (2);
  INSERT INTO public.every_type (id, toasted) SELECT 3, string_agg(md5(n::text), '') FROM generate_series(1, 900) n;`;

const routines = String.raw`
  CREATE FUNCTION odd.compare(odd.word, odd.word) RETURNS int IMMUTABLE STRICT LANGUAGE sql AS 'SELECT length($1::text) - length($2::text)';
  SELECT format('CREATE FUNCTION odd.%I(odd.word, odd.word) RETURNS bool IMMUTABLE STRICT LANGUAGE sql AS %L', name, 'SELECT odd.compare($1, $2) ' || sign || ' 0'),
         format('CREATE OPERATOR odd.%s (leftarg = odd.word, rightarg = odd.word, function = odd.%I)', sign, name)
    FROM (VALUES ('lt', '<'), ('le', '<='), ('eq', '='), ('ge', '>='), ('gt', '>')) signs (name, sign) \gexec
  CREATE OPERATOR FAMILY odd.lengths USING btree;
  CREATE OPERATOR CLASS odd.by_length FOR TYPE odd.word USING btree FAMILY odd.lengths AS
    OPERATOR 1 odd.<, OPERATOR 2 odd.<=, OPERATOR 3 odd.=, OPERATOR 4 odd.>=, OPERATOR 5 odd.>, FUNCTION 1 odd.compare(odd.word, odd.word);
  CREATE AGGREGATE odd.product(numeric) (sfunc = numeric_mul, stype = numeric, initcond = 1);
  CREATE FUNCTION odd.place() RETURNS int8 WINDOW LANGUAGE internal AS 'window_rank';
  CREATE PROCEDURE odd.tidy(INOUT n int DEFAULT 1) LANGUAGE plpgsql SECURITY DEFINER SET search_path = odd AS 'BEGIN n := n + 1; END';
  CREATE FUNCTION odd.pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
  CREATE FUNCTION odd.notice() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
  CREATE FUNCTION odd.interpret() RETURNS language_handler LANGUAGE c AS '$libdir/plpgsql', 'plpgsql_call_handler';
  CREATE LANGUAGE dialect HANDLER odd.interpret;
  CREATE TRANSFORM FOR int LANGUAGE dialect (TO SQL WITH FUNCTION int4recv(internal));
  CREATE ACCESS METHOD pile TYPE TABLE HANDLER heap_tableam_handler;
  CREATE TEXT SEARCH PARSER odd.splitter (start = prsd_start, gettoken = prsd_nexttoken, end = prsd_end, lextypes = prsd_lextype);
  CREATE TEXT SEARCH TEMPLATE odd.plain (init = dsimple_init, lexize = dsimple_lexize);
  CREATE TEXT SEARCH DICTIONARY odd.as_is (template = odd.plain);
  CREATE TEXT SEARCH CONFIGURATION odd.words (parser = odd.splitter);
  ALTER TEXT SEARCH CONFIGURATION odd.words ADD MAPPING FOR asciiword WITH odd.as_is;
  CREATE FOREIGN DATA WRAPPER nowhere OPTIONS (reason 'it''s a test');
  CREATE SERVER far VERSION '1' FOREIGN DATA WRAPPER nowhere;
  CREATE USER MAPPING FOR PUBLIC SERVER far OPTIONS (user 'guest');
  CREATE FOREIGN TABLE odd.remote (id int OPTIONS (column_name 'Id')) SERVER far;`;

const indexes = `
  CREATE TABLE odd.indexed (id int, word odd.word, name text, place point, during int4range, tags int[], document jsonb);
  INSERT INTO odd.indexed SELECT n, odd.word_in(textout(repeat('w', n % 9))), md5(n::text), point(n, -n), int4range(n, n + 1), ARRAY[n % 5], jsonb_build_object('n', n)
    FROM generate_series(1, 800) n;
  ALTER TABLE odd.indexed ADD PRIMARY KEY (id) INCLUDE (name), ADD EXCLUDE USING gist (during WITH &&) WHERE (id > 5) DEFERRABLE;
  CREATE INDEX ON odd.indexed (word odd.by_length DESC NULLS LAST, (id / 2)) WITH (deduplicate_items = off);
  CREATE INDEX ON odd.indexed (name COLLATE odd.bytewise);
  CREATE UNIQUE INDEX ON odd.indexed (name text_pattern_ops) WHERE id % 2 = 0;
  CREATE INDEX ON odd.indexed USING hash (name);
  CREATE INDEX ON odd.indexed USING gist (to_tsvector('odd.words', name) tsvector_ops (siglen = 32));
  CREATE INDEX ON odd.indexed USING spgist (place);
  CREATE INDEX ON odd.indexed USING gin (tags, document jsonb_path_ops) WITH (fastupdate = off);
  CREATE INDEX ON odd.indexed USING brin (id) WITH (pages_per_range = 2);
  CREATE INDEX by_bloom ON odd.indexed USING bloom (id, name);
  ALTER INDEX odd.by_bloom DEPENDS ON EXTENSION bloom;
  CREATE STATISTICS odd.together (ndistinct, mcv) ON id, name FROM odd.indexed;`;

const dependencies = `
  CREATE TABLE odd.hen (id serial PRIMARY KEY, mother int REFERENCES odd.hen ON DELETE SET NULL, egg int);
  CREATE TABLE odd.egg (id int GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, hen int REFERENCES odd.hen DEFERRABLE INITIALLY DEFERRED) USING pile;
  INSERT INTO odd.hen VALUES (1, 2, 1), (2, NULL, 1);
  INSERT INTO odd.egg VALUES (1, 1);
  ALTER TABLE odd.hen ADD FOREIGN KEY (egg) REFERENCES odd.egg MATCH FULL NOT VALID;
  ALTER TABLE odd.hen ADD added_later text DEFAULT 'not in the rows';
  CREATE TABLE odd.nest (hen odd.hen, eggs odd.egg[]);
  INSERT INTO odd.nest SELECT h, ARRAY[e] FROM odd.hen h, odd.egg e;
  CREATE FUNCTION odd.is_filled(odd.nest) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT $1.eggs IS NOT NULL';
  ALTER TABLE odd.nest ADD CHECK (odd.is_filled(nest));
  CREATE TABLE odd.typed OF odd.pair (mood WITH OPTIONS DEFAULT 'low');
  INSERT INTO odd.typed (label) VALUES ('a');
  CREATE TABLE odd.named (name text NOT NULL);
  CREATE TABLE odd.dated (day date CHECK (day > '2000-01-01'));
  CREATE TABLE odd.heir (own int, name text DEFAULT 'heir') INHERITS (odd.named, odd.dated);
  ALTER TABLE odd.named ADD after_the_heir int;
  INSERT INTO odd.named VALUES ('parent', 1);
  INSERT INTO odd.heir (day, own, after_the_heir) VALUES ('2020-02-01', 2, 3);
  CREATE TABLE odd.listed (mood odd.mood, id int, PRIMARY KEY (mood, id)) PARTITION BY LIST (mood);
  CREATE TABLE odd.listed_low (id int NOT NULL, mood odd.mood NOT NULL);
  ALTER TABLE odd.listed ATTACH PARTITION odd.listed_low FOR VALUES IN ('low', '');
  CREATE TABLE odd.listed_rest PARTITION OF odd.listed DEFAULT;
  INSERT INTO odd.listed VALUES ('low', 1), ('high', 2);
  CREATE TABLE odd.remark (mood odd.mood, id int, FOREIGN KEY (mood, id) REFERENCES odd.listed ON UPDATE CASCADE);
  INSERT INTO odd.remark TABLE odd.listed;
  CREATE RULE never AS ON UPDATE TO odd.remark DO INSTEAD NOTHING;
  CREATE TRIGGER as_a_set AFTER DELETE ON odd.remark REFERENCING OLD TABLE AS gone EXECUTE FUNCTION odd.pass();
  CREATE CONSTRAINT TRIGGER at_the_end AFTER INSERT ON odd.egg DEFERRABLE FOR EACH ROW EXECUTE FUNCTION odd.pass('argument');
  CREATE TRIGGER on_replicas BEFORE INSERT ON odd.egg FOR EACH ROW WHEN (NEW.id > 0) EXECUTE FUNCTION odd.pass();
  ALTER TABLE odd.egg ENABLE REPLICA TRIGGER on_replicas, REPLICA IDENTITY FULL;
  CREATE VIEW odd.mothers AS SELECT id, mother FROM odd.hen GROUP BY id;
  CREATE VIEW odd.young WITH (security_barrier) AS SELECT * FROM odd.egg WHERE id > 0 WITH LOCAL CHECK OPTION;
  CREATE TRIGGER instead INSTEAD OF INSERT ON odd.mothers FOR EACH ROW EXECUTE FUNCTION odd.pass();
  CREATE RECURSIVE VIEW odd.steps (n) AS VALUES (1) UNION ALL SELECT n + 1 FROM steps WHERE n < 3;
  CREATE MATERIALIZED VIEW odd.counted AS SELECT odd.product(n) AS product FROM odd.steps;
  CREATE MATERIALIZED VIEW odd.a_recount AS TABLE odd.counted;
  CREATE UNIQUE INDEX ON odd.a_recount (product);
  COMMENT ON RULE never ON odd.remark IS 'a rule';
  COMMENT ON CAST (odd.word AS text) IS 'a cast';
  CREATE EVENT TRIGGER on_change ON ddl_command_end EXECUTE FUNCTION odd.notice();
  ALTER EVENT TRIGGER on_change ENABLE ALWAYS;`;

const ofVersion: Readonly<Record<number, string>> = {
  // pg_upgrade refuses the conversions of earlier versions.
  14: `
    CREATE CONVERSION odd.since_14 FOR 'LATIN1' TO 'UTF8' FROM iso8859_1_to_utf8;
    CREATE TABLE odd.since_14 (spans int4multirange, own odd.span_multirange, packed text COMPRESSION pglz, endless numeric);
    INSERT INTO odd.since_14 VALUES ('{[1,2),[5,)}', '{}', repeat('a', 9000), 'Infinity');
    CREATE FUNCTION odd.since_14() RETURNS int8 BEGIN ATOMIC SELECT count(*) FROM odd.since_14; END;`,
  // conda-forge builds PostgreSQL 15 and 16 without ICU.
  15: String.raw`
    SELECT EXISTS (SELECT FROM pg_collation WHERE collname = 'und-x-icu') AS has_icu \gset
    \if :has_icu
      CREATE COLLATION odd.since_15 (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
    \else
      CREATE COLLATION odd.since_15 FROM "C";
    \endif
    CREATE TABLE odd.since_15 (rounded numeric(2, -3) UNIQUE NULLS NOT DISTINCT, caseless text COLLATE odd.since_15 UNIQUE);
    INSERT INTO odd.since_15 VALUES (NULL, 'a'), (12345, 'B');`,
  18: `
    CREATE TABLE odd.since_18 (room int4range, during daterange, n int CHECK (n > 9) NOT ENFORCED, twice int GENERATED ALWAYS AS (n * 2) VIRTUAL,
      PRIMARY KEY (room, during WITHOUT OVERLAPS));
    INSERT INTO odd.since_18 VALUES ('[1,2)', '[2020-02-01,)', 1);`,
};

/** Returns a script of psql for a superuser, in an empty database with the encoding UTF8. */
export function formatEveryKindSql(major: number): string {
  return [
    'CREATE SCHEMA odd; CREATE EXTENSION bloom SCHEMA odd; CREATE EXTENSION amcheck SCHEMA odd;',
    types,
    everyType,
    routines,
    indexes,
    dependencies,
    ...Object.entries(ofVersion).flatMap(([since, sql]) => (major >= Number(since) ? [sql] : [])),
  ].join('\n');
}

/** Moves rows in each index. */
export const everyKindWork = `
  UPDATE odd.indexed SET name = md5(name), tags = tags || 1 WHERE id % 20 = 0;
  UPDATE public.every_type SET toasted = toasted || 'more' WHERE id = 3;`;
