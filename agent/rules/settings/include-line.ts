// Adds or removes the line in postgresql.conf that includes a file of the agent.

/**
 * Returns the text of the configuration file with or without the include line. The line has exactly the form that the pgsql agent searches
 * for. logical_wait.conf is included only if it exists, because a base backup can bring the line to a node that lacks the file.
 */
export function changeIncludeLine(text: string, file: string, included: boolean): string {
  const directive = file.endsWith('/logical_wait.conf') ? 'include_if_exists' : 'include';
  const line = `${directive} '${file}' # added by pgsql RA`;
  const lines = text.split('\n');
  const others = lines.filter((other) => other !== line);
  const has = others.length < lines.length;
  if (has === included) return text;
  return included ? `${text}${text === '' || text.endsWith('\n') ? '' : '\n'}${line}\n` : others.join('\n');
}
