"""Uses a list through evolution-data-server, the sync engine of Evolution. Run it in a D-Bus session of its own.

Its argument is the token.
"""
import sys
import time

import gi

gi.require_versions({"ECal": "2.0", "EDataServer": "1.2", "ICalGLib": "3.0"})
from gi.repository import ECal, EDataServer, ICalGLib

registry = EDataServer.SourceRegistry.new_sync(None)
source = registry.ref_source("todod")
client = ECal.Client.connect_sync(source, ECal.ClientSourceType.TASKS, 1, None)
credentials = EDataServer.NamedParameters.new()
credentials.set("password", sys.argv[1])
source.invoke_authenticate_sync(credentials, None)  # as Evolution's password dialog does
client.refresh_sync(None)
deadline = time.monotonic() + 60
todos = {}
while len(todos) < 3 and time.monotonic() < deadline:
    time.sleep(0.1)
    todos = {c.get_summary(): c for c in client.get_object_list_sync("#t", None)[1]}
print("found", *sorted(todos))

ALL, FLAGS = ECal.ObjModType.ALL, ECal.OperationFlags.CONFLICT_FAIL
ECal.util_mark_task_complete_sync(todos["Report"], -1, client, None)  # computes the next dates itself
client.modify_object_sync(todos["Report"], ALL, FLAGS, None)
todos["Plants"].set_summary("Ferns")
client.modify_object_sync(todos["Plants"], ALL, FLAGS, None)
client.remove_object_sync(todos["Link"].get_uid(), None, ALL, FLAGS, None)
client.create_object_sync(ICalGLib.Component.new_from_string("BEGIN:VTODO\r\nUID:new\r\nSUMMARY:Tea\r\nEND:VTODO\r\n"), FLAGS, None)
