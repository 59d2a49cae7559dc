// The page's style sheet. All tones are grey unless the script has set the class `live`. Pure.

const colours = `
:root {
  color-scheme: light dark;
  --page: #f4f5f7; --card: #fff; --text: #171b22; --muted: #59616e; --rule: #dde1e7;
  --green: #13753c; --amber: #946000; --red: #c0262d; --blue: #2f5fd0;
  --good: var(--muted); --warning: var(--muted); --bad: var(--muted); --accent: var(--muted);
}
@media (prefers-color-scheme: dark) {
  :root {
    --page: #0f1217; --card: #181c23; --text: #e8ebf0; --muted: #9ca5b3; --rule: #2e343f;
    --green: #56cf86; --amber: #ecb64a; --red: #ff8080; --blue: #82a8ff;
  }
}
:root.live { --good: var(--green); --warning: var(--amber); --bad: var(--red); --accent: var(--blue) }
.good { --tone: var(--good) }
.warning { --tone: var(--warning) }
.bad { --tone: var(--bad) }
.unknown { --tone: var(--muted) }`;

const basics = `
* { box-sizing: border-box; margin: 0; padding: 0; min-width: 0 }
body { background: var(--page); color: var(--text); font: .9375rem/1.5 system-ui, sans-serif; overflow-wrap: anywhere }
main, #stale > div { max-width: 72rem; margin: auto; padding: 1.5rem }
main > header { display: flex; flex-wrap: wrap; gap: 0 1rem; align-items: baseline; justify-content: space-between }
h1 { font-size: 1.375rem }
h1 span { color: var(--muted); font-weight: 400 }
h2, h3 { font-size: 1rem }
section > h2 { margin: 2rem 0 .625rem }
li { list-style: none }
code { padding: .1em .4em; border: 1px solid var(--rule); border-radius: .3rem; font: .75rem ui-monospace, monospace }
.note { color: var(--muted); font-size: .8125rem; font-variant-numeric: tabular-nums }
section > .note { margin-top: .625rem }
.card { padding: 1rem 1.25rem; border: 1px solid var(--rule); border-radius: .75rem; background: var(--card) }
.sign { flex: none; width: 1.15em; height: 1.15em; fill: none; stroke: var(--tone); stroke-width: 2; stroke-linecap: round; stroke-linejoin: round }
.banner h2::first-letter, .lead b::first-letter, #history h3::first-letter { text-transform: uppercase }`;

const answers = `
.banner {
  display: grid; grid-template-columns: auto 1fr; gap: .25rem 1rem; align-items: center; margin-top: 1rem; padding: 1.25rem;
  border: 1px solid var(--tone); border-radius: .75rem; background: color-mix(in srgb, var(--tone) 9%, var(--card));
}
.banner > .sign { font-size: 2.125rem }
.banner h2 { margin: 0; color: var(--tone); font-size: 1.875rem; line-height: 1.2; letter-spacing: -.02em }
.banner dl, .rows dd { grid-column: 2 }
.rows { display: grid; grid-template-columns: max-content 1fr; gap: .25rem 1rem; align-items: start }
.rows dt { display: flex; gap: .5rem; align-items: center; font-weight: 600 }
#answers > * { margin-top: .75rem }
.tiles { display: grid; grid-template-columns: repeat(3, 1fr); gap: .75rem }
.tiles h3 { color: var(--muted); font-size: .8125rem; font-weight: 500 }
.tiles p { margin-top: .25rem }
.lead { display: flex; gap: .5rem; align-items: center; font-size: 1.25rem }`;

const staleness = `
#stale { position: sticky; top: 0; z-index: 1; background: var(--text); color: var(--page) }
#stale > div { padding-block: 1rem }
#stale h2 { font-size: 1.875rem; line-height: 1.3 }
.live #stale, :root:not(.live) .sign.good { display: none }
:root:not(.live) .banner { display: block; border-style: dashed; background: none }
:root:not(.live) .banner > :not(h2) { display: none }
:root:not(.live) .banner h2 { font-size: 1.125rem }
:root:not(.live) .banner h2::before { content: 'Last known: ' }
:root:not(.live) main { color: var(--muted) }`;

