"""Makes the calls to python-caldav with which Home Assistant keeps a to-do list: home_assistant.py URL TOKEN MONDAY.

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


def day(after, hour=None):
    """Returns the date that is some days after MONDAY, or an hour of that date."""
    date = datetime.date.fromisoformat(sys.argv[3]) + datetime.timedelta(days=after)
    return date if hour is None else datetime.datetime.combine(date, datetime.time(hour), ZONE)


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


home.save_todo(summary="Milk", status="NEEDS-ACTION", due=day(2), description="two litres")
show()
update("Milk", summary="Oat milk", status="COMPLETED")
update("Bins", status="COMPLETED")
update("Pills", description="the red ones")
update("Pills", status="COMPLETED")
show()
update("Oat milk", status="NEEDS-ACTION")
update("Bins", due=day(7, hour=18))
update("Bins", status="COMPLETED")
update("Pills", due=day(8, hour=7))
update("Pills", status="COMPLETED")
show()
home.todo_by_uid(read()["Oat milk"]["uid"]).delete()
update("Bins", due=day(14))
update("Bins", status="COMPLETED")
show()
