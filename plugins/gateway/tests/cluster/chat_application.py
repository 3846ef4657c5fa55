"""A page with a login, an upload and a WebSocket, and Socket.IO, at port 8000; a gRPC echo at 9000."""
import os
from concurrent.futures import ThreadPoolExecutor

import grpc
import socketio
from aiohttp import web

PAGE = """<script type=module>
const post = async (path, body) => (await fetch(location.origin + path, {method: "POST", body})).text();
const seen = [await post("/login"), await post("/upload", new Uint8Array(20e6))];
const socket = new WebSocket(`wss://${location.host}/socket`);
socket.onopen = () => socket.send("hello");
socket.onmessage = message => console.log("seen", ...seen, message.data);
</script>"""
routes = web.RouteTableDef()


@routes.get("/")
async def page(request):
    return web.Response(text=PAGE, content_type="text/html")


@routes.post("/login")
async def login(request):
    origin = "{X-Forwarded-Proto}://{X-Forwarded-Host}".format_map(request.headers)
    raise web.HTTPSeeOther(f"{origin}/me", headers={"Set-Cookie": "user=ann; Secure"})


@routes.get("/me")
async def me(request):
    return web.Response(text=f"{request.cookies.get('user')}@{request.headers['X-Forwarded-For']}")


@routes.post("/upload")
async def upload(request):
    return web.Response(text=str(len(await request.content.read())))


@routes.get("/socket")
async def socket(request):
    response = web.WebSocketResponse()
    await response.prepare(request)
    async for message in response:
        await response.send_str(message.data)
    return response


def echo(requests, context):
    return (request + os.environ["NAME"].encode() for request in requests)


calls = grpc.server(ThreadPoolExecutor(), [grpc.method_handlers_generic_handler(
    "Chat", {"Echo": grpc.stream_stream_rpc_method_handler(echo)})])
calls.add_insecure_port("0.0.0.0:9000")
calls.start()
application = web.Application()
application.add_routes(routes)
# The WebSocket client of Debian 12 names an origin with http.
chat = socketio.AsyncServer(async_mode="aiohttp", cors_allowed_origins="*")
chat.on("who", lambda session: [os.environ["NAME"], os.uname()[1]])
chat.attach(application)
web.run_app(application, host="0.0.0.0", port=8000, shutdown_timeout=1)
calls.stop(grace=120).wait()
