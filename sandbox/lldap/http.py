"""An embedded lldap behind a real socket."""

import asyncio
import contextlib
import socket
import struct

from aiohttp import web
from multidict import CIMultiDict

from sandbox.lldap.exchange import Call, Response
from sandbox.lldap.faults import ConnectionLostError
from sandbox.lldap.server import Lldap
from sandbox.loopback import LoopbackServer

# Closing a socket that lingers for no time resets the connection.
_RESET = struct.pack("ii", 1, 0)


class LldapServer(LoopbackServer):
    """Serves lldap on 127.0.0.1 while the context lasts.

    Calls run in worker threads, since checking a password takes its time.
    """

    idle_seconds = 5.0  # as lldap

    def __init__(self, lldap: Lldap, port: int = 0) -> None:
        super().__init__("lldap-server", port)
        self._lldap = lldap

    async def _answer(self, request: web.BaseRequest) -> web.StreamResponse:
        headers = {name.lower(): value for name, value in request.headers.items()}
        data = await request.content.read()
        call = Call(headers.get("user-agent", ""), request.method, request.path_qs, headers, data)
        try:
            response = await asyncio.to_thread(self._lldap.send, call)
        except ConnectionLostError:
            return _reset(request)
        if response.seconds_per_byte:
            return await _drip(request, response)
        answered = CIMultiDict(response.headers)
        return web.Response(status=response.status, headers=answered, body=response.body)


async def _drip(request: web.BaseRequest, response: Response) -> web.StreamResponse:
    headers = CIMultiDict(response.headers)
    dripping = web.StreamResponse(status=response.status, headers=headers)
    await dripping.prepare(request)
    with contextlib.suppress(ConnectionError):
        for byte in response.body:
            await dripping.write(bytes([byte]))
            await asyncio.sleep(response.seconds_per_byte)
    return dripping


def _reset(request: web.BaseRequest) -> web.StreamResponse:
    transport = request.transport
    assert transport is not None
    connection: socket.socket = transport.get_extra_info("socket")
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _RESET)
    transport.abort()
    return web.Response()
