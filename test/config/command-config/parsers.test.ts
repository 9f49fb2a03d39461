import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { parseJaas } from '../../../src/config/command-config/jaas.ts'
import { parseProperties, parsePropertiesFile } from '../../../src/config/command-config/java-properties.ts'
import { isInvalid } from '../../../src/config/values/invalid.ts'

const seeded = { seed: 35, numRuns: 300 }

function parsed(text: string): unknown {
  const properties = parseProperties(text)
  return isInvalid(properties) ? properties.problem : properties.map(({ key, value }) => [key, value])
}

describe('a properties file', () => {
  it.each<[reason: string, text: string, key: string, value: string]>([
    ['blanks around the separator are dropped', ' \ta \f= b', 'a', 'b'],
    ['a colon separates', 'a:b:9092', 'a', 'b:9092'],
    ['a blank separates', 'a b=c', 'a', 'b=c'],
    ['only one separator is dropped', 'a = = b', 'a', '= b'],
    ['trailing blanks stay', 'a=b  ', 'a', 'b  '],
    ['a key needs no value', 'a', 'a', ''],
    ['a separator can be escaped', 'a\\=\\ b=c', 'a= b', 'c'],
    ['a comment begins only a line', '# x\n ! y\na=b # c', 'a', 'b # c'],
    ['a comment is not continued', '# x \\\na=b', 'a', 'b'],
    ['a continued line loses its indentation', 'a=b \\\r\n   c\\\r\td', 'a', 'b cd'],
    ['a continued line is no comment', 'a=b\\\n#c', 'a', 'b#c'],
    ['a blank line ends a continuation', 'a=b\\\n\n', 'a', 'b'],
    ['two backslashes do not continue', 'a=b\\\\\n', 'a', 'b\\'],
    ['escapes are decoded, and other backslashes dropped', 'a=\\u00e4\\t\\n\\q\\\\u', 'a', 'ä\t\nq\\u'],
  ])('%s', (_, text, key, value) => {
    expect(parsed(text)).toEqual([[key, value]])
  })

  it('names the line of a Windows path that looks like a Unicode escape', () => {
    expect(parsed('a=b\\\nc\nd=C:\\users')).toBe(
      'has \\u without four hexadecimal digits in line 3: write a backslash as \\\\',
    )
  })

  it.each<[encoding: string, bytes: Buffer, value: string, utf8Literal: string]>([
    ['ISO 8859-1', Buffer.from('# ä\na=ä', 'latin1'), 'ä', '\ufffd'],
    ['UTF-8, which Java does not decode', Buffer.from('# ä\na=Ä…'), 'Ã\x84â\x80¦', 'Ä…'],
    ['UTF-8 with a byte order mark', Buffer.from('\ufeffa=ä'), 'ä', 'ä'],
    ['UTF-16 from PowerShell', Buffer.from('\ufeffa=ä', 'utf16le'), 'ä', 'ä'],
  ])('in %s', (_, bytes, value, utf8Literal) => {
    expect(parsePropertiesFile(bytes)).toMatchObject([{ key: 'a', value, utf8Literal }])
  })

  it('is rejected in UTF-16 without a byte order mark', () => {
    expect(parsePropertiesFile(Buffer.from('a=b', 'utf16le'))).toEqual({
      problem: 'is binary data, or UTF-16 without a byte order mark',
    })
  })

  it('gives back any keys and values, however they are separated, continued and commented', async () => {
    const text = fc.string({ unit: 'binary', maxLength: 8 })
    const entry = fc.record({
      key: text.filter((key) => key !== ''),
      value: text,
      separator: fc.constantFrom('=', ':', ' ', ' = ', '\t:\f'),
      end: fc.constantFrom('\n', '\r', '\r\n', '\n\n # a=b \\\n'),
      between: fc.constantFrom('', '\\\n', '\\\r\n \t'),
    })
    const escaped = (unit: string): string => {
      if (/\w/.test(unit)) return unit
      return /[ -~]/.test(unit) ? `\\${unit}` : `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
    }
    const written = (plain: string, between: string): string => plain.split('').map(escaped).join(between)
    const property = fc.property(fc.array(entry), (entries) => {
      const lines = entries.map(
        (e) => `${written(e.key, e.between)}${e.separator}${written(e.value, e.between)}${e.end}`,
      )
      expect(parsed(lines.join(''))).toEqual(entries.map(({ key, value }) => [key, value]))
    })
    await fc.assert(property, seeded)
  })
})

describe('a JAAS line', () => {
  const passwordOf = (options: string): string | undefined => {
    const jaas = parseJaas(`a.b.Module required ${options}`)
    return isInvalid(jaas) ? jaas.problem : jaas.options.get('password')
  }

  it.each<[reason: string, options: string, password: string]>([
    ['signs inside quotes are text', 'password="a;b=//c \'d\'";', "a;b=//c 'd'"],
    ['single quotes work too', "password = 'a\"b' ;", 'a"b'],
    ['a word needs no quotes', 'password=a-b_c$1.d;', 'a-b_c$1.d'],
    ['escapes are decoded', 'password="\\"\\\\\\t\\101\\q\\477";', '"\\\tAq\'7'],
    ['comments are skipped', '/* password="a" */ password="b"; // c', 'b'],
    ['the last of two counts', 'password="a" password="b";', 'b'],
  ])('%s', (_, options, password) => {
    expect(passwordOf(options)).toBe(password)
  })

  it('gives back any password', async () => {
    const property = fc.property(fc.string({ unit: 'binary' }), fc.constantFrom('"', "'"), (password, quote) => {
      const escaped = password
        .replaceAll(/["'\\]/g, '\\$&')
        .replaceAll('\n', '\\n')
        .replaceAll('\r', '\\r')
      expect(passwordOf(`password=${quote}${escaped}${quote};`)).toBe(password)
    })
    await fc.assert(property, seeded)
  })
})
