/** Whether `exclusion`, which is a key or a prefix that ends with `/`, covers `key`. */
export function excludes(exclusion: string, key: string): boolean {
  return exclusion.endsWith("/") ? key.startsWith(exclusion) : key === exclusion;
}