const tree = `
.tree { display: grid; grid-template-columns: fit-content(11rem) 7rem 1fr 1.75fr; align-items: center; padding: 1.25rem }
.clients { padding: .625rem 1.125rem; border-radius: 2rem; background: var(--page); text-align: center }
.node { padding: .75rem 1rem; border: 1px solid var(--tone); border-radius: .625rem; background: var(--card) }
.node header { display: flex; gap: .5rem; align-items: center }
.node h3 { flex: 1 }
.node .note { display: flex; flex-wrap: wrap; gap: 0 .875rem }
.readers { margin-top: .5rem; padding-top: .375rem; border-top: 1px solid var(--rule); color: var(--accent); font-size: .8125rem }
.vacant { padding-block: 2rem; border: 2px dashed var(--bad); color: var(--bad); font-weight: 600; text-align: center }
.role { max-width: 60%; padding: .0625rem .625rem; border-radius: .75rem; background: var(--page); font-size: .75rem; font-weight: 600 }
.tree > .node .role { background: var(--accent); color: var(--card) }
.tree ul, .tree li, .link { position: relative }
.tree ul { padding-left: 1.5rem }
.tree li { display: grid; grid-template-columns: 8rem 1fr; align-items: center; padding: .375rem 0 }
.tree ul::before, .tree li::before, .link::after { content: ''; position: absolute }
.tree ul::before { left: 0; top: calc(50% - 1px); width: 1.5rem; border-top: 2px solid var(--trunk) }
.tree ul { --trunk: var(--rule) }
.tree ul:has(.solid, .dashed) { --trunk: var(--accent) }
.tree li::before { inset: 0 auto 0 0; border-left: 2px solid var(--trunk) }
.tree li:first-child::before { top: 50% }
.tree li:last-child::before { bottom: 50% }
.link { border: 0 solid; border-top-width: 2px; color: var(--accent); font-size: .8125rem }
.link span { position: absolute; inset: auto 0 .375rem; text-align: center }
.link::after { right: -1px; top: -7px; border: 6px solid transparent; border-left: 9px solid; border-right: 0 }
.link.dashed { border-style: dashed }
.link.cut { border-style: dotted; color: var(--bad) }
.link.cut::after { display: none }`;

const history = `
#history ol { padding-block: 0 }
#history li { display: grid; grid-template-columns: 11rem 1fr 22rem; gap: .5rem 1.5rem; align-items: start; padding: 1rem 0 }
#history li + li { border-top: 1px solid var(--rule) }
#history li > div:last-child { grid-column: span 2 }
.phases { width: 100%; border-collapse: collapse; table-layout: fixed; font-size: .8125rem; font-variant-numeric: tabular-nums }
.phases th { width: 6.5rem; font-weight: inherit; text-align: left }
.phases td:last-child { width: 5rem; text-align: right }
.phases svg { display: block; width: 100%; height: 2px; overflow: visible; background: var(--rule) }
.phases line { stroke: var(--accent); stroke-width: 8; stroke-linecap: round }
.phases tfoot { font-weight: 700 }`;

const narrowScreens = `
@media (max-width: 60rem) {
  .tree { display: block }
  .clients { width: fit-content; padding-inline: 1rem; border-radius: .625rem; text-align: left }
  .tree > .link { height: 2.5rem; margin-left: 1rem; border-width: 0 0 0 2px }
  .tree > .link span { inset: .5rem auto auto .875rem }
  .tree > .link::after { inset: auto auto -2px -5.5px; rotate: 90deg }
  .tree ul { padding-left: 1rem }
  .tree ul::before { display: none }
  .tree li { grid-template-columns: 1.75rem 1fr; align-items: start; padding: 2rem 0 0 }
  .tree li:first-child::before { top: 0 }
  .tree li:last-child::before { height: 3.5rem }
  .tree li .link { margin-top: 1.5rem }
  .tree li .link span { inset: -3rem auto auto 1.875rem; white-space: nowrap }
  #history li { display: flex; flex-direction: column; align-items: stretch }
  #history li > div:first-child { display: flex; flex-wrap: wrap; gap: 0 .75rem; align-items: baseline }
}
@media (max-width: 42rem) {
  main, #stale > div, .banner, .tree, .card { padding: .875rem }
  .tiles { grid-template-columns: 1fr; gap: .5rem }
  .banner h2, #stale h2, .banner > .sign { font-size: 1.5rem }
  .banner dl { grid-column: span 2 }
  .rows { display: block }
  .rows dd + dt { margin-top: .5rem }
}`;

export const pageStyle: string = [colours, basics, answers, staleness, tree, history, narrowScreens].join('');
