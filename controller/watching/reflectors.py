"""Runs the operator's informers without a thread for each handler."""

import threading
from functools import partial

from controller.process.loop import Loops
from informers import Registration, SharedInformer


def run_reflectors(informer: SharedInformer, loops: Loops) -> None:
    """Start the reflectors' threads, which also call the handlers.

    The operator's handlers only queue keys, and most events are its own writes, which queue none.
    Waking a thread for that costs more than the call. Use `run_informer` if a handler may block.
    """
    for registration in informer.registrations:
        registration.on_pending(partial(_deliver, registration, threading.Lock()))
    for reflector in informer.reflectors:
        loops.run(f"reflector {reflector.name}", reflector.step, on_stop=reflector.stop)


def _deliver(registration: Registration, lock: threading.Lock) -> None:
    with lock:  # Each namespace has its own reflector, and a handler takes one call at a time.
        registration.step()
