"""Watches a manager with gRPC's Python client, which knows nothing of swarmd but its .proto files.

watch_client.py PROTOS SOCKET COUNT [--from VERSION] [--old] KIND [FILTER=VALUE ...]

Prints "live" once the watch has begun, then one line for each change: "create NAME VERSION". Ends
after COUNT changes. PROTOS is the folder of what protoc has made of the .proto files. SOCKET is the
manager's, beside its state folder: the client trusts the cluster's root certificate, which is there.
"""
import argparse
import pathlib
import sys

parser = argparse.ArgumentParser()
parser.add_argument("protos")
parser.add_argument("socket")
parser.add_argument("count", type=int)
parser.add_argument("--from", dest="version", type=int)
parser.add_argument("--old", action="store_true")
parser.add_argument("kind")
parser.add_argument("filters", nargs="*")
options = parser.parse_args()
sys.path.insert(0, options.protos)

import grpc  # noqa: E402
from swarmkit.v1 import watch_pb2  # noqa: E402

request = watch_pb2.WatchRequest(include_old_object=options.old)
entry = request.entries.add(kind=options.kind, action=7)
for text in options.filters:
    name, value = text.split("=", 1)
    setattr(entry.filters.add(), name, value)
if options.version is not None:
    request.resume_from.index = options.version

root = pathlib.Path(options.socket).parent / "state/certificates/swarm-root-ca.crt"
channel = grpc.secure_channel(
    "unix:" + options.socket,
    grpc.ssl_channel_credentials(root.read_bytes()),
    options=[("grpc.ssl_target_name_override", "swarm-manager")],
)
watch = channel.unary_stream(
    "/docker.swarmkit.v1.Watch/Watch",
    request_serializer=watch_pb2.WatchRequest.SerializeToString,
    response_deserializer=watch_pb2.WatchMessage.FromString,
)
actions = {1: "create", 2: "update", 4: "remove"}
left = options.count
try:
    for message in watch(request, timeout=60):
        if not message.events:
            print("live", flush=True)
        for event in message.events:
            shown = getattr(event.object, event.object.WhichOneof("Object"))
            name = shown.spec.annotations.name
            if event.HasField("old_object"):
                old = getattr(event.old_object, event.old_object.WhichOneof("Object"))
                name += "<" + old.spec.annotations.name
            print(actions[event.action], name, message.version.index, flush=True)
            left -= 1
        if left <= 0:
            break
except grpc.RpcError as error:
    print(error.code().name, error.details(), flush=True)
    sys.exit(1)
