/**
 * Matches a character that cannot be seen, looks like a plain space, or changes the direction of
 * text. Spaces, tabs and line feeds are not included. The console and the CLI mark these.
 */
export const invisible =
  /(?![ \t\n])[\p{Cc}\p{Cf}\p{Cs}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/u;
