#include "kit/records.h"

#include <openssl/sha.h>

#include <map>
#include <memory>

#include "base/canonical_bytes.h"
#include "base/encoding.h"
#include "swarm/store_errors.h"

namespace swarm::kit {
namespace {

using google::protobuf::Message;

// The parts of a record, whether it is stored as a Resource or as a Secret.
struct Stored {
  const std::string& id;
  const pb::Meta& meta;
  const pb::Annotations& annotations;
  const std::string& bytes;
  bool has_value;
};

Stored PartsOf(const Message& object) {
  if (const auto* secret = dynamic_cast<const pb::Secret*>(&object))
    return {secret->id(), secret->meta(), secret->spec().annotations(), secret->spec().data(),
            true};
  const auto& resource = static_cast<const pb::Resource&>(object);
  return {resource.id(), resource.meta(), resource.annotations(), resource.payload().value(),
          resource.has_payload()};
}

std::string TypeUrlOf(const Message& value) { return "type.googleapis.com/" + value.GetTypeName(); }

std::string UnreadableRecordHint(const std::string& id) {
  return "run the version of the plugin that wrote it, or delete it as an admin with `swarmctl "
         "problem discard " +
         id + "`";
}

template <class Object>
Status Save(Transaction& tx, std::shared_ptr<Object> object, const MessagePtr& old) {
  if (!old) {
    const std::string name = PartsOf(*object).annotations.name();
    Status created = tx.Create(std::move(object));
    if (!store_errors::Is(created, store_errors::kNameConflict)) return created;
    return {Code::kAlreadyExists,
            "another record is called " + name + ", perhaps in another case: choose another name"};
  }
  *object->mutable_meta() = PartsOf(*old).meta;
  if (base::CanonicalBytes(*object) == base::CanonicalBytes(*old)) return Status::Ok();
  return tx.Update(std::move(object));
}

}  // namespace

std::string DerivedId(const std::string& text) {
  constexpr std::size_t kIdLength = 25;
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(),
         reinterpret_cast<unsigned char*>(digest.data()));
  return base::EncodeHex(digest).substr(0, kIdLength);
}

std::optional<std::string> UntypedRecords::KeyOf(const Message& object) const {
  const auto* secret = kind_.secret ? dynamic_cast<const pb::Secret*>(&object) : nullptr;
  const auto* resource = kind_.secret ? nullptr : dynamic_cast<const pb::Resource*>(&object);
  if (secret != nullptr ? !secret->internal()
                        : resource == nullptr || resource->kind() != kind_.kind)
    return std::nullopt;
  const std::string_view name = PartsOf(object).annotations.name();
  const std::string_view prefix = kind_.prefix;
  if (!name.starts_with(prefix)) return std::nullopt;
  return std::string(name.substr(prefix.size()));
}

void UntypedRecords::ForEach(const Reader& store, const By& by, Visit visit) const {
  // Ignore the error for an index that the table lacks: such a search just finds nothing.
  (void)store.FindMessages(table(), by, [&](const MessagePtr& object) {
    auto key = KeyOf(*object);
    return !key || visit(*std::move(key), PartsOf(*object).id, object);
  });
}

MessagePtr UntypedRecords::Object(const Reader& store, const std::string& key) const {
  MessagePtr out;
  ForEach(store, By::Name(kind_.prefix + key),
          [&](const std::string& found, const std::string&, const MessagePtr& object) {
            if (found == key) out = object;
            return !out;
          });
  return out;
}

std::vector<std::string> UntypedRecords::Keys(const Reader& store,
                                              const std::string& key_prefix) const {
  std::vector<std::string> out;
  ForEach(store, WithPrefix(key_prefix),
          [&out](std::string key, const std::string&, const MessagePtr&) {
            out.push_back(std::move(key));
            return true;
          });
  return out;
}

std::vector<std::string> UntypedRecords::Changed(const Commit& commit) const {
  std::vector<std::string> out;
  for (const Event& event : commit.events) {
    if (event.table != table()) continue;
    if (auto key = KeyOf(*event.object)) out.push_back(*std::move(key));
  }
  return out;
}

bool UntypedRecords::Parse(const Message& object, Message* value) const {
  if (!KeyOf(object)) return false;
  if (kind_.secret) return value->ParseFromString(PartsOf(object).bytes);
  return static_cast<const pb::Resource&>(object).payload().UnpackTo(value);
}

