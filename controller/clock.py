"""The path that `controller.process.clock` had in 0.1.0."""

from controller.process.clock import Clock, SystemClock

__all__ = ["Clock", "SystemClock"]
