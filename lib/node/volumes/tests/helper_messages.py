"""The encoding of include/volumes/helper_protocol.h. A tuple stands for a structure."""
from typing import Any

OPERATIONS = "sweep measure probe note export checksum changes read import patch snapshot exchange".split()
OUTCOME, INPUT_COMPLETE, STAGED, PROCEED, REPORT = range(5)


def encoded(value: Any) -> bytes:
    if isinstance(value, int):
        return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + encoded(value >> 7)
    if isinstance(value, str):
        return encoded(len(value.encode())) + value.encode()
    return (encoded(len(value)) if isinstance(value, list) else b"") + b"".join(map(encoded, value))


def request(parent: str, operation: str, *fields: Any) -> bytes:
    return encoded((parent, OPERATIONS.index(operation), fields))
