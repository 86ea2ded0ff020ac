journal_sources = files('buffer.cc')  # a part of the library of mqtt/operations/problems
