"""Damages the files of a data directory, as bad disks do."""
import contextlib
import hashlib
import os
import pathlib
import re

PAGE = 4096


def files_of(data):
    """Those with content that matters."""
    found = []
    for path in sorted(pathlib.Path(data).rglob("*")):
        with contextlib.suppress(FileNotFoundError):
            if path.is_file() and path.stat().st_size and path.name != "BALLAST":
                found.append(path)
    return found


def hashes_of(data):
    return {path: hashlib.sha1(path.read_bytes()).digest() for path in files_of(data)}


def largest(folder, pattern):
    return str(max(pathlib.Path(folder).glob(pattern), key=os.path.getsize))


def overwrite(path, offset, count, change):
    """`change` maps the old bytes to the new ones."""
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), change(os.pread(file.fileno(), count, offset)), offset)


def flip(path, part=0.5, bit=4):
    overwrite(path, int(os.path.getsize(path) * part), 1, lambda old: bytes([old[0] ^ 1 << bit]))


def zero_end(path):
    overwrite(path, max(os.path.getsize(path) - PAGE, 0), PAGE, lambda old: bytes(len(old)))


def damage_any(data, rng):
    """Each kind of file is equally likely, and each kind of damage. Says what it has done."""
    kinds = {}
    for path in files_of(data):
        kinds.setdefault(re.sub(r"\d+", "", str(path)), []).append(path)
    path, part = rng.choice(rng.choice(list(kinds.values()))), rng.random()

    def fill_page(make):
        overwrite(path, int(path.stat().st_size * part) // PAGE * PAGE, PAGE,
                  lambda old: make(len(old)))
    what, action = rng.choice([
        ("has a flipped bit", lambda: flip(path, part, rng.randrange(8))),
        ("has a page of zeros", lambda: fill_page(bytes)),
        ("has a page of noise", lambda: fill_page(rng.randbytes)),
        ("has lost its end", lambda: os.truncate(path, int(path.stat().st_size * part))),
        ("is gone", path.unlink)])
    try:
        action()
    except FileNotFoundError:  # a running node has removed it
        return damage_any(data, rng)
    return f"{path.relative_to(data)} {what}"
