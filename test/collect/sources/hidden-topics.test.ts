import { describe, expect, it } from 'vitest'
import { HiddenTopics } from '../../../src/collect/sources/hidden-topics.ts'
import { layoutOf } from '../../support/views.ts'

const listing = (...names: readonly string[]) =>
  layoutOf(Object.fromEntries(names.toSorted().map((name) => [name, [0]])))
const sentinel = 'kafka-ha-exporter.may-describe-any-topic'
const minute = 60_000

describe('the topics that are requested by name', () => {
  it('include the sentinel, once a minute', () => {
    const finder = new HiddenTopics()
    expect(finder.due(listing('a'), undefined, 0)).toEqual([sentinel])
    expect(finder.due(listing('a'), undefined, minute - 1)).toEqual([])
    expect(finder.due(listing('a'), undefined, minute)).toEqual([sentinel])
  })

  it('immediately include a vanished topic, which may be deleted or hidden', () => {
    const finder = new HiddenTopics()
    finder.due(listing('a', 'b'), undefined, 0)
    expect(finder.due(listing('a'), listing('a', 'b'), 5)).toEqual(['b'])
  })

  it('never include an internal topic, which brokers before Kafka 2.8 would create', () => {
    const before = listing('a', '__consumer_offsets')
    const internal = { ...before, topics: before.topics.map((topic) => ({ ...topic, internal: topic.name !== 'a' })) }
    expect(new HiddenTopics().due(listing('a'), internal, 0)).toEqual([sentinel])
  })

  it('are at most a hundred', () => {
    const many = Array.from({ length: 300 }, (_, i) => `t${i}`)
    expect(new HiddenTopics().due(listing(), listing(...many), 0)).toHaveLength(100)
  })
})

describe('a topic counts as hidden', () => {
  it('from its denial until it is listed again or turns out to be deleted', () => {
    const finder = new HiddenTopics()
    finder.take([sentinel, 'b', 'c'], ['b', 'c'], 0)
    expect(finder.hidden).toEqual(['b', 'c'])
    expect(finder.due(listing('b'), undefined, 0)).toEqual([sentinel, 'c'])
    expect(finder.hidden).toEqual(['c'])
    finder.take([sentinel, 'c'], [], 0)
    expect(finder.hidden).toEqual([])
  })

  it('only if it was requested', () => {
    const finder = new HiddenTopics()
    finder.take(['b'], ['b', 'invented by the broker'], 0)
    expect(finder.hidden).toEqual(['b'])
  })

  it('for ten minutes, as its ACL may have been deleted with it, but the sentinel never expires', () => {
    const finder = new HiddenTopics()
    finder.take([sentinel, 'b'], [sentinel, 'b'], 0)
    finder.take([sentinel, 'b'], [sentinel, 'b'], 9 * minute)
    finder.due(listing('a'), undefined, 10 * minute + 1)
    expect(finder.hidden).toEqual([sentinel])
  })
})
