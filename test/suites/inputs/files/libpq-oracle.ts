// Asks the installed libpq what a connection string means. Nothing connects.
import type { Conninfo } from '../../../../lib/postgres/client/conninfo.ts';
import { must } from '../../../harness/bootstrap/server.ts';
import { installPackages } from '../../../harness/suite/debian-packages.ts';

// libpq reads the service file and the password file before it refuses the sslmode.
const program = `import json, sys
from ctypes import *

class Option(Structure):
    _fields_ = [(name, c_char_p) for name in ('key', 'variable', 'default', 'value', 'label', 'echo')] + [('size', c_int)]

libpq = CDLL('libpq.so.5')
libpq.PQconninfoParse.restype = POINTER(Option)
libpq.PQconnectStart.restype = c_void_p
libpq.PQpass.restype = c_char_p

def parse(text):
    found = {}
    for option in libpq.PQconninfoParse(text, None) or []:
        if option.key is None:
            return found
        if option.value is not None:
            found[option.key.decode()] = option.value.decode(errors='replace')

def password(text):
    return libpq.PQpass(c_void_p(libpq.PQconnectStart(text + b' sslmode=invalid'))).decode()

print(json.dumps([globals()[sys.argv[1]](text.encode()) for text in json.load(sys.stdin.buffer)]))`;

async function ask<T>(question: 'parse' | 'password', texts: readonly string[]): Promise<readonly T[]> {
  installPackages({ python3: '/usr/bin/python3' });
  return JSON.parse(await must(['python3', '-c', program, question], JSON.stringify(texts))) as readonly T[];
}

/** Returns the keys and values of each connection string; null for one that libpq refuses. */
export const parseWithLibpq = (texts: readonly string[]): Promise<readonly (Conninfo | null)[]> => ask('parse', texts);

/** Returns the password that libpq would send for each connection string; empty if it finds none. */
export const findPasswordsWithLibpq = (texts: readonly string[]): Promise<readonly string[]> => ask('password', texts);
