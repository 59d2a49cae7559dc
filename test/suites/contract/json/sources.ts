// The product's sources, with their types.
import { join, relative } from 'node:path';
import ts from 'typescript';
import { root } from '../../../harness/checkout.ts';

export type Sources = Readonly<{
  checker: ts.TypeChecker;
  /** All syntax nodes of each file, by the file's path in the checkout. */
  nodesByPath: ReadonlyMap<string, readonly ts.Node[]>;
}>;

export function readSources(): Sources {
  const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), (file) => ts.sys.readFile(file)) as {
    config: { compilerOptions: unknown };
  };
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, root);
  const host = { ...ts.createCompilerHost(options), getCurrentDirectory: () => root };
  const program = ts.createProgram([join(root, 'cli/entry.ts')], options, host);
  const own = program.getSourceFiles().filter((file) => !file.isDeclarationFile);
  return {
    checker: program.getTypeChecker(),
    nodesByPath: new Map(own.map((file) => [relative(root, file.fileName), listNodes(file)])),
  };
}

/** Returns a node and its descendants. `enters` tells whether the children of a node count. */
export function listNodes(top: ts.Node, enters: (node: ts.Node) => boolean = () => true): readonly ts.Node[] {
  const nodes = [top];
  for (const node of nodes) if (enters(node)) node.forEachChild((child) => void nodes.push(child));
  return nodes;
}
