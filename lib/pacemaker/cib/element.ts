// Defines XML elements, and finds their children and values for all code that reads the CIB. xml-parser.ts creates the
// elements from text.

/** Attributes, options or parameters: values by name. */
export type Values = Readonly<Record<string, string>>;

export type Element = {
  readonly name: string;
  readonly attributes: Values;
  readonly children: readonly Element[];
};

/** Returns the elements of that name directly below `owner`. */
export function children(owner: Element | undefined, name: string): readonly Element[] {
  return owner?.children.filter((element) => element.name === name) ?? [];
}

/** Returns the first element of that name directly below `owner`. */
export function child(owner: Element | undefined, name: string): Element | undefined {
  return owner?.children.find((element) => element.name === name);
}

/** Returns the elements of that name at any depth below `owner`, in the order of the document. */
export function descendants(owner: Element | undefined, name: string): readonly Element[] {
  return (owner?.children ?? []).flatMap((element) => [
    ...(element.name === name ? [element] : []),
    ...descendants(element, name),
  ]);
}

export function getElementId(element: Element | undefined): string {
  return element?.attributes['id'] ?? '';
}

/** Returns the names and values of all `nvpair` elements in elements such as `instance_attributes`. */
export function readNvpairs(sets: readonly Element[]): Values {
  const pairs = sets.flatMap((set) => children(set, 'nvpair'));
  return Object.fromEntries(pairs.map(({ attributes }) => [attributes['name'] ?? '', attributes['value'] ?? '']));
}
