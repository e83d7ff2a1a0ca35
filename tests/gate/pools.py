# SPDX-License-Identifier: Apache-2.0
"""Shares the machine between the layers, which all run at the same time.

Work that keeps a CPU busy runs in COMPUTE, and tests that mostly wait for their hosts run in
WAITING. A pool starts the longest of its queued calls first, so that the run ends evenly.
"""

import heapq
import itertools
import threading
from collections.abc import Callable, Iterable
from concurrent.futures import Future, wait
from functools import partial
from typing import TypeVar

from gate.process import CPUS, interrupt_all

Item = TypeVar("Item")
Value = TypeVar("Value")


class Pool:
    def __init__(self, size: int) -> None:
        self._idle = size
        self._queue: list[tuple[float, int, Callable[[], None]]] = []
        self._serial = itertools.count()
        self._lock = threading.Lock()
        self.paused = threading.Lock()  # No call starts while a thread holds this lock.

    def map(
        self,
        function: Callable[[Item], Value],
        items: Iterable[Item],
        seconds: Callable[[Item], float] = lambda _: 0,
    ) -> list[Value]:
        """Returns the values in the order of the items. `seconds` estimates the time of a call.
        The function must not wait for a build or for other calls in this pool."""

        def call(item: Item, future: "Future[Value]") -> None:
            try:
                future.set_result(function(item))
            except BaseException as error:
                future.set_exception(error)

        calls: list[tuple[Item, "Future[Value]"]] = [(item, Future()) for item in items]
        with self._lock:
            for item, future in calls:
                start: Callable[[], None] = partial(call, item, future)
                heapq.heappush(self._queue, (-seconds(item), next(self._serial), start))
            for _ in range(min(self._idle, len(calls))):
                self._idle -= 1
                threading.Thread(target=self._work).start()
        futures = [future for _, future in calls]
        try:
            wait(futures)
        except KeyboardInterrupt:
            interrupt_all()
            wait(futures)
            raise
        return [future.result() for future in futures]

    def wait_until_all_started(self) -> None:
        self.map(lambda _: None, [None], lambda _: -1)

    def _work(self) -> None:
        while True:
            with self.paused, self._lock:
                if not self._queue:
                    self._idle += 1
                    return
                call = heapq.heappop(self._queue)[2]
            call()


COMPUTE = Pool(CPUS)
WAITING = Pool(min(4 * CPUS, 12))


def concurrently(*calls: Callable[[], Value]) -> list[Value]:
    """Gives each call a thread. It is meant for calls that leave their work to the two pools."""
    return Pool(len(calls)).map(lambda call: call(), calls)
