"""Pieces of DUMP payloads, for the encodings that Redis 7.0 reads and no longer writes, and for broken ones."""
import struct


def _crc_entry(value):
    for _ in range(8):
        value = value >> 1 ^ (0x95AC9329AC4BC9B5 if value & 1 else 0)
    return value


_CRC_TABLE = [_crc_entry(byte) for byte in range(256)]


def payload(content, version=10):
    """`content` is the type and the value."""
    data, crc = bytes(content) + struct.pack("<H", version), 0
    for byte in data:
        crc = _CRC_TABLE[(crc ^ byte) & 0xFF] ^ crc >> 8
    return data + struct.pack("<Q", crc)


def content_of(dumped):
    return dumped[:-10]


def lengths(*numbers):
    return b"".join(bytes([number]) if number < 64 else b"\x81" + struct.pack(">Q", number) for number in numbers)


def strings(*texts):
    return b"".join(lengths(len(text)) + text for text in texts)


def lzf_run(head, copies, tail=b"", claimed=None):
    """A compressed string: `head`, its last byte 264 * `copies` times again, and `tail`."""
    data = bytes([len(head) - 1]) + head + b"\xe0\xff\x00" * copies + (bytes([len(tail) - 1]) + tail if tail else b"")
    return b"\xc3" + lengths(len(data), claimed or len(head) + 264 * copies + len(tail)) + data


def listpack(*elements):
    """As a string. Takes texts below 64 bytes, and integers."""
    encoded = [b"\xf4" + struct.pack("<q", each) if isinstance(each, int) else bytes([0x80 | len(each)]) + each
               for each in elements]
    body = b"".join(each + bytes([len(each)]) for each in encoded)
    return strings(struct.pack("<IH", len(body) + 7, len(elements)) + body + b"\xff")


def _short_or_long(size):
    return bytes([size]) if size < 254 else b"\xfe" + struct.pack("<I", size)


def _ziplist_element(element):
    if isinstance(element, bytes):
        size = len(element)
        return (bytes([size]) if size < 64 else struct.pack(">H", 0x4000 | size) if size < 0x4000
                else b"\x80" + struct.pack(">I", size)) + element
    if 0 <= element <= 12:
        return bytes([0xF1 + element])
    code, width = next((code, width) for code, width in ((0xFE, 1), (0xC0, 2), (0xF0, 3), (0xD0, 4), (0xE0, 8))
                       if -(1 << 8 * width - 1) <= element < 1 << 8 * width - 1)
    return bytes([code]) + element.to_bytes(width, "little", signed=True)


def ziplist(*elements):
    """As a string."""
    body, last = b"", b""
    for element in elements:
        last = _short_or_long(len(last)) + _ziplist_element(element)
        body += last
    return strings(struct.pack("<IIH", len(body) + 11, 10 + len(body) - len(last), len(elements)) + body + b"\xff")


def zipmap(*pairs):
    """As a string."""
    body = b"".join(_short_or_long(len(field)) + field + _short_or_long(len(value)) + b"\x02" + value + b".."
                    for field, value in pairs)
    return strings(bytes([len(pairs)]) + body + b"\xff")


def raw_id(ms):
    return struct.pack(">QQ", ms, 0)


def group(name=b"g", pending=(1,), consumers=((b"c", (1,)),), form=2, last=1):
    """IDs are given by their milliseconds."""
    time = struct.pack("<q", 1700000000000)
    return (strings(name) + lengths(last, 0) + (lengths(1) if form > 1 else b"")
            + lengths(len(pending)) + b"".join(raw_id(ms) + time + lengths(3) for ms in pending)
            + lengths(len(consumers))
            + b"".join(strings(consumer) + time * (2 if form == 3 else 1) + lengths(len(ids))
                       + b"".join(map(raw_id, ids))
                       for consumer, ids in consumers))


def stream(ids=(1, 2), groups=(), form=2, size=None, last=9, added=9):
    """With its type."""
    entries = [element for ms in ids for element in (2, ms, 0, b"value", 4)]
    return (bytes([(15, 19, 21)[form - 1]]) + lengths(1) + strings(raw_id(0))
            + listpack(len(ids), 0, 1, b"field", 0, *entries)
            + lengths(len(ids) if size is None else size, last, 0)
            + (lengths(ids[0], 0, 0, 0, added) if form > 1 else b"")
            + lengths(len(groups)) + b"".join(groups))
