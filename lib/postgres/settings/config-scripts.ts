// The reader of config-text.ts for the programs that run on a host without cfha. A test gives all three the same files.
import { settingPattern } from './config-text.ts';

/** The names of the directives that include other files, for `config_values`. */
export const includeNames = 'include|include_if_exists|include_dir';

/**
 * The shell function `config_values 'NAME|NAME…'` reads a configuration file from its input, and prints `name value`
 * for each line with one of the names. The function is meant for paths, so it decodes no escape of a control character.
 */
export const configValuesFunction = String.raw`config_values() {
  LC_ALL=C sed -nE "s/^[[:space:]]*($1)([[:space:]=]+([^[:space:]#'=]+)|[[:space:]=]*'(([^'\\\\]|\\\\.|'')*)').*/\\L\\1\\E \\3\\4/I; T
    s/'(')|\\\\(.)/\\1\\2/g; p"
}
`;

/**
 * The Python function `parse(line)` returns the name and the value of a setting; two empty texts for any other line.
 * The code needs os and re.
 */
export const parseSettingPython = String.raw`SETTING = re.compile(r"${settingPattern.source}", re.S)
ESCAPES = {b"b": b"\b", b"f": b"\f", b"n": b"\n", b"r": b"\r", b"t": b"\t"}
def unescape(found):
    octal, other = found.groups()
    return bytes([int(octal, 8) & 255]) if octal else ESCAPES.get(other, other or b"'")
def parse(line):
    found = SETTING.match(line)
    if not found: return "", ""
    name, quoted, plain = found.groups()
    value = plain or os.fsdecode(re.sub(rb"''|\\(?:([0-7]{1,3})|(.))", unescape, os.fsencode(quoted)).split(b"\0")[0])
    return os.fsdecode(os.fsencode(name).lower()), value
`;
