/** A flag, or a character with its marks, its skin tone or the rest of its Hangul syllable. */
const grapheme =
  /\p{Regional_Indicator}{2}|.(?:\p{M}|\p{Grapheme_Extend}|\p{Emoji_Modifier}|[\u1160-\u11ff])*/gsu;

/**
 * A Node.js with small ICU data, as on a minimal RHEL or Fedora, has no rules for `Intl.Segmenter`,
 * and `segment` then ends the process with SIGSEGV (nodejs/node#51752). On such a build, this
 * replaces the method with an approximation. It changes the prototype, because string-width has a
 * segmenter of its own.
 */
export function repairSegmenter(): void {
  const build: object = process.config.variables;
  if (!("icu_small" in build && build.icu_small === true)) return;
  Object.assign(Intl.Segmenter.prototype, {
    segment: (text: string) => Array.from(text.matchAll(grapheme), ([segment]) => ({ segment })),
  });
}
