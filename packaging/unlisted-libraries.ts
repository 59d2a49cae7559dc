// The libraries in the binary of Node.js that its file LICENSE omits. Most are parts of its parts: V8, LIEF, Temporal
// and amaro. test/suites/install/inventory.ts compares this list with the binary. Check it for each new version of
// Node.js.

type UnlistedLibraries = Readonly<{
  names: readonly string[];
  /** An SPDX identifier. Of a choice of licences, this is one that the notices can satisfy. */
  licence: string;
  /** The lines that the licence requires in each copy, besides its terms. */
  notice?: readonly string[];
}>;

const mit = (name: string, ...notice: readonly string[]): UnlistedLibraries => ({
  names: [name],
  licence: 'MIT',
  notice,
});

const ofNode: readonly UnlistedLibraries[] = [
  mit('libffi', 'Copyright (c) 1996-2026 Anthony Green, Red Hat, Inc and others.'),
  mit('nbytes', 'Copyright (c) 2024 Node.js'),
  mit('ncrypto', 'Copyright (c) 2025 Node.js'),
  mit('sfparse', 'Copyright (c) 2023 sfparse contributors'),
  {
    names: ['balanced-match', 'brace-expansion'],
    licence: 'MIT',
    notice: ['Copyright Julian Gruber', 'Copyright Isaac Z. Schlueter'],
  },
  { names: ['sqlite'], licence: 'blessing' },
  { names: ['mozilla-root-certificates'], licence: 'MPL-2.0', notice: ['Source: tools/certdata.txt of Node.js'] },
];

const ofV8: readonly UnlistedLibraries[] = [
  { names: ['abseil', 'fast_float', 'highway'], licence: 'Apache-2.0' },
  { names: ['dragonbox'], licence: 'BSL-1.0' },
  mit(
    'fp16',
    'Copyright (c) 2017 Facebook Inc.',
    'Copyright (c) 2017 Georgia Institute of Technology',
    'Copyright 2019 Google LLC',
  ),
  mit('utf8-decoder', 'Copyright (c) 2008-2009 Bjoern Hoehrmann'),
  { names: ['rapidhash'], licence: 'BSD-2-Clause', notice: ['Copyright (C) 2024 Nicolas De Carli'] },
  { names: ['strongtalk'], licence: 'BSD-3-Clause', notice: ['Copyright (c) 1994-2006 Sun Microsystems Inc.'] },
  {
    names: ['fdlibm'],
    licence: 'SunPro',
    notice: [
      'Copyright (C) 1993-2004 by Sun Microsystems, Inc. All rights reserved.',
      'Developed at SunSoft, a Sun Microsystems, Inc. business.',
      'Permission to use, copy, modify, and distribute this software is freely',
      'granted, provided that this notice is preserved.',
    ],
  },
];

const ofLief: readonly UnlistedLibraries[] = [
  { names: ['frozen', 'mbedtls'], licence: 'Apache-2.0' },
  { names: ['tcb-span', 'utfcpp'], licence: 'BSL-1.0' },
  { names: ['tl-expected'], licence: 'CC0-1.0' },
  mit('fmt', 'Copyright (c) 2012 - present, Victor Zverovich and {fmt} contributors'),
  mit('spdlog', 'Copyright (c) 2016 Gabi Melman.'),
];

const splitNames = (text: string): readonly string[] => text.split(/\s+/);

/** The Rust crates of Temporal, of amaro's WebAssembly, and of Rust's standard library. */
const crates: readonly UnlistedLibraries[] = [
  {
    names: splitNames(`addr2line adler2 anyhow bytes-str calendrical_calculations diplomat-runtime dlmalloc gimli
      hashbrown indexmap itoa libc miniz_oxide num-bigint num-integer num-traits object once_cell parking_lot_core regex
      regex-automata regex-syntax rust-std rustc-demangle rustc-hash scoped-tls serde serde_core serde_json
      temporal_capi temporal_rs timezone_provider triomphe unicode-width uuid wasm-bindgen wasm-bindgen-futures`),
    licence: 'Apache-2.0',
  },
  {
    names: splitNames(`icu_calendar icu_locale icu_locale_core icu_provider ixdtf litemap potential_utf resb tinystr
      writeable yoke zerofrom zerotrie zerovec zoneinfo64`),
    licence: 'Unicode-3.0',
    notice: ['Copyright © 2020-2024 Unicode, Inc.'],
  },
  { names: ['aho-corasick', 'memchr'], licence: 'MIT', notice: ['Copyright (c) 2015 Andrew Gallant'] },
  { names: ['bitvec', 'wyz'], licence: 'MIT', notice: ['Copyright (c) 2018 myrrlyn (Alexander Payne)'] },
  mit('bytes', 'Copyright (c) 2018 Carl Lerche'),
  mit('compact_str', 'Copyright (c) 2021 Parker Timmerman'),
  mit('libm', 'Copyright (c) 2018 Jorge Aparicio', 'Copyright © 2005-2020 Rich Felker, et al.'),
  mit('phf_shared', 'Copyright (c) 2014-2022 Steven Fackler, Yuki Okushi'),
  mit('serde-wasm-bindgen', 'Copyright (c) 2019 Cloudflare, Inc.'),
  { names: ['smartstring'], licence: 'MPL-2.0', notice: ['Source: https://github.com/bodil/smartstring'] },
  { names: ['swc_sourcemap'], licence: 'BSD-3-Clause', notice: ['Copyright (c) Armin Ronacher, Sentry, swc-project'] },
];

export const unlistedLibraries: readonly UnlistedLibraries[] = [...ofNode, ...ofV8, ...ofLief, ...crates];
