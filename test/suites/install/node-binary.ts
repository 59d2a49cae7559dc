// Finds the libraries in the running Node.js by their traces in its binary, independently of what Node.js says about
// its licences.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

/** The namespaces and crates that have another name than their library, by library. */
const otherNames = {
  abseil: 'absl',
  dragonbox: 'jkj',
  fast_float: 'simdjson_fast_float',
  icu: 'CollatorSpec',
  inspector_protocol: 'crdtp v8_crdtp',
  merve: 'lexer',
  'rust-std': 'alloc compiler_builtins core panic_unwind std',
  swc: `hstr swc_common swc_ecma_ast swc_ecma_codegen swc_ecma_parser swc_ecma_transforms_base
    swc_ecma_transforms_typescript swc_ecma_utils swc_ts_fast_strip`,
  'tl-expected': 'tl',
  utfcpp: 'utf8',
  v8: 'cppgc disasm heap unibrow v8_inspector',
  zlib: 'zlib_internal',
};
const libraryByName = new Map(
  Object.entries(otherNames).flatMap(([library, names]) => names.split(/\s+/).map((name) => [name, library])),
);

/** The namespaces of Node.js itself and of the C++ compiler. */
const ownNamespace = /^(_|node|napi_|v8impl$|LRUCache$|detail$)/;

/** C has no namespaces, and inlined C++ leaves none. These libraries are recognised by one symbol. */
const symbolsOfLibraries = {
  fdlibm: /__ieee754_rem_pio2/,
  hdrhistogram: /^hdr_init$/,
  mbedtls: /^mbedtls_/,
  postject: /postject_/,
  sfparse: /^sfparse_/,
  'tcb-span': /3tcb4span/,
  'utf8-decoder': /Utf8DfaDecoder/,
};

const findAll = (text: string, pattern: RegExp): readonly string[] =>
  [...text.matchAll(pattern)].map(([, found = '']) => found);

/** https://itanium-cxx-abi.github.io/cxx-abi/abi.html#mangling, which Rust follows too. */
function listNamespaces(symbol: string): readonly string[] {
  const [, length, rest = ''] = /^_ZN[KO]?(\d+)(.*)/.exec(symbol) ?? [];
  const first = rest.slice(0, Number(length));
  // Rust names the implementation of a trait `<crate::Type as crate::Trait>`, and writes `::` as `..`.
  if (first.includes('$')) return findAll(first, /\$([a-z]\w+)\.\./g);
  return first === '' || ownNamespace.test(first) ? [] : [first.replace(/^icu_\d+$/, 'icu')];
}

function findCompiledLibraries(): readonly string[] {
  const options = { encoding: 'utf8', maxBuffer: Infinity } as const;
  const table = execFileSync('nm', ['--defined-only', '--no-sort', process.execPath], options);
  const symbols = findAll(table, /(\S+)$/gm);
  const marked = Object.entries(symbolsOfLibraries).filter(([, pattern]) => symbols.some((one) => pattern.test(one)));
  const vendored = findAll(readFileSync(process.execPath, 'latin1'), /vendor\/([\w-]+?)-v?\d[\d._]*\/src\//g);
  return [...symbols.flatMap(listNamespaces), ...marked.map(([library]) => library), ...vendored];
}

/**
 * Returns the JavaScript libraries among the built-in modules, those bundled into them, and the crates of their
 * WebAssembly.
 */
function findBuiltInLibraries(): readonly string[] {
  const program = 'JSON.stringify(process.binding("natives"))';
  const text = execFileSync(process.execPath, ['--no-deprecation', '--print', program], { maxBuffer: Infinity });
  return Object.entries(JSON.parse(text.toString()) as Record<string, string>)
    .filter(([path]) => path.startsWith('internal/deps/'))
    .flatMap(([path, source]) => [
      ...findAll(path, /^internal\/deps\/([^/]+)/g),
      ...findAll(source, /^\/\/ node_modules\/([^/]+)/gm),
      ...findAll(source, /["'](AGFzbQ[^"']+)/g).flatMap((wasm) =>
        findAll(atob(wasm), /\/([\w-]+)-\d+\.\d+\.\d+\/src\//g),
      ),
    ]);
}

/** Names differ in case and in `-` or `_` between a library's project and its symbols. */
export const normaliseName = (name: string): string => name.toLowerCase().replaceAll('-', '_');

export function findLibrariesInNode(): ReadonlySet<string> {
  const names = [...findCompiledLibraries(), ...findBuiltInLibraries()];
  return new Set(names.map((name) => normaliseName(libraryByName.get(name) ?? name)));
}
