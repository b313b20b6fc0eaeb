"""Does with python-caldav what a device does: client.py URL TOKEN adds a to-do, completes another and prints the open ones."""
import sys

import caldav

home = caldav.DAVClient(url=sys.argv[1], username="eve", password=sys.argv[2]).principal()
todos = next(c for c in home.calendars() if c.name == "home (ann)")
todos.save_todo("BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//test//python//EN\r\nBEGIN:VTODO\r\nUID:from-python\r\nDTSTAMP:20261220T081500Z\r\nSUMMARY:Candles\r\nEND:VTODO\r\nEND:VCALENDAR\r\n")
for todo in todos.todos():
    if "SUMMARY:Milk" in todo.data:
        todo.complete()
for title in sorted(str(t.instance.vtodo.summary.value) for t in todos.todos()):
    print(title)
