// File helpers on top of FileSystem: complete reads, atomic replacement, readable error messages.
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "kv/store/file_system.h"

namespace skald::store {

/// Builds an error such as "<path>: <action> failed: No space left on device". `code` is the -errno
/// of a FileSystem call.
Error io_error(const std::string& path, std::string_view action, std::int64_t code);

/// *Damage* is a wrong checksum, a missing file, or a read that fails again and again.
inline Error damage(std::string what) { return {std::move(what), true}; }
/// True if this result of opening or reading a file that must exist means damage.
bool means_damage(std::int64_t code);
/// An io_error() for such a call.
Error read_error(const std::string& path, std::int64_t code);

/// True if the error comes from a full or failing disk, so that a retry may help. False for damaged
/// files.
bool is_refusal_of_disk(const Error& error);

/// The directory part of a path ("." if there is none).
std::string directory_of(const std::string& path);

/// Reads until `into` is full or the file ends (LevelDB #1285: one short read is not the end).
/// Bytes read, or -errno. EIO is returned only if it repeats.
std::int64_t read_fully(FileSystem& files, int file, std::uint64_t offset, std::span<char> into);

/// Writes all of `data`. Returns 0 or -errno.
int write_fully(FileSystem& files, int file, std::string_view data);

/// Reads a file that must exist.
Result<std::string> read_file(FileSystem& files, const std::string& path);

/// The bytes of a file, or of all files below a directory; 0 if there is none.
std::uint64_t size_of_tree(FileSystem& files, const std::string& path);

/// The number with which a file's name begins; 0 if there is none.
std::uint64_t number_in(std::string_view name);

/// Replaces a file atomically, even across a power failure. Writes and syncs a temporary file,
/// renames it, and syncs the directory.
Status replace_file(FileSystem& files, const std::string& path, std::string_view content);

/// Creates one directory durably, unless it exists.
Status ensure_directory(FileSystem& files, const std::string& path);

}  // namespace skald::store
