// The reader of config-text.ts for the programs that run on a host without cfha. A test gives both the same files.

/**
 * The shell function `config_values 'NAME|NAME…'` reads a configuration file from its input, and prints `name value`
 * for each line with one of the names. The function is meant for paths, so it decodes no escape of a control character.
 */
export const configValuesFunction = String.raw`config_values() {
  LC_ALL=C sed -nE "s/^[[:space:]]*($1)([[:space:]=]+([^[:space:]#'=]+)|[[:space:]=]*'(([^'\\\\]|\\\\.|'')*)').*/\\L\\1\\E \\3\\4/I; T
    s/'(')|\\\\(.)/\\1\\2/g; p"
}
`;
