/** Removes what looks like a credential from the free text of a log line, because reports are pasted into tickets. */

const secretName =
  '(?:passw(?:or)?d|passphrase|pwd|secret|token|credentials?|jaas|authorization|signature|hmac|superDigest|authBytes|user\\.info|(?:(?<!RequestHeader\\(|request for )api|access|account|private|keystore)[._-]?key|\\buser_)'
const mentionsSecret = new RegExp(secretName, 'i')

/** A class, a partition or a path may contain such a name. What follows them is a message or another path. */
const noSetting = String.raw`(?<!Exception|Error)(?!(?=: | -> )(?<=\s/[\w./-]{1,300}|partition [\w.:-]{1,280}-\d{1,10}))`
/** The names in the JAAS errors that quote no part of the configuration, and the paths of files. */
const knownName =
  /^(?:(?:\w+\.)?Kafka(?:Server|Client)|Client|Server|java\.security\.auth\.login\.config|\/\w+\/[\w./-]+\.\w+)$/

/** A value may contain spaces and quotes, so its end is unknown. Everything after the match is removed. */
const beforeSecret = new RegExp(
  [
    `${secretName}[\\w.-]{0,40}${noSetting}[\\\\"']{0,3}(?: ?(?:[=:]|->)|, value=)`,
    '\\bpassword (?!was |must |for |or |not |verification )',
    '\\b(?:Bearer|Basic) ',
    '-----BEGIN ',
    // The JAAS parser quotes the token that it did not expect.
    'Configuration Error:',
    // The body of a request or record may hold configs, SASL bytes and user data.
    '(?:RequestData|ConfigRecord|CredentialRecord|TokenRecord)\\(',
    '\\bbody=',
    // ZooKeeper dumps a request in hexadecimal. A session id has at most 16 digits.
    '\\b0x(?=[0-9a-f]{17})',
    // A signed URL of Azure's storage.
    '[?&]sig=',
  ].join('|'),
  'i',
)

const hidden = '[hidden]'

export function withoutSecrets(text: string): string {
  const found = beforeSecret.exec(text)
  const start = (found === null ? text : `${text.slice(0, found.index + found[0].length)}${hidden}`)
    .replace(/(?<=:\/\/)\S{1,500}(?=@)/g, hidden)
    .replace(/\beyJ[\w.-]{16,}/g, hidden)
  // Kafka quotes a value that it cannot parse before it names the setting.
  return mentionsSecret.test(text)
    ? start
        .replace(/(?<=Invalid value ).*?(?= for configuration|$)/g, hidden)
        .replace(/(?<= ')[^']{1,500}(?=')/g, (quoted) => (knownName.test(quoted) ? quoted : hidden))
    : start
}