Result<std::string> UntypedRecords::BytesFor(const Message& value, const MessagePtr& old) const {
  std::string bytes = base::CanonicalBytes(value);
  if (!old || !PartsOf(*old).has_value) return bytes;
  const std::unique_ptr<Message> before(value.New());
  if (!Parse(*old, before.get())) {
    return Status(Code::kDataLoss, "the record " + PartsOf(*old).annotations.name() +
                                       " cannot be read, and is kept\nhint: " +
                                       UnreadableRecordHint(PartsOf(*old).id));
  }
  std::string unknown;
  if (value.GetReflection()->GetUnknownFields(value).empty())
    before->GetReflection()->GetUnknownFields(*before).SerializeToString(&unknown);
  return bytes + unknown;
}

Status UntypedRecords::Write(Transaction& tx, const std::string& key, const Message* value,
                             const PutOptions& options) const {
  constexpr std::size_t kLongestKey = 512;
  const auto beyond = [this](std::size_t limit, const char* what) {
    return Status(Code::kResourceExhausted,
                  std::string(kind_.kind) + " is limited to " + std::to_string(limit) + what);
  };
  if (key.size() > kLongestKey) return beyond(kLongestKey, " bytes in a key");
  const MessagePtr old = Object(tx, key);
  if (!old && kind_.max_count != kNoLimit && Keys(tx).size() >= kind_.max_count)
    return beyond(kind_.max_count, " records; remove one first");
  std::string bytes;
  if (value != nullptr) {
    SWARM_ASSIGN_OR_RETURN(bytes, BytesFor(*value, old));
  }
  if (bytes.size() > kind_.max_bytes) return beyond(kind_.max_bytes, " bytes in a record");
  pb::Annotations annotations = options.annotations;
  annotations.set_name(kind_.prefix + key);
  std::string id = old ? PartsOf(*old).id : options.id;
  if (id.empty()) id = kind_.id_of_name(annotations.name());

  if (kind_.secret) {
    auto secret = std::make_shared<pb::Secret>();
    secret->set_id(id);
    secret->set_internal(true);
    *secret->mutable_spec()->mutable_annotations() = std::move(annotations);
    secret->mutable_spec()->set_data(std::move(bytes));
    // The driver name keeps the record from tasks: no leader, not even a Docker Engine, gives a
    // task the stored data of a secret that has a driver.
    secret->mutable_spec()->mutable_driver()->set_name(std::string("none: ") + kind_.description);
    return Save(tx, std::move(secret), old);
  }
  SWARM_RETURN_IF_ERROR(Register(tx));
  auto resource = std::make_shared<pb::Resource>();
  resource->set_id(id);
  resource->set_kind(kind_.kind);
  *resource->mutable_annotations() = std::move(annotations);
  if (value != nullptr) {
    resource->mutable_payload()->set_type_url(TypeUrlOf(*value));
    resource->mutable_payload()->set_value(std::move(bytes));
  }
  return Save(tx, std::move(resource), old);
}

Status UntypedRecords::Remove(Transaction& tx, const std::string& key) const {
  const MessagePtr object = Object(tx, key);
  return object ? tx.Delete(table(), PartsOf(*object).id) : Status::Ok();
}

Status UntypedRecords::Register(Transaction& tx) const {
  SWARM_ASSIGN_OR_RETURN(const auto known, tx.Find<pb::Extension>(By::Name(kind_.kind)));
  if (!known.empty()) return Status::Ok();
  auto extension = std::make_shared<pb::Extension>();
  extension->set_id(kind_.id_of_kind != nullptr ? kind_.id_of_kind(kind_.kind) : kind_.kind);
  extension->mutable_annotations()->set_name(kind_.kind);
  extension->set_description(kind_.description);
  return tx.Create(std::move(extension));
}

CheckFn UntypedRecords::CheckOf(const Message& prototype) const {
  // Remember the version of each readable record, so that it is parsed only once. Records may be
  // many and large.
  using Versions = std::map<std::string, std::uint64_t>;
  return [records = *this, &prototype, readable = Versions()](const View& view, WallTime,
                                                              std::vector<Problem>* out) mutable {
    Versions before = std::exchange(readable, {});
    const std::unique_ptr<Message> value(prototype.New());
    records.ForEach(view, records.WithPrefix(""),
                    [&](const std::string&, const std::string& id, const MessagePtr& object) {
                      const Stored stored = PartsOf(*object);
                      const std::uint64_t version = stored.meta.version().index();
                      if (auto known = before.extract(id); known && known.mapped() == version) {
                        readable.insert(std::move(known));
                      } else if (!stored.has_value || records.Parse(*object, value.get())) {
                        readable[id] = version;
                      } else {
                        out->push_back({ProblemKey("record", id, "unreadable"), "Record",
                                        stored.annotations.name(),
                                        "cannot be read: " + UnreadableRecordHint(id), "",
                                        "is no longer a problem"});
                      }
                      return true;
                    });
  };
}

}  // namespace swarm::kit
