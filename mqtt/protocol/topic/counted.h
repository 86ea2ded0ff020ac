// Intrusive reference counting, for the nodes that several versions of a persistent data structure
// share.
//
// The count is atomic, because other threads read and release immutable snapshots while their owner
// continues. The holder of the only reference may change the object in place. An object is never
// changed while it has more references.
#pragma once

#include <atomic>
#include <cstdint>
#include <utility>

namespace skald::topic {

/// Base class of shared objects. A new object has one reference, which belongs to its creator.
class Counted {
 public:
  Counted() = default;
  Counted(const Counted&) : references_(1) {}  // a copy is a new object
  Counted& operator=(const Counted&) = delete;

  void retain() const { references_.fetch_add(1, std::memory_order_relaxed); }

  /// Returns true if that was the last reference; the caller then destroys the object.
  [[nodiscard]] bool release() const {
    return references_.fetch_sub(1, std::memory_order_acq_rel) == 1;
  }

  /// True if the caller holds the only reference, and so may change the object. The acquire load
  /// ensures that other threads have finished reading it.
  /// Requires: the caller holds a reference.
  bool unique() const { return references_.load(std::memory_order_acquire) == 1; }

 protected:
  ~Counted() = default;

 private:
  mutable std::atomic<std::uint32_t> references_{1};
};

/// A strong pointer to a Counted object of class T; may be null.
template <class T>
class Ref {
 public:
  Ref() = default;
  Ref(const Ref& other) : object_(other.object_) {
    if (object_ != nullptr) object_->retain();
  }
  Ref(Ref&& other) noexcept : object_(std::exchange(other.object_, nullptr)) {}
  Ref& operator=(Ref other) noexcept {
    std::swap(object_, other.object_);
    return *this;
  }
  ~Ref() {
    if (object_ != nullptr && object_->release()) delete object_;
  }

  /// Takes over the first reference of a new object.
  static Ref adopt(T* object) {
    Ref ref;
    ref.object_ = object;
    return ref;
  }
  /// Adds a reference.
  static Ref share(T* object) {
    if (object != nullptr) object->retain();
    return adopt(object);
  }

  T* get() const { return object_; }
  T& operator*() const { return *object_; }
  T* operator->() const { return object_; }
  explicit operator bool() const { return object_ != nullptr; }

 private:
  T* object_ = nullptr;
};

}  // namespace skald::topic
