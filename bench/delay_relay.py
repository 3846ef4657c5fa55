#!/usr/bin/python3
"""Passes TCP from a port of 127.0.0.1 on with a longer round trip, also on kernels without netem.

usage: delay_relay.py MILLISECONDS HOST PORT
"""
import asyncio
import sys


async def copy(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    loop, delay = asyncio.get_running_loop(), int(sys.argv[1]) / 2000
    while data := await source.read(1 << 20):
        loop.call_later(delay, target.write, data)
    loop.call_later(delay, target.close)


async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    far_reader, far_writer = await asyncio.open_connection(sys.argv[2], int(sys.argv[3]))
    await asyncio.gather(copy(reader, far_writer), copy(far_reader, writer), return_exceptions=True)


async def main() -> None:
    await (await asyncio.start_server(relay, "127.0.0.1", int(sys.argv[3]))).serve_forever()


asyncio.run(main())
