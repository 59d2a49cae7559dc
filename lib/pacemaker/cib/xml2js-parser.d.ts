// The package's main file also loads xmlbuilder, which would enlarge the snapshot of each call of the agent.
declare module 'xml2js/lib/parser.js' {
  export { Parser } from 'xml2js';
}
