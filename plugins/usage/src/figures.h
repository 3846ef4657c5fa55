// Processor and memory use, and its recent history.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace swarm::usage {

// What is absent is unknown.
struct Figures {
  // A sum is known as soon as one of its parts is.
  void Add(const Figures& other) {
    if (other.cpus) cpus = cpus.value_or(0) + *other.cpus;
    if (other.memory_bytes) memory_bytes = memory_bytes.value_or(0) + *other.memory_bytes;
  }
  bool known() const { return cpus || memory_bytes; }

  std::optional<double> cpus;
  std::optional<std::uint64_t> memory_bytes;
};

// The newest values, in a ring.
class History {
 public:
  static constexpr std::size_t kLength = 60;
  // A negative value is unknown.
  struct Point {
    float cpus = -1;
    float memory_bytes = -1;
  };

  void Add(const Figures& figures) {
    points_[added_++ % kLength] = {
        static_cast<float>(figures.cpus.value_or(-1)),
        figures.memory_bytes ? static_cast<float>(*figures.memory_bytes) : -1.0F};
    if (figures.known()) last_known_ = added_;
  }
  std::size_t size() const { return added_ < kLength ? added_ : kLength; }
  // 0 is the oldest.
  const Point& operator[](std::size_t i) const { return points_[(added_ - size() + i) % kLength]; }
  // Whether no value in the ring is known.
  bool blank() const { return added_ - last_known_ >= size(); }

 private:
  std::array<Point, kLength> points_;
  std::size_t added_ = 0;
  std::size_t last_known_ = 0;
};

}  // namespace swarm::usage
