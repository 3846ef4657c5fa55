// Every string of the protocol takes any bytes and gives them back, as SwarmKit's Go code does.
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>

#include "swarmkit/v1/control.pb.h"
#include "swarmkit/v1/dispatcher.pb.h"
#include "swarmkit/v1/logbroker.pb.h"
#include "swarmkit/v1/raft.pb.h"
#include "swarmkit/v1/snapshot.pb.h"

namespace swarm {
namespace {

namespace pb = ::docker::swarmkit::v1;
using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

// An error that quotes a file name in Latin-1, which is not valid UTF-8.
constexpr char kLatin1[] = "write /data/caf\xe9: no space left on device";

void ForEachMessage(const Descriptor* type, const std::function<void(const Descriptor*)>& fn) {
  if (type->options().map_entry()) return;
  fn(type);
  for (int i = 0; i < type->nested_type_count(); ++i) ForEachMessage(type->nested_type(i), fn);
}

std::unique_ptr<Message> New(const Descriptor* type) {
  auto* factory = google::protobuf::MessageFactory::generated_factory();
  return std::unique_ptr<Message>(factory->GetPrototype(type)->New());
}

// Writes the text into each of the message's own string fields, and returns their number.
int Fill(Message& message) {
  int filled = 0;
  const auto* reflection = message.GetReflection();
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
    const FieldDescriptor* field = message.GetDescriptor()->field(i);
    if (field->is_map()) {
      filled += Fill(*reflection->AddMessage(&message, field));
    } else if (field->type() == FieldDescriptor::TYPE_STRING) {
      ++filled;
      if (field->is_repeated()) {
        reflection->AddString(&message, field, kLatin1);
      } else {
        reflection->SetString(&message, field, kLatin1);
      }
    }
  }
  return filled;
}

TEST(AnyTextTest, EveryStringTakesBytesThatAreNotUtf8AndGivesThemBack) {
  int strings = 0;
  for (const auto* file :
       {pb::Task::descriptor()->file(), pb::TaskSpec::descriptor()->file(),
        pb::TaskStatus::descriptor()->file(), pb::GetNodeRequest::descriptor()->file(),
        pb::SessionRequest::descriptor()->file(), pb::LogMessage::descriptor()->file(),
        pb::RaftMember::descriptor()->file(), pb::StoreSnapshot::descriptor()->file()}) {
    for (int i = 0; i < file->message_type_count(); ++i) {
      ForEachMessage(file->message_type(i), [&](const Descriptor* type) {
        const auto message = New(type);
        const int filled = Fill(*message);
        strings += filled;
        const std::string bytes = message->SerializeAsString();
        const auto read = New(type);
        EXPECT_TRUE(read->ParseFromString(bytes)) << type->full_name();
        EXPECT_EQ(read->SerializeAsString(), bytes) << type->full_name();
      });
    }
  }
  EXPECT_GT(strings, 200);
}

TEST(AnyTextTest, ATasksErrorArrivesByteForByte) {
  pb::UpdateTaskStatusRequest sent;
  auto& update = *sent.add_updates();
  update.set_task_id("t1");
  update.mutable_status()->set_err(kLatin1);
  pb::UpdateTaskStatusRequest received;
  ASSERT_TRUE(received.ParseFromString(sent.SerializeAsString()));
  EXPECT_EQ(received.updates(0).status().err(), kLatin1);
}

}  // namespace
}  // namespace swarm
