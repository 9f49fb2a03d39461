import { describe, expect, it } from 'vitest'
import { chooseTimeZone, parseOffset, parseTimeZone } from '../../../src/model/time/time-zone.ts'

const summer = Date.UTC(2024, 6, 1)

describe('a time zone', () => {
  it.each([
    ['UTC', 0],
    ['Europe/Berlin', 120],
    ['Asia/Kolkata', 330],
    ['+02:00', 120],
    ['-09:30', -570],
    ['+14:00', 840],
    ['+14:59', 899],
  ])('may be %s', (name, minutes) => expect(parseTimeZone(name)?.(summer)).toBe(minutes))

  it.each(['Europe/Atlantis', 'Berlin', '+2', '+0200', '+15:00', '+25:00', '+02:60', '02:00', 'UTC+2', ' ', '', 'Z'])(
    'is not %j',
    (name) => expect(parseTimeZone(name)).toBeUndefined(),
  )

  it("defaults to the machine's zone", () => {
    expect(parseTimeZone(undefined)?.(summer)).toBe(0 - new Date(summer).getTimezoneOffset())
  })
})

describe('an abbreviation', () => {
  it.each([
    ['IST', 'Asia/Kolkata', 330],
    ['ist', 'Asia/Kolkata', 330],
    ['CST', 'America/Chicago', -300],
    ['ACT', 'Australia/Darwin', 570],
    ['ART', 'Africa/Cairo', 180],
    ['AST', 'America/Anchorage', -480],
    ['ECT', 'Europe/Paris', 120],
    ['NST', 'Pacific/Auckland', 720],
    ['SST', 'Pacific/Guadalcanal', 660],
    ['PST', 'America/Los_Angeles', -420],
    ['EST', '-05:00 all year', -300],
  ])('%s is taken as %s, with a warning', (name, meaning, minutes) => {
    const choice = chooseTimeZone(name)
    expect(choice.ok && choice.zone(summer)).toBe(minutes)
    expect(choice.ok && choice.warning).toContain(`"${name}" is taken as ${meaning}: `)
  })

  it.each(['UTC', 'GMT', 'CET', 'Asia/Kolkata', '+05:30', undefined])('%s needs no warning', (name) => {
    expect(chooseTimeZone(name)).toMatchObject({ ok: true, warning: undefined })
  })

  it.each(['BST', 'bst', 'XYZ'])('%s is rejected', (name) => expect(chooseTimeZone(name).ok).toBe(false))
})

describe('the UTC offset of a timestamp', () => {
  it.each([
    ['Z', 0],
    ['+02', 120],
    ['-0330', -210],
    ['+05:45', 345],
    ['+19:00', undefined],
    ['+2', undefined],
    ['x', undefined],
  ])('%s is %s minutes', (text, minutes) => expect(parseOffset(text)).toBe(minutes))
})
