// A plugin's own messages in the store, by their keys. Backups have them, and so do managers that
// lack the plugin.
//
//   constexpr kit::Records<Pin> kPins({.kind = "example.pin", .prefix = "example.pin."});
//   context.Update([pin](Transaction& tx) { return kPins.Put(tx, pin.name(), pin); }, done);
//
// A record that cannot be read is left out of all results, and Put does not overwrite it. Pass
// Unreadable() to DeclareProblems, so that the operator hears of it.
// Threading: [any].
#pragma once

#include <cstddef>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "swarm/problems.h"
#include "swarm/store.h"

namespace swarm::kit {

inline constexpr std::size_t kNoLimit = std::numeric_limits<std::size_t>::max();

// An object's ID that follows from a text.
std::string DerivedId(const std::string& text);

// Once records are stored, only `description` and the limits may change.
struct RecordKind {
  const char* kind;
  // With the key, it makes a name that is unique among the records of all plugins, whatever its
  // case.
  const char* prefix;
  const char* description = "Records of a plugin";
  // Not even an admin can read such a record through the API. Its prefix needs a slash.
  bool secret = false;
  std::size_t max_count = 1000;
  std::size_t max_bytes = std::size_t{1} << 20;
  std::string (*id_of_name)(const std::string& name) = DerivedId;
  std::string (*id_of_kind)(const std::string& kind) = nullptr;  // null: the kind itself
};

struct PutOptions {
  std::string id = {};  // of a new record, in place of the one that follows from its name
  // Labels, and indices for By::Custom.
  pb::Annotations annotations = {};
};

// The part of Records that does not depend on the type.
class UntypedRecords {
 public:
  constexpr explicit UntypedRecords(const RecordKind& kind) : kind_(kind) {}

  // These three also cover records that cannot be read.
  bool Has(const Reader& store, const std::string& key) const {
    return Object(store, key) != nullptr;
  }
  std::vector<std::string> Keys(const Reader& store, const std::string& key_prefix = "") const;
  // Of the records that a commit has created, changed or removed. The component must watch
  // Table::kResource, or Table::kSecret for secret records.
  std::vector<std::string> Changed(const Commit& commit) const;

  // Stores a record without a message, for which Get returns nothing.
  Status PutEmpty(Transaction& tx, const std::string& key, const PutOptions& options = {}) const {
    return Write(tx, key, nullptr, options);
  }
  // OK if there is none.
  Status Remove(Transaction& tx, const std::string& key) const;
  // Lets the store take resources of the kind. Put does that itself.
  Status Register(Transaction& tx) const;

 protected:
  using Message = google::protobuf::Message;
  using Visit = Function<bool(std::string key, const std::string& id, const MessagePtr& object)>;

  MessagePtr Object(const Reader& store, const std::string& key) const;
  By WithPrefix(const std::string& key_prefix) const {
    return By::NamePrefix(kind_.prefix + key_prefix);
  }
  void ForEach(const Reader& store, const By& by, Visit visit) const;
  bool Parse(const Message& object, Message* value) const;
  Status Write(Transaction& tx, const std::string& key, const Message* value,
               const PutOptions& options) const;
  CheckFn CheckOf(const Message& prototype) const;

 private:
  Table table() const { return kind_.secret ? Table::kSecret : Table::kResource; }
  // Nothing if the object is no record of this kind.
  std::optional<std::string> KeyOf(const Message& object) const;
  Result<std::string> BytesFor(const Message& value, const MessagePtr& old) const;

  RecordKind kind_;
};

template <class T>
class Records : public UntypedRecords {
 public:
  struct Entry {
    std::string key;
    std::string id;
    T value;
  };

  constexpr explicit Records(const RecordKind& kind) : UntypedRecords(kind) {}

  std::optional<T> Get(const Reader& store, const std::string& key) const {
    const MessagePtr object = Object(store, key);
    return object ? In(*object) : std::nullopt;
  }
  // The record in an object of the store, such as that of an event.
  std::optional<T> In(const google::protobuf::Message& object) const {
    T value;
    if (!Parse(object, &value)) return std::nullopt;
    return value;
  }
  // In the order of their keys.
  std::vector<Entry> List(const Reader& store, const std::string& key_prefix = "") const {
    return Find(store, WithPrefix(key_prefix));
  }
  std::vector<Entry> Find(const Reader& store, const By& by, std::size_t limit = kNoLimit) const {
    std::vector<Entry> out;
    ForEach(store, by, [&](std::string key, const std::string& id, const MessagePtr& object) {
      if (auto value = In(*object)) out.push_back({std::move(key), id, *std::move(value)});
      return out.size() < limit;
    });
    return out;
  }

  // Creates or replaces the record, and writes nothing if it is the same. Fields that a later
  // version of the plugin has added to T stay. ResourceExhausted beyond a limit, and DataLoss if
  // the stored record cannot be read.
  Status Put(Transaction& tx, const std::string& key, const T& value,
             const PutOptions& options = {}) const {
    return Write(tx, key, &value, options);
  }

  CheckFn Unreadable() const { return CheckOf(T::default_instance()); }
};

}  // namespace swarm::kit
