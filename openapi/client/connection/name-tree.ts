/**
 * A radix tree. It finds the names that are prefixes of a name, or begin with it, without a scan of
 * the others. An instance is one node, and the root has the empty name.
 */
export class NameTree<Value> {
  value: Value | undefined;
  /** The longest other name that is a prefix of this one. Undefined once it has left the tree. */
  parent: NameTree<Value> | undefined;
  readonly #name: string;
  /** By the first character after this name. Most nodes are leaves, which have no map. */
  #children: Map<string, NameTree<Value>> | undefined;

  constructor(name = "") {
    this.#name = name;
  }

  /** Finds or adds the node of a name that begins with this one. */
  nodeOf(name: string): NameTree<Value> {
    let node: NameTree<Value> = this;
    while (node.#name.length < name.length) {
      let shared = node.#name.length;
      const child = node.#children?.get(name.charAt(shared));
      if (child === undefined) return node.#adopt(new NameTree(name));
      while (shared < child.#name.length && child.#name[shared] === name[shared]) shared += 1;
      if (shared === child.#name.length) node = child;
      else {
        node = node.#adopt(new NameTree(name.slice(0, shared)));
        node.#adopt(child);
      }
    }
    return node;
  }

  /** Removes all longer names that begin with this one, and returns their values. */
  takeBelow(): Value[] {
    const nodes = [...(this.#children?.values() ?? [])];
    this.#children = undefined;
    for (const node of nodes) {
      node.parent = undefined;
      for (const child of node.#children?.values() ?? []) nodes.push(child);
    }
    return nodes.flatMap(({ value }) => value ?? []);
  }

  /** Drops the value, and the nodes that existed only for it. */
  clear(): void {
    const { parent } = this;
    this.value = undefined;
    if (parent === undefined || (this.#children?.size ?? 0) > 1) return;
    this.parent = undefined;
    if (parent.#children?.size === 1) parent.#children = undefined;
    parent.#children?.delete(this.#name.charAt(parent.#name.length));
    for (const child of this.#children?.values() ?? []) parent.#adopt(child);
    if (parent.value === undefined) parent.clear();
  }

  #adopt(child: NameTree<Value>): NameTree<Value> {
    child.parent = this;
    this.#children ??= new Map();
    this.#children.set(child.#name.charAt(this.#name.length), child);
    return child;
  }
}
