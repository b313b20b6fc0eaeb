"""Makes the calls to python-caldav with which Home Assistant keeps a to-do list: home_assistant.py URL TOKEN.

The calls are those of homeassistant/components/caldav/todo.py in home-assistant/core. It sends all fields in every update.
"""
import datetime
import sys
import zoneinfo

import caldav

ZONE = zoneinfo.ZoneInfo("Europe/Berlin")
client = caldav.DAVClient(url=sys.argv[1], username="eve", password=sys.argv[2])
(home,) = [c for c in client.principal().calendars() if "VTODO" in c.get_supported_components()]
print(home.name)  # the name of the entity comes from it


def read():
    """Returns the items by title. A time gets Home Assistant's own zone."""
    items = {}
    for todo in home.search(todo=True, include_completed=True):
        item = {name: lines[0].value for name, lines in todo.instance.vtodo.contents.items() if name in ("uid", "summary", "status", "due", "description")}
        if isinstance(due := item.get("due"), datetime.datetime):
            item["due"] = due.astimezone(ZONE) if due.tzinfo else due.replace(tzinfo=ZONE)
        items[item["summary"]] = item
    return items


def show():
    print(", ".join(f"{title} {item['status']} {item['due']}" for title, item in sorted(read().items())))


def update(title, **changes):
    item = read()[title] | changes
    todo = home.todo_by_uid(item["uid"])
    fields = todo.icalendar_component
    fields["SUMMARY"], fields["STATUS"] = item["summary"], item["status"]
    todo.set_due(item["due"])
    if "description" in item:
        fields["DESCRIPTION"] = item["description"]
    todo.save(no_create=True, obj_type="todo")


home.save_todo(summary="Milk", status="NEEDS-ACTION", due=datetime.date(2099, 3, 4), description="two litres")
show()
update("Milk", summary="Oat milk", status="COMPLETED")
update("Bins", status="COMPLETED")
update("Pills", description="the red ones")
update("Pills", status="COMPLETED")
show()
update("Oat milk", status="NEEDS-ACTION")
update("Bins", due=datetime.datetime(2099, 3, 9, 18, 0, tzinfo=ZONE))
update("Bins", status="COMPLETED")
update("Pills", due=datetime.datetime(2099, 3, 10, 7, 0, tzinfo=ZONE))
update("Pills", status="COMPLETED")
show()
home.todo_by_uid(read()["Oat milk"]["uid"]).delete()
update("Bins", due=datetime.date(2099, 3, 16))
update("Bins", status="COMPLETED")
show()
