// Read access to a YAML map of a Compose project. ReadProject has already checked its keys and the
// shapes of their values.
#pragma once

#include <google/protobuf/duration.pb.h>

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "config/tree.h"
#include "swarm/status.h"

namespace swarm::ctl::convert {

// An absent key reads as empty, false or 0, and so do all keys below it.
class Fields {
 public:
  explicit Fields(const config::Node* node = nullptr) : node_(node) {}
  explicit Fields(const config::Node& node) : node_(&node) {}

  explicit operator bool() const { return node_ != nullptr; }
  // Takes time in proportion to the size of the map.
  Fields operator[](std::string_view key) const;

  bool is_text() const;
  const std::string& text() const;
  bool flag() const { return text() == "true"; }
  std::int64_t integer(std::int64_t otherwise = 0) const;
  // Returns a size in bytes. The value -1 is returned unchanged.
  std::int64_t size() const;
  google::protobuf::Duration duration() const;
  std::span<const config::Node> items() const;
  std::span<const config::Entry> entries() const;

  // Appends a list of texts to a repeated field.
  template <class Texts>
  void AppendTo(Texts* out) const {
    for (const config::Node& item : items()) *out->Add() = item.scalar;
  }
  // Adds a map of texts, without the keys that have no value.
  template <class Map>
  void InsertInto(Map* out) const {
    for (const config::Entry& entry : entries()) {
      if (Fields(entry.value).is_text()) (*out)[entry.key] = entry.value.scalar;
    }
  }

  // "file:line:column".
  std::string place() const;
  // Returns InvalidArgument with the place before `why`, in one line.
  Status Error(const std::string& why) const;

 private:
  const config::Node* node_;
};

}  // namespace swarm::ctl::convert
