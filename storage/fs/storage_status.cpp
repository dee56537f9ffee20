#include "storage/fs/storage_status.hpp"

#include <cerrno>
#include <system_error>
#include <utility>

namespace kiwi::storage {
namespace {

bool quotes_errno(const std::string& text, int error_number) {
  return text.find(": " + std::generic_category().message(error_number)) != std::string::npos;
}

/// When it opens a database, RocksDB reports an SST file that it cannot stat as corruption, and a CURRENT
/// that it cannot open as an invalid argument. Both quote the error. A missing file is not counted here.
bool wraps_io_error(const rocksdb::Status& status) {
  const auto text = status.ToString();
  // What it concludes when the first of two openings of CURRENT fails. No database here uses direct I/O.
  if (text.find("Direct I/O is not supported") != std::string::npos) {
    return true;
  }
  return text.find("IO error: ") != std::string::npos && !has_errno(status, ENOENT);
}

std::string words(const rocksdb::Status& status, std::string_view what) {
  return std::string(what) + ": " + status.ToString();
}

}  // namespace

bool has_errno(const rocksdb::Status& status, int error_number) {
  return quotes_errno(status.ToString(), error_number);
}

bool lacks_descriptors(const StorageError& error) {
  // The text of ENFILE begins with that of EMFILE.
  return error.kind != StorageKind::corruption && quotes_errno(error.cause, EMFILE);
}

StorageKind kind_of(const rocksdb::Status& status) {
  // RocksDB reports ENOSPC as an I/O error with a sub-code; a full disk is not a broken one (rule 4).
  if (status.IsNoSpace() || status.subcode() == rocksdb::Status::SubCode::kNoSpace ||
      has_errno(status, EDQUOT)) {
    return StorageKind::no_space;
  }
  switch (status.code()) {
    case rocksdb::Status::kCorruption:
      return wraps_io_error(status) ? StorageKind::io : StorageKind::corruption;
    case rocksdb::Status::kInvalidArgument:
      return wraps_io_error(status) ? StorageKind::io : StorageKind::invalid_request;
    case rocksdb::Status::kNotSupported:
      return StorageKind::unsupported;
    case rocksdb::Status::kShutdownInProgress:
    case rocksdb::Status::kBusy:
    case rocksdb::Status::kTimedOut:
    case rocksdb::Status::kAborted:
      return StorageKind::unavailable;
    default:
      return StorageKind::io;
  }
}

StorageError make_error(Doing doing, StorageKind kind, std::string cause) {
  return {doing.subject, doing.verb, kind, std::move(cause), doing.outcome};
}

StorageError to_error(const rocksdb::Status& status, Doing doing, std::string_view what) {
  return make_error(doing, kind_of(status), words(status, what));
}

StorageError to_open_error(const rocksdb::Status& status, Doing doing, std::string_view what) {
  StorageKind kind = kind_of(status);
  // RocksDB quotes the errno text only, so a missing file is told by sub-code or, on POSIX, by its words.
  const bool missing = status.IsNotFound() || status.IsPathNotFound() ||
                       status.subcode() == rocksdb::Status::SubCode::kPathNotFound;
  if (missing || kind == StorageKind::invalid_request || kind == StorageKind::unsupported) {
    kind = StorageKind::corruption;
  }
  return make_error(doing, kind, words(status, what));
}

}  // namespace kiwi::storage
