// The style sheet of the HTML report.

export const reportStyle = `
:root {
  color-scheme: light dark;
  --page: #fff; --panel: #f6f7f9; --text: #171b22; --muted: #59616e; --rule: #dde1e7;
  --green: #13753c; --amber: #946000; --red: #c0262d; --blue: #5b8def;
}
@media (prefers-color-scheme: dark) {
  :root {
    --page: #0f1217; --panel: #181c23; --text: #e8ebf0; --muted: #9ca5b3; --rule: #2e343f;
    --green: #56cf86; --amber: #ecb64a; --red: #ff8080;
  }
}
body { max-width: 1000px; margin: 2em auto; padding: 0 1em; background: var(--page); color: var(--text); font: 15px/1.45 system-ui, sans-serif; overflow-wrap: break-word }
a { color: inherit }
h1 { font-size: 1.6em }
h2 { margin-top: 2em; border-bottom: 1px solid var(--rule) }
h3 { margin: 1.6em 0 .3em }
table { width: 100%; border-collapse: collapse; font-size: .9em }
td, th { padding: .25em .6em; border-bottom: 1px solid var(--rule); text-align: left; vertical-align: top }
pre { max-height: 24em; padding: .6em; overflow: auto; background: var(--panel); font-size: 11px }
code { font-size: .95em }
details { margin-top: .6em }
.wide { overflow-x: auto }
.held { color: var(--green) }
.broken-verdict, .bad { color: var(--red); font-weight: 600 }
.skipped { color: var(--muted) }
.verdict { padding: .8em 1em; border: 1px solid var(--tone); border-radius: 10px; background: color-mix(in srgb, var(--tone) 9%, var(--page)); font-size: 1.1em }
.verdict a { display: block; font-weight: 600 }
.ok { --tone: var(--green) }
.partial { --tone: var(--amber) }
.no { --tone: var(--red) }
.legend { display: flex; flex-wrap: wrap; gap: .2em 1.4em; padding: 0; color: var(--muted); font-size: .85em }
.legend li { display: flex; gap: .4em; align-items: center }
.timeline { display: block; width: 100%; min-width: 800px; border-radius: 10px; background: var(--panel) }
.small { fill: var(--text); font-size: 11px }
.writes { fill: var(--blue) }
.gap { fill: var(--red); opacity: .2 }
.writable { fill: var(--green) }
.tick { stroke: var(--muted) }
.broken { stroke: var(--red); stroke-width: 2 }
.phase { stroke: var(--text); stroke-dasharray: 3 2 }
`;
