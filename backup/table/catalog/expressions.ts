// Describes a stored expression by what it calls, because its text does not settle that. IS DISTINCT FROM, NULLIF, CASE
// and JOIN … USING name no operator, and take the one on the search path. And the same expression can be printed in two
// ways, as IN on a varchar column is. Source: PostgreSQL src/backend/utils/adt/ruleutils.c (get_rule_expr), and
// src/backend/nodes/outfuncs.c for the text of a pg_node_tree.

const formatOperatorsSql = (tree: string): string =>
  String.raw`regexp_matches(${tree}::text, ':opnos? (?:\(o )?([\d ]*\d)', 'g') with ordinality hits (hit, place),
 unnest(string_to_array(hit[1], ' ')::oid[]) with ordinality called (operator, within)`;

/**
 * Returns the SQL for a text with an expression's operators, in their order, and its functions. That text is empty if
 * there are none.
 */
export const formatCallsSql = (tree: string): string =>
  String.raw`concat((select string_agg(operator::regoperator::text, ' ' order by place, within) from ${formatOperatorsSql(tree)}),
 (select string_agg(distinct (' ' || hit[1]::oid::regprocedure::text) collate "C", '') from regexp_matches(${tree}::text, ':funcid (\d+)', 'g') hit))`;

/**
 * Returns the SQL for the names of the schemas that must be on the search path, so that the expression's text finds its
 * operators.
 */
export const formatSchemasSql = (tree: string): string =>
  `array(select distinct nspname from ${formatOperatorsSql(tree)}, pg_operator used, pg_namespace home
 where used.oid = operator and home.oid = oprnamespace and nspname <> 'pg_catalog')`;
