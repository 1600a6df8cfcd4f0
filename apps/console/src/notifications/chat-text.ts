/** Some chat services reject longer messages. */
export const TEXT_CHARACTERS_MAX = 2_500;

const ENTITIES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' };
/** An "@" that starts a word. The one in an email address or in `package@1.0` mentions nobody. */
const MENTION = /(?<![\p{L}\p{N}])@(?=\S)/gu;
const ZERO_WIDTH_SPACE = '\u200B';

/**
 * Escapes the `text` of a webhook, which quotes error messages and names. Chat services would otherwise act on
 * `<!channel>` and `<url|label>` (Slack), or on `@all` and `[label](url)` (Mattermost, Discord, Rocket.Chat).
 */
export function escapeChatText(text: string): string {
  const escaped = text
    .replaceAll(/[&<>]/g, (character) => ENTITIES[character] ?? character)
    .replaceAll(MENTION, `@${ZERO_WIDTH_SPACE}`)
    .replaceAll('](', `]${ZERO_WIDTH_SPACE}(`);
  if (escaped.length <= TEXT_CHARACTERS_MAX) return escaped;
  return `${escaped.slice(0, TEXT_CHARACTERS_MAX - 1).replace(/&\w*$|[\uD800-\uDBFF]$/, '')}…`;
}
