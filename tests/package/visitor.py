"""Requests to an nginx that a cluster publishes at port 8080."""
import collections
import http.client
import threading
import time
import urllib.request

from machines import check


def page(address):
    """Its text, or what went wrong."""
    try:
        with urllib.request.urlopen("http://%s:8080/" % address, timeout=10) as answer:
            if "nginx" not in answer.headers.get("Server", ""):
                return "error: not nginx"
            return answer.read().decode().strip()
    except (OSError, http.client.HTTPException) as error:
        return "error at %s, %s: %s" % (address, time.strftime("%T"), error)


class Visitor(threading.Thread):
    """Fetches the page from the addresses in turn while its `with` lasts. No request may fail."""

    def __init__(self, addresses, pause=0.1, fetch=page):
        super().__init__(daemon=True)
        self.fetch = fetch
        self.addresses, self.pause, self.longest = addresses, pause, 0.0
        self.end, self.pages = threading.Event(), collections.Counter()

    def run(self):
        while not self.end.wait(self.pause):
            for address in self.addresses:
                begin = time.monotonic()
                self.pages[self.fetch(address)] += 1
                self.longest = max(self.longest, time.monotonic() - begin)

    def __enter__(self):
        self.start()

    def __exit__(self, failure, *_):
        check(failure or self.is_alive(), "the visitor has ended early")
        self.end.set()
        self.join()
        print("  meanwhile: %s, longest wait %.2f s" % (dict(self.pages), self.longest))
        check(failure or self.pages and not any(text.startswith("error") for text in self.pages),
              "requests failed")
