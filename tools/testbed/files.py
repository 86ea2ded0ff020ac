"""Whole text files."""


def read_file(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def write_file(path, text, mode="w"):
    with open(path, mode, encoding="utf-8") as file:
        file.write(text)
