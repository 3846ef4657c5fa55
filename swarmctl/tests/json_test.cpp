// JSON as protobuf's own printer writes it.
#include "output/json.h"

#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver.h>
#include <google/protobuf/util/type_resolver_util.h>
#include <gtest/gtest.h>

#include <memory>
#include <random>
#include <string>

#include "gotext/runes.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::ctl {
namespace {

namespace pb = ::docker::swarmkit::v1;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

std::string ByProtobuf(const Message& message) {
  namespace util = google::protobuf::util;
  constexpr const char* kTypes = "type.googleapis.com";
  const std::unique_ptr<util::TypeResolver> types(util::NewTypeResolverForDescriptorPool(
      kTypes, google::protobuf::DescriptorPool::generated_pool()));
  util::JsonPrintOptions options;
  options.add_whitespace = true;
  options.always_print_primitive_fields = true;
  options.preserve_proto_field_names = true;
  std::string out;
  EXPECT_TRUE(util::BinaryToJsonString(types.get(),
                                       kTypes + ("/" + message.GetDescriptor()->full_name()),
                                       message.SerializeAsString(), &out, options)
                  .ok());
  while (out.ends_with('\n')) out.pop_back();
  return out;
}

// Fills messages with random values of every kind that the protocol allows.
class Filler {
 public:
  explicit Filler(unsigned seed) : random_(seed) {}

  void Fill(Message& message, int depth) {
    const std::string& type = message.GetDescriptor()->full_name();
    if (type == "google.protobuf.Timestamp") return FillTime(message, 4'000'000'000, 0);
    if (type == "google.protobuf.Duration") return FillTime(message, 100'000, -100'000);
    if (type == "google.protobuf.Any") {
      dynamic_cast<google::protobuf::Any&>(message).PackFrom(pb::Version());
      return;
    }
    for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
      const FieldDescriptor* field = message.GetDescriptor()->field(i);
      if (Below(2) == 0 || (depth > 5 && field->message_type() != nullptr)) continue;
      if (!field->is_repeated()) {
        FillField(message, field, depth);
        continue;
      }
      // The keys of a map must be unique, so add only one entry.
      const auto count = field->is_map() ? 1 : Below(3);
      for (std::uint64_t k = 0; k < count; ++k) AddItem(message, field, depth);
    }
  }

 private:
  std::uint64_t Below(std::uint64_t limit) { return random_() % limit; }

