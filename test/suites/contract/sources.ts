// The product's sources of a tree, with their types.
import { join, relative } from 'node:path';
import ts from 'typescript';

export type Sources = Readonly<{
  checker: ts.TypeChecker;
  /** All syntax nodes of each file, by the file's path in the tree. */
  nodesByPath: ReadonlyMap<string, readonly ts.Node[]>;
}>;

export function readSources(tree: string): Sources {
  const { config } = ts.readConfigFile(join(tree, 'tsconfig.json'), (file) => ts.sys.readFile(file)) as {
    config: { compilerOptions: unknown };
  };
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, tree);
  const host = { ...ts.createCompilerHost(options), getCurrentDirectory: () => tree };
  const program = ts.createProgram([join(tree, 'cli/entry.ts')], options, host);
  const own = program.getSourceFiles().filter((file) => !file.isDeclarationFile);
  return {
    checker: program.getTypeChecker(),
    nodesByPath: new Map(own.map((file) => [relative(tree, file.fileName), listNodes(file)])),
  };
}

/** Returns a node and its descendants. `enters` tells whether the children of a node count. */
export function listNodes(top: ts.Node, enters: (node: ts.Node) => boolean = () => true): readonly ts.Node[] {
  const nodes = [top];
  for (const node of nodes) if (enters(node)) node.forEachChild((child) => void nodes.push(child));
  return nodes;
}
