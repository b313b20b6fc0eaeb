// Does with tsdav what a device does: client.mjs URL1 URL2 TOKEN reads a list at one node, and at another what changed since then.
import { createDAVClient } from 'tsdav'

const connect = serverUrl => createDAVClient({
  serverUrl, credentials: { username: 'eve', password: process.argv[4] }, authMethod: 'Basic', defaultAccountType: 'caldav',
})
const named = async client => (await client.fetchCalendars()).find(c => c.displayName === 'home (ann)')
const titles = objects => objects.map(o => /SUMMARY:(.*)/.exec(o.data)[1].trim()).sort().join(' ')

const [one, two] = await Promise.all(process.argv.slice(2, 4).map(connect))
const before = await named(one)
const filters = [{ 'comp-filter': { _attributes: { name: 'VCALENDAR' }, 'comp-filter': { _attributes: { name: 'VTODO' } } } }]
const objects = await one.fetchCalendarObjects({ calendar: before, filters })
console.log(titles(objects))

const text = 'BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//test//tsdav//EN\r\nBEGIN:VTODO\r\nUID:from-tsdav\r\nDTSTAMP:20261220T081500Z\r\nSUMMARY:Balloons\r\nEND:VTODO\r\nEND:VCALENDAR\r\n'
const made = await two.createCalendarObject({ calendar: { ...before, url: (await named(two)).url }, filename: 'balloons.ics', iCalString: text })
if (!made.ok) throw new Error(`not created: ${made.status}`)

const changed = await one.syncCollection({
  url: before.url, props: { 'd:getetag': {} }, syncLevel: 1, syncToken: before.syncToken,
})
console.log(changed.filter(r => r.href.startsWith(new URL(before.url).pathname)).map(r => `${r.status} ${decodeURIComponent(r.href.split('/').pop())}`).join(' '))
