"""Finds a short sequence that still fails."""


def shrink(sequence, failing_part):
    """Returns a sequence of which no single step can be left out. `failing_part` plays a sequence, and
    returns it up to the step that fails, or None. That takes long, so no sequence is played twice."""
    passed = set()
    size = max(1, len(sequence) // 2)
    while size > 0:
        for start in range(0, len(sequence), size):
            shorter = sequence[:start] + sequence[start + size:]
            if shorter and tuple(shorter) not in passed and (part := failing_part(shorter)):
                sequence = part
                break
            passed.add(tuple(shorter))
        else:
            size //= 2
    return sequence
