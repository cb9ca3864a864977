"""An HTTP server that makes the simulated lldap available on a loopback port."""

import asyncio
import socket
import struct

from aiohttp import web
from multidict import CIMultiDict

from sandbox.lldap.exchange import Call
from sandbox.lldap.faults import ConnectionLostError
from sandbox.lldap.server import Lldap
from sandbox.loopback import LoopbackServer

# This SO_LINGER value (enabled, zero seconds) makes closing the socket send a TCP reset.
_RESET = struct.pack("ii", 1, 0)


class LldapServer(LoopbackServer):
    """Serves the simulated lldap on 127.0.0.1 for the duration of a `with` block.

    Requests run in worker threads, because verifying a password is slow and would block the event
    loop.
    """

    # A real lldap also closes idle connections after five seconds.
    idle_seconds = 5.0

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
        answered = CIMultiDict(response.headers)
        return web.Response(status=response.status, headers=answered, body=response.body)


def _reset(request: web.BaseRequest) -> web.StreamResponse:
    transport = request.transport
    assert transport is not None
    connection: socket.socket = transport.get_extra_info("socket")
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _RESET)
    transport.abort()
    return web.Response()