  void FillTime(Message& message, std::int64_t most, std::int64_t least) {
    const auto& reflection = *message.GetReflection();
    const auto range = static_cast<std::uint64_t>(most - least);
    const std::int64_t seconds = least + static_cast<std::int64_t>(Below(range));
    constexpr std::int32_t kNanos[] = {0, 500'000'000, 1'000'000, 1'000, 1, 999'999'999};
    const std::int32_t nanos = kNanos[Below(6)];
    reflection.SetInt64(&message, message.GetDescriptor()->field(0), seconds);
    reflection.SetInt32(&message, message.GetDescriptor()->field(1), seconds < 0 ? -nanos : nanos);
  }

  std::string Text() {
    std::string out;
    for (auto i = Below(6); i > 0; --i) {
      constexpr const char* kParts[] = {"a", "\"", "\\", "<b>", "\n\t", "\u00e9", "\u2028", "\x01"};
      out += kParts[Below(8)];
    }
    return out;
  }
  int Enum(const FieldDescriptor* field) {
    // Sometimes use a value that only a newer peer knows.
    if (Below(8) == 0) return 77;
    const auto count = static_cast<std::uint64_t>(field->enum_type()->value_count());
    return field->enum_type()->value(static_cast<int>(Below(count)))->number();
  }

  void FillField(Message& message, const FieldDescriptor* f, int depth) {
    const auto& r = *message.GetReflection();
    const std::uint64_t number = Below(2) == 0 ? random_() : Below(3);
    switch (f->cpp_type()) {
      case FieldDescriptor::CPPTYPE_MESSAGE:
        return Fill(*r.MutableMessage(&message, f), depth + 1);
      case FieldDescriptor::CPPTYPE_STRING:
        // Leave the login empty, because swarmctl hides it on purpose.
        return r.SetString(&message, f, f->name() == "registry_auth" ? "" : Text());
      case FieldDescriptor::CPPTYPE_ENUM:
        return r.SetEnumValue(&message, f, Enum(f));
      case FieldDescriptor::CPPTYPE_BOOL:
        return r.SetBool(&message, f, number % 2 == 0);
      case FieldDescriptor::CPPTYPE_INT32:
        return r.SetInt32(&message, f, static_cast<std::int32_t>(number));
      case FieldDescriptor::CPPTYPE_UINT32:
        return r.SetUInt32(&message, f, static_cast<std::uint32_t>(number));
      case FieldDescriptor::CPPTYPE_INT64:
        return r.SetInt64(&message, f, static_cast<std::int64_t>(number));
      case FieldDescriptor::CPPTYPE_UINT64:
        return r.SetUInt64(&message, f, number);
      case FieldDescriptor::CPPTYPE_FLOAT:
        return r.SetFloat(&message, f, static_cast<float>(number) / 7);
      case FieldDescriptor::CPPTYPE_DOUBLE:
        return r.SetDouble(&message, f, static_cast<double>(number) / 7);
    }
  }

  void AddItem(Message& message, const FieldDescriptor* f, int depth) {
    const auto& r = *message.GetReflection();
    switch (f->cpp_type()) {
      case FieldDescriptor::CPPTYPE_MESSAGE:
        return Fill(*r.AddMessage(&message, f), depth + 1);
      case FieldDescriptor::CPPTYPE_STRING:
        return r.AddString(&message, f, Text());
      case FieldDescriptor::CPPTYPE_ENUM:
        return r.AddEnumValue(&message, f, Enum(f));
      case FieldDescriptor::CPPTYPE_UINT32:
        return r.AddUInt32(&message, f, static_cast<std::uint32_t>(random_()));
      case FieldDescriptor::CPPTYPE_UINT64:
        return r.AddUInt64(&message, f, random_());
      default:
        return;  // the protocol has no other lists
    }
  }

  std::mt19937_64 random_;
};

template <class M>
class JsonTest : public testing::Test {};
using Objects = testing::Types<pb::Cluster, pb::Config, pb::Extension, pb::Network, pb::Node,
                               pb::Resource, pb::Secret, pb::Service, pb::Task, pb::Volume>;
TYPED_TEST_SUITE(JsonTest, Objects);

TYPED_TEST(JsonTest, IsWhatProtobufWrites) {
  for (unsigned seed = 0; seed < 30; ++seed) {
    TypeParam object;
    Filler(seed).Fill(object, 0);
    ASSERT_EQ(ToJson(object), ByProtobuf(object)) << "seed " << seed;
  }
}

TEST(JsonTextTest, EscapesWhatProtobufEscapes) {
  pb::Node node;
  for (char32_t c = 0; c <= 0x10000; ++c) {
    if (c >= 0xd800 && c < 0xe000) continue;
    node.mutable_id()->append(gotext::EncodeRune(c));
  }
  EXPECT_TRUE(ToJson(node) == ByProtobuf(node)) << "the texts differ, and are too long to print";
}

TEST(JsonTextTest, MapsAreInTheOrderOfTheirKeys) {
  pb::Annotations annotations;
  for (const char* key : {"c", "a", "b"}) (*annotations.mutable_labels())[key] = key;
  EXPECT_EQ(ToJson(annotations),
            "{\n \"name\": \"\",\n \"labels\": {\n  \"a\": \"a\",\n  \"b\": \"b\",\n"
            "  \"c\": \"c\"\n },\n \"indices\": []\n}");
}

// An engine may store a payload of a type that swarmctl does not know.
TEST(JsonTextTest, WritesTheRawFieldsOfAnUnknownAnyType) {
  pb::Resource resource;
  resource.mutable_payload()->set_type_url("type.example/unknown");
  resource.mutable_payload()->set_value("abc");
  const std::string json = ToJson(resource);
  EXPECT_NE(json.find("\"payload\": {\n  \"type_url\": \"type.example/unknown\",\n  "
                      "\"value\": \"YWJj\"\n }"),
            std::string::npos)
      << json;
}

}  // namespace
}  // namespace swarm::ctl
